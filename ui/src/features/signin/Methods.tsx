import type { ReactNode } from "react";
import { useLoad } from "@/api/queries";
import { startSession } from "@/api/session";
import { publicApi } from "@/api/transport";
import { Await } from "@/components/Await";
import { ActionButton } from "@/components/Dialog";
import { TextField } from "@/components/Fields";
import { Form } from "@/components/Form";
import type { FormValues } from "@/components/formValues";
import { beginOidc } from "./oidc";

/** `email` fixes the account for a password. */
export function Methods({ next, email }: { next: string; email?: string }): ReactNode {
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
              <PasswordForm email={email} />
            </details>
          ) : (
            <PasswordForm email={email} />
          )}
        </>
      )}
    </Await>
  );
}

function PasswordForm({ email }: { email?: string }): ReactNode {
  async function signIn(values: FormValues): Promise<void> {
    const body = { email: values.text("email"), password: values.raw("password"), cookie: true };
    await startSession(() => publicApi.post("/api/v1/auth/token", { body }));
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
        defaultValue={email}
        readOnly={Boolean(email)}
        autoFocus={!email}
      />
      <TextField
        name="password"
        label="Password"
        type="password"
        autoComplete="current-password"
        autoFocus={Boolean(email)}
        required
      />
    </Form>
  );
}
