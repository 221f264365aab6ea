import type { PageRoute } from "@/app/location";

// The URLs that Terraform prints: the first from the discovery document, the second by its own rule.
export default [
  { scope: "user", path: "/terraform-login", load: () => import("./ConsentPage") },
  { scope: "user", path: "/app/$organization/$workspace/runs/$id", load: () => import("./RunLinkPage") },
] satisfies PageRoute[];
