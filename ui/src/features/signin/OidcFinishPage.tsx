import { type ReactNode, useEffect, useEffectEvent } from "react";
import { useAction } from "@/api/actions";
import { useGoTo } from "@/app/location";
import { ErrorNotice, Loading } from "@/components/Await";
import { LinkButton } from "@/components/Button";
import { queryString } from "@/text/urls";
import { Entrance } from "./Entrance";
import { useSecretFragment } from "./fragment";
import { finishOidc, returnPath } from "./oidc";

export default function OidcFinishPage(): ReactNode {
  const fragment = useSecretFragment();
  const goTo = useGoTo();
  const { run, error } = useAction(async () => {
    await finishOidc(fragment);
    goTo(returnPath(), { replace: true });
  });
  const finish = useEffectEvent(run);
  useEffect(() => void finish(), []);
  if (!error) {
    return (
      <Entrance title="Signing in">
        <Loading />
      </Entrance>
    );
  }
  return (
    <Entrance title="Sign-in failed">
      <ErrorNotice error={error} />
      <LinkButton href={`/login${queryString({ next: returnPath() })}`}>Back to sign-in</LinkButton>
    </Entrance>
  );
}
