import type { PageRoute } from "@/app/location";

export default [{ scope: "unit", path: "runs", load: () => import("./RunsPage") }] satisfies PageRoute[];
