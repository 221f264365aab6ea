import { type ReactNode, useState } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { FormDialog } from "@/components/Dialog";
import { SelectField } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { bodyOf, type FieldOf } from "../fieldSpecs";
import { SpecFields } from "../SpecFields";

export type Credential = Schema<"GitCredential">;
type Field = FieldOf<Schema<"NewGitCredential">>;

const NAME: Field = { name: "name", label: "Name", required: true };
const HOST: Field = {
  name: "host",
  label: "Host",
  required: true,
  mono: true,
  placeholder: "github.com",
  hint: "With :port if it is not the default. It cannot be changed later.",
};
const PREFIX: Field = {
  name: "path_prefix",
  label: "Path prefix",
  mono: true,
  hint: "Such as org or group/team. Default: every repository on the host.",
};

export const KINDS: Record<Credential["kind"], { label: string; fields: Field[] }> = {
  token: {
    label: "Access token",
    fields: [
      { name: "token", label: "Token or password", type: "secret", required: true },
      { name: "username", label: "Username", hint: "Default: the name that the host expects with a token." },
    ],
  },
  ssh_key: {
    label: "SSH key",
    fields: [
      {
        name: "private_key",
        label: "Private key",
        type: "secret",
        multiline: true,
        required: true,
        hint: "An OpenSSH key without a passphrase.",
      },
      {
        name: "host_keys",
        label: "Host keys",
        type: "lines",
        multiline: true,
        required: true,
        hint: "known_hosts lines or SHA256 fingerprints, one per line. Compare them with those that the host publishes.",
      },
    ],
  },
  github_app: {
    label: "GitHub App",
    fields: [
      { name: "app_id", label: "App ID or client ID", required: true, mono: true },
      { name: "installation_id", label: "Installation ID", type: "number", required: true, mono: true },
      {
        name: "private_key",
        label: "Private key",
        type: "secret",
        multiline: true,
        required: true,
        hint: "The app's PEM file.",
      },
      {
        name: "api_url",
        label: "API URL",
        mono: true,
        hint: "Default: derived from the host. Changing it requires the private key.",
      },
    ],
  },
};

/** The credential with its masked secret under the names of the request's fields. */
export function withSecrets(credential: Credential): object {
  return { ...credential, token: credential.secret, private_key: credential.secret };
}

/** Edits the credential, or creates one. */
export function CredentialDialog({
  credential,
  onClose,
}: {
  credential?: Credential;
  onClose(): void;
}): ReactNode {
  const api = useApi();
  const [kind, setKind] = useState(credential?.kind ?? "token");
  const current = credential && withSecrets(credential);
  const general = credential ? [NAME, PREFIX] : [NAME, HOST, PREFIX];
  // An edit cannot restore a default, so it would ignore an emptied field.
  const specific = KINDS[kind].fields.map((field) => (credential ? { ...field, required: true } : field));

  function save(values: FormValues): Promise<unknown> {
    const body = bodyOf<Schema<"NewGitCredential">>([...general, ...specific], values, current);
    if (!credential) return api.post("/api/v1/git-credentials", { body: { ...body, kind } });
    return api.patch("/api/v1/git-credentials/{id}", {
      path: { id: credential.id },
      body: { ...body, path_prefix: values.text("path_prefix") },
      version: values.version,
    });
  }
  return (
    <FormDialog
      title={credential ? `Edit ${credential.name}` : "Add a Git credential"}
      submit={credential ? "Save" : "Add credential"}
      version={credential?.version}
      onSubmit={save}
      onClose={onClose}
    >
      <SpecFields fields={general} current={current} />
      {!credential && (
        <SelectField
          name="kind"
          label="Authentication"
          options={Object.entries(KINDS).map(([id, { label }]) => [id, label])}
          value={kind}
          onChange={(event) => setKind(event.target.value as Credential["kind"])}
        />
      )}
      <SpecFields key={kind} fields={specific} current={current} />
    </FormDialog>
  );
}
