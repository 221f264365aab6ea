import type { PageRoute } from "@/app/location";

// The discovery document announces this path to Terraform.
export default [
  { scope: "user", path: "/terraform-login", load: () => import("./ConsentPage") },
] satisfies PageRoute[];
