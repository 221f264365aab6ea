import type { PageRoute } from "@/app/location";
import { prefetchReview } from "./queries";

export default [
  { scope: "unit", path: "runs/$id", load: () => import("./ReviewPage"), prefetch: prefetchReview },
] satisfies PageRoute[];
