import { type ReactNode, useEffect } from "react";
import { useLoad } from "@/api/queries";
import { accessToken, sessionStatus, startSession } from "@/api/session";
import { useSignal } from "@/api/signal";
import { publicApi } from "@/api/transport";
import { useSearch } from "@/app/location";
import { Redirect } from "@/app/Redirect";
import { Await } from "@/components/Await";
import { ActionButton } from "@/components/Dialog";
import { TextField } from "@/components/Fields";
import { Form } from "@/components/Form";
import type { FormValues } from "@/components/formValues";
import { Notice } from "@/components/Status";
import { localPath } from "@/text/urls";
import { Entrance } from "./Entrance";
import { beginOidc } from "./oidc";

export default function SignInPage(): ReactNode {
  const [search] = useSearch();
  const status = useSignal(sessionStatus);
  useEffect(() => {
    // Without a session this fails, and the form stays.
    if (sessionStatus.get() === "unknown") accessToken().catch(() => undefined);
  }, []);
  const next = localPath(search.next);
  if (status === "active") return <Redirect to={next} />;
  return (
    <Entrance title="Sign in">
      {status === "expired" && <Notice role="status">Your session has ended. Sign in to continue.</Notice>}
      {search.invited && <Notice tone="good">Your password is set.</Notice>}
      <Methods next={next} />
    </Entrance>
  );
}

function Methods({ next }: { next: string }): ReactNode {
  const config = useLoad(["sign-in methods"], () => publicApi.get("/api/v1/auth/config"));
  return (
    <Await query={config}>
      {({ mode, oidc_enabled }) => (
        <>
          {oidc_enabled && (
            <ActionButton
              label="Continue with single sign-on"
              variant={mode === "oidc" ? "primary" : undefined}
              onAction={() => beginOidc(next)}
            />
          )}
          {mode === "oidc" ? (
            // Superadmins keep their password for when the identity provider is down.
            <details>
              <summary className="muted">Use an administrator password</summary>
              <PasswordForm />
            </details>
          ) : (
            <PasswordForm />
          )}
        </>
      )}
    </Await>
  );
}

function PasswordForm(): ReactNode {
  async function signIn(values: FormValues): Promise<void> {
    const body = { email: values.text("email"), password: values.raw("password"), cookie: true };
    startSession(await publicApi.post("/api/v1/auth/token", { body }));
  }
  return (
    <Form submit="Sign in" onSubmit={signIn}>
      <TextField
        name="email"
        label="Email"
        inputMode="email"
        autoComplete="username"
        autoCapitalize="off"
        required
        autoFocus
      />
      <TextField name="password" label="Password" type="password" autoComplete="current-password" required />
    </Form>
  );
}
