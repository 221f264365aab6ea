import type { PageRoute } from "@/app/location";

export default [
  { scope: "unit", path: "policies/new", load: () => import("./NewPolicyPage") },
  { scope: "unit", path: "policies/$id", load: () => import("./PolicyPage") },
] satisfies PageRoute[];
