import type { PageRoute } from "@/app/location";

export default [
  { scope: "public", path: "/login", load: () => import("./SignInPage") },
  { scope: "public", path: "/invite", load: () => import("./InvitationPage") },
  { scope: "public", path: "/auth/oidc-finish", load: () => import("./OidcFinishPage") },
] satisfies PageRoute[];
