import type { PageRoute } from "@/app/location";

export default [
  { scope: "unit", path: "rules", load: () => import("./RulesPage") },
  { scope: "unit", path: "policies", load: () => import("./MovedPage") },
  { scope: "unit", path: "auto-apply", load: () => import("./MovedPage") },
] satisfies PageRoute[];
