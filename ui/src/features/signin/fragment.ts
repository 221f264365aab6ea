import { useEffect, useState } from "react";
import { useGoTo } from "@/app/location";

/** The parameters in the URL's fragment, which is then removed from the address bar and the history. */
export function useSecretFragment(): URLSearchParams {
  const goTo = useGoTo();
  const [fragment] = useState(() => new URLSearchParams(location.hash.slice(1)));
  useEffect(() => goTo(location.pathname, { replace: true }), [goTo]);
  return fragment;
}
