import type { ReactNode } from "react";
import { sessionStatus } from "@/api/session";
import { useSignal } from "@/api/signal";
import { useSearch } from "@/app/location";
import { Redirect } from "@/app/Redirect";
import { Notice } from "@/components/Status";
import { localPath } from "@/text/urls";
import { Entrance } from "./Entrance";
import { Methods } from "./Methods";

export default function SignInPage(): ReactNode {
  const [search] = useSearch();
  const status = useSignal(sessionStatus);
  const next = localPath(search.next);
  if (status === "active") return <Redirect to={next} />;
  return (
    <Entrance title="Sign in">
      {search.invited && <Notice tone="good">Your password is set.</Notice>}
      <Methods next={next} />
    </Entrance>
  );
}
