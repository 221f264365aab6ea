import type { PageRoute } from "@/app/location";

export default [
  { scope: "public", path: "/api-reference", load: () => import("./ApiReferencePage") },
] satisfies PageRoute[];
