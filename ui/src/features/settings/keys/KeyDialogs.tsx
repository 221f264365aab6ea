import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { OneTimeSecret } from "@/components/Code";
import { FormDialog } from "@/components/Dialog";
import { SelectField, TextField } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { dateTime } from "@/text/format";
import { AccessFields, accessOf } from "./access";

interface Props {
  apiKey: Schema<"ApiKeyView">;
  onClose(): void;
}

const DAY_MS = 86_400_000;
const LIFETIMES = [7, 30, 90, 365].map((days) => [String(days), `In ${days} days`] as const);

function expiryOf(values: FormValues): string | undefined {
  const days = values.number("expires_at");
  return days ? new Date(Date.now() + days * DAY_MS).toISOString() : undefined;
}

function showToken({ token }: Schema<"MintedKey">): ReactNode {
  return (
    <>
      <OneTimeSecret name="token" value={token} />
      <p className="muted">
        Set it as <code>PLUMB_API_KEY</code> for the CLI, or send it as a bearer token.
      </p>
    </>
  );
}

export function CreateKey({ onClose }: { onClose(): void }): ReactNode {
  const api = useApi();
  return (
    <FormDialog
      title="Create an API key"
      submit="Create key"
      onClose={onClose}
      onSubmit={(values) =>
        api.post("/api/v1/api-keys", {
          body: { name: values.text("name"), expires_at: expiryOf(values), ...accessOf(values) },
        })
      }
      result={showToken}
    >
      <TextField
        name="name"
        label="Name"
        hint="The key acts as you, and is revoked if you leave the business unit."
        required
        autoFocus
      />
      <AccessFields capability="read" />
      <SelectField
        name="expires_at"
        label="Expires"
        options={[...LIFETIMES, ["", "Never"]]}
        defaultValue="90"
      />
    </FormDialog>
  );
}

export function RotateKey({ apiKey: { id, name, expires_at }, onClose }: Props): ReactNode {
  const api = useApi();
  return (
    <FormDialog
      title={`Rotate ${name}`}
      submit="Rotate"
      onClose={onClose}
      onSubmit={(values) =>
        api.post("/api/v1/api-keys/{id}/rotate", {
          path: { id },
          body: { overlap_hours: values.number("overlap_hours"), expires_at: expiryOf(values) },
        })
      }
      result={showToken}
    >
      <p>Creates a key with the same access that acts as you. Both keys work during the overlap.</p>
      <TextField
        name="overlap_hours"
        label="Overlap in hours"
        hint="At most 168."
        defaultValue="24"
        inputMode="numeric"
        required
      />
      <SelectField
        name="expires_at"
        label="The new key expires"
        options={[["", `As before: ${expires_at ? dateTime(expires_at) : "never"}`], ...LIFETIMES]}
      />
    </FormDialog>
  );
}

export function RegenerateKey({ apiKey: { id, name }, onClose }: Props): ReactNode {
  const api = useApi();
  return (
    <FormDialog
      title={`Regenerate ${name}`}
      submit="Regenerate"
      danger
      onClose={onClose}
      onSubmit={() => api.post("/api/v1/api-keys/{id}/regenerate", { path: { id } })}
      result={showToken}
    >
      <p>
        The current token stops working immediately, and the key acts as you from now on. To replace a token
        without an interruption, rotate the key instead.
      </p>
    </FormDialog>
  );
}

export function RevokeKey({ apiKey: { id, name }, onClose }: Props): ReactNode {
  const api = useApi();
  return (
    <FormDialog
      title={`Revoke ${name}`}
      submit="Revoke"
      danger
      onClose={onClose}
      onSubmit={() => api.delete("/api/v1/api-keys/{id}", { path: { id } })}
    >
      <p>Its token stops working immediately. This cannot be undone.</p>
    </FormDialog>
  );
}
