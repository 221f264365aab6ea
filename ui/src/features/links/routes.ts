import type { PageRoute } from "@/app/location";

// Addresses that name no business unit, as in notifications.
export default [
  { scope: "user", path: "/", load: () => import("./StartPage") },
  { scope: "user", path: "/runs/$id", load: () => import("./LocatePage") },
  { scope: "user", path: "/workspaces/$id", load: () => import("./LocatePage") },
  { scope: "user", path: "/pull-requests/$id", load: () => import("./LocatePage") },
  { scope: "user", path: "/instances/$id", load: () => import("./LocatePage") },
] satisfies PageRoute[];
