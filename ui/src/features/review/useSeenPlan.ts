import { useState } from "react";
import type { Loadable } from "@/components/Await";
import type { Changes, Run } from "./queries";

export interface SeenPlan {
  /** The digest of the plan that the user has been shown, and the only one that an approval sends. */
  digest?: string;
  hasChanged: boolean;
  acknowledge(): void;
  /** Why this page must not approve now, whatever the API would allow. */
  objection?: string;
}

export function useSeenPlan(
  run: Run,
  plan: Loadable<unknown>,
  changes: Changes,
  review: Loadable<unknown>,
): SeenPlan {
  const current = (run.planned_at && run.approval_digest) || undefined;
  const [digest, setDigest] = useState(current);
  if (current && !digest) setDigest(current);
  const hasChanged = Boolean(current && digest) && current !== digest;
  const objection = () => {
    if (changes.error ?? plan.error)
      return "The changes could not be loaded, so they cannot be approved here.";
    if (review.error && !review.data)
      return "The plan's cautions and commands could not be loaded, so it cannot be approved here.";
    if (hasChanged) return "The plan has changed. Review it and acknowledge the new plan first.";
    // While a filter changes, the previous filter's rows stay on screen.
    return plan.data && review.data && changes.data && !changes.isPlaceholderData && digest
      ? undefined
      : "The changes have not loaded yet.";
  };
  return { digest, hasChanged, acknowledge: () => setDigest(current), objection: objection() };
}
