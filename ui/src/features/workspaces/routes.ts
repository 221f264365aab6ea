import type { PageRoute } from "@/app/location";

export default [
  { scope: "unit", path: "workspaces", load: () => import("./WorkspacesPage") },
  { scope: "unit", path: "workspaces/new", load: () => import("./NewWorkspacePage") },
  { scope: "unit", path: "workspaces/import", load: () => import("./import/ImportPage") },
] satisfies PageRoute[];
