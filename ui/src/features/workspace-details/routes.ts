import type { PageRoute } from "@/app/location";

export default [
  { scope: "unit", path: "workspaces/$id", load: () => import("./WorkspacePage") },
] satisfies PageRoute[];
