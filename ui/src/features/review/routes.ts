import type { PageRoute } from "@/app/location";

export default [
  { scope: "unit", path: "runs/$id", load: () => import("./ReviewPage") },
] satisfies PageRoute[];
