import type { PageRoute } from "@/app/location";

export default [{ scope: "user", path: "/admin", load: () => import("./AdminPage") }] satisfies PageRoute[];
