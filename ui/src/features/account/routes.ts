import type { PageRoute } from "@/app/location";

export default [
  { scope: "user", path: "/account", load: () => import("./AccountPage") },
] satisfies PageRoute[];
