import type { PageRoute } from "@/app/location";

export default [{ scope: "unit", path: "drift", load: () => import("./DriftPage") }] satisfies PageRoute[];
