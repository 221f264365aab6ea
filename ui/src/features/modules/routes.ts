import type { PageRoute } from "@/app/location";

export default [
  { scope: "unit", path: "modules", load: () => import("./ModulesPage") },
  { scope: "unit", path: "modules/usage", load: () => import("./UsagePage") },
  { scope: "unit", path: "modules/rehearsals/$id", load: () => import("./RehearsalPage") },
  { scope: "unit", path: "modules/$id", load: () => import("./ModulePage") },
  { scope: "unit", path: "modules/$id/$version", load: () => import("./ModulePage") },
] satisfies PageRoute[];
