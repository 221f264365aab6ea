import type { PageRoute } from "@/app/location";

export default [
  { scope: "unit", path: "inventory", load: () => import("./InventoryPage") },
] satisfies PageRoute[];
