import type { PageRoute } from "@/app/location";

export default [
  { scope: "unit", path: "repositories", load: () => import("./RepositoriesPage") },
  { scope: "unit", path: "repositories/pull-requests/$id", load: () => import("./PullRequestPage") },
] satisfies PageRoute[];
