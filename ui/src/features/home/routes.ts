import type { PageRoute } from "@/app/location";

export default [{ scope: "unit", path: "", load: () => import("./HomePage") }] satisfies PageRoute[];
