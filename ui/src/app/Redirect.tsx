import { useEffect, useState } from "react";
import { useGoTo } from "./location";

/** Replaces the current history entry, once. */
export function Redirect({ to }: { to: string }): null {
  const goTo = useGoTo();
  const [target] = useState(to);
  useEffect(() => goTo(target, { replace: true }), [goTo, target]);
  return null;
}
