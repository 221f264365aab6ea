import type { PageRoute } from "@/app/location";

export default [
  { scope: "unit", path: "services", load: () => import("./ServicesPage") },
  { scope: "unit", path: "services/catalog", load: () => import("./EditCatalogPage") },
  { scope: "unit", path: "services/instances/$id", load: () => import("./InstancePage") },
] satisfies PageRoute[];
