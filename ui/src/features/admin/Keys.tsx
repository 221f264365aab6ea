import type { ReactNode } from "react";
import { hasStatus } from "@/api/errors";
import { POLL_ACTIVE_MS, useApi, useLoad, usePages } from "@/api/queries";
import type { Schema } from "@/api/types";
import { Await, Empty } from "@/components/Await";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { Checkbox, TextField } from "@/components/Fields";
import { Facts, Section } from "@/components/Page";
import { Notice, Status, type Tone } from "@/components/Status";
import { PagedTable, Table } from "@/components/Table";
import { Time } from "@/components/Time";
import { number, words } from "@/text/format";

export function Keys(): ReactNode {
  return (
    <div className="stack loose">
      <SigningSecrets />
      <IssuerKeys />
      <RootKey />
    </div>
  );
}

function SigningSecrets(): ReactNode {
  const api = useApi();
  const secrets = usePages("/api/v1/auth/jwt-secrets", {});
  const rotate = (close: () => void) => (
    <FormDialog
      title="Rotate the signing secret"
      submit="Rotate"
      onClose={close}
      onSubmit={(values) =>
        api.post("/api/v1/auth/jwt-secrets", { body: { overlap_minutes: values.number("overlap_minutes") } })
      }
    >
      <p>Users stay signed in.</p>
      <TextField
        name="overlap_minutes"
        label="Overlap in minutes"
        inputMode="numeric"
        hint="How long existing access tokens stay valid. Default: their lifetime. Use 0 if the secret has leaked."
      />
    </FormDialog>
  );
  return (
    <Section
      title="Access token secrets"
      description="They sign the access tokens of users."
      actions={<DialogButton label="Rotate secret">{rotate}</DialogButton>}
    >
      <PagedTable
        label="Access token secrets"
        query={secrets}
        rowKey={({ kid }) => kid}
        columns={[
          {
            header: "Status",
            cell: ({ retired_at }) =>
              retired_at ? <Status icon="dash">Retired</Status> : <Status tone="good">Signing</Status>,
          },
          { header: "Key ID", cell: ({ kid }) => <code>{kid}</code>, secondary: true },
          { header: "Created", cell: (secret) => <Time at={secret.created_at} /> },
          { header: "Accepted until", cell: (secret) => <Time at={secret.accepted_until} /> },
        ]}
      />
    </Section>
  );
}

function IssuerKeys(): ReactNode {
  const api = useApi();
  const keys = usePages("/api/v1/auth/issuer-keys", {});
  const rotate = (close: () => void) => (
    <FormDialog
      title="Rotate the issuer key"
      submit="Rotate"
      onClose={close}
      onSubmit={(values) =>
        api.post("/api/v1/auth/issuer-keys", { body: { at_once: values.flag("at_once") } })
      }
    >
      <p>The current key stays published until its tokens expire.</p>
      <Checkbox
        name="at_once"
        label="The current key has leaked"
        hint="Unpublishes it immediately. Running runs can lose their cloud access."
      />
    </FormDialog>
  );
  return (
    <Section
      title="Workload identity keys"
      description="They sign the OIDC tokens that runs exchange for cloud credentials."
      actions={<DialogButton label="Rotate key">{rotate}</DialogButton>}
    >
      <PagedTable
        label="Workload identity keys"
        query={keys}
        rowKey={({ kid }) => kid}
        empty={<Empty title="No keys yet">The first key is created when a run needs a token.</Empty>}
        columns={[
          {
            header: "Status",
            cell: ({ status }) => (
              <Status tone={status === "signing" ? "good" : "neutral"}>{words(status)}</Status>
            ),
          },
          {
            header: "Key ID",
            cell: ({ kid, kms_key }) => (
              <code className="prose">{kms_key ? `${kid} (${kms_key})` : kid}</code>
            ),
            secondary: true,
          },
          { header: "Created", cell: (key) => <Time at={key.created_at} /> },
          { header: "Published until", cell: (key) => <Time at={key.published_until} /> },
        ]}
      />
    </Section>
  );
}

const REKEY_TONES: Record<Schema<"RekeyStatus">, Tone> = {
  running: "info",
  done: "good",
  failed: "danger",
  superseded: "warning",
};

function RootKey(): ReactNode {
  const api = useApi();
  const job = useLoad(
    ["rekey"],
    (api) =>
      api.get("/api/v1/admin/rekey").catch((error: unknown) => {
        if (!hasStatus(error, 404)) throw error;
        return null;
      }),
    { poll: (job) => job?.status === "running" && POLL_ACTIVE_MS },
  );
  const start = (close: () => void) => (
    <FormDialog
      title="Re-encrypt all secrets"
      submit="Start"
      onClose={close}
      onSubmit={() => api.post("/api/v1/admin/rekey")}
    >
      <p>Deploy the new root key first. Keep the previous key until the job is done. There is no downtime.</p>
    </FormDialog>
  );
  return (
    <Section
      title="Root key"
      description="After you deploy a new root key, re-encrypt the stored secrets with it."
      actions={<DialogButton label="Re-encrypt">{start}</DialogButton>}
    >
      <Await query={job}>
        {(job) => (job ? <RekeyProgress job={job} /> : <p className="muted">No re-encryption has run.</p>)}
      </Await>
    </Section>
  );
}

function RekeyProgress({ job }: { job: Schema<"Rekey"> }): ReactNode {
  const columns = job.columns.filter(
    ({ resealed, remaining, unreadable }) => resealed || remaining || unreadable,
  );
  return (
    <>
      {job.status === "superseded" && (
        <Notice tone="warning">
          The root key has changed since this job. Keep the previous keys and re-encrypt again.
        </Notice>
      )}
      <Facts
        items={[
          ["Latest job", <Status tone={REKEY_TONES[job.status]}>{words(job.status)}</Status>],
          ["Root key", <code>{job.key_id}</code>],
          ["Started", <Time at={job.created_at} />],
          ["Note", job.note],
        ]}
      />
      {columns.length > 0 && (
        <Table
          label="Progress"
          rows={columns}
          rowKey={({ table, column }) => `${table}.${column}`}
          columns={[
            {
              header: "Column",
              cell: ({ table, column }) => (
                <code>
                  {table}.{column}
                </code>
              ),
            },
            { header: "Re-encrypted", cell: ({ resealed }) => number(resealed), align: "end" },
            {
              header: "Remaining",
              cell: ({ remaining }) => (typeof remaining === "number" ? number(remaining) : "Not counted"),
              align: "end",
            },
            {
              header: "Unreadable",
              cell: ({ unreadable }) =>
                unreadable ? <Status tone="danger">{number(unreadable)}</Status> : 0,
              align: "end",
            },
          ]}
        />
      )}
    </>
  );
}
