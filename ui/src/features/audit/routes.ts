import type { PageRoute } from "@/app/location";

export default [{ scope: "unit", path: "audit", load: () => import("./AuditPage") }] satisfies PageRoute[];
