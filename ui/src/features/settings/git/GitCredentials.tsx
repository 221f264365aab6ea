import type { ReactNode } from "react";
import { taskResult } from "@/api/actions";
import { useApi, usePages, useRead } from "@/api/queries";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { Command } from "@/components/Code";
import { Dialog, DialogButton, FormDialog } from "@/components/Dialog";
import { Checkbox, TextField } from "@/components/Fields";
import { Link } from "@/components/Link";
import { Menu } from "@/components/Menu";
import { NameCell } from "@/components/NameCell";
import { Facts, Page } from "@/components/Page";
import { PagedTable, Table } from "@/components/Table";
import { Time } from "@/components/Time";
import { WorkspaceLink } from "@/features/workspaces/WorkspaceLink";
import { count } from "@/text/format";
import { specFacts } from "../SpecFields";
import { TestOutcome } from "../TestDialog";
import { type Credential, CredentialDialog, KINDS, withSecrets } from "./CredentialDialog";

interface DialogProps {
  credential: Credential;
  onClose(): void;
}

const scopeOf = ({ host, path_prefix }: Credential) => (
  <code>{[host, path_prefix, "*"].filter(Boolean).join("/")}</code>
);
const lastUseOf = ({ last_used_at }: Credential) =>
  last_used_at ? <Time at={last_used_at} /> : <span className="muted">Never</span>;

export function GitCredentials(): ReactNode {
  const { can, path } = useUnit();
  const canEdit = can("administer_git_credentials");
  const credentials = usePages("/api/v1/git-credentials", {});
  const [{ credential: selected }, setSearch] = useSearch();
  return (
    <Page
      title="Git credentials"
      description="Access to private repositories, modules and charts. A repository uses the credential of its host with the longest matching path prefix."
      actions={
        canEdit && (
          <DialogButton label="Add credential" variant="primary" icon="plus">
            {(close) => <CredentialDialog onClose={close} />}
          </DialogButton>
        )
      }
    >
      <PagedTable
        label="Git credentials"
        query={credentials}
        rowKey={({ id }) => id}
        managed={{ section: "git_credentials" }}
        empty={<Empty title="No Git credentials">Public repositories need none.</Empty>}
        columns={[
          {
            header: "Name",
            cell: ({ id, name, kind }) => (
              <NameCell note={KINDS[kind].label}>
                <Link href={path("settings/git", { credential: id })}>{name}</Link>
              </NameCell>
            ),
          },
          { header: "Repositories", cell: (credential) => <NameCell>{scopeOf(credential)}</NameCell> },
          { header: "Last used", secondary: true, cell: lastUseOf },
          canEdit && {
            header: "",
            cell: (credential) => (
              <div className="row">
                <DialogButton label="Test" aria-label={`Test ${credential.name}`}>
                  {(close) => <TestCredential credential={credential} onClose={close} />}
                </DialogButton>
                <Menu
                  label={`Actions for ${credential.name}`}
                  entries={[
                    {
                      label: "Edit",
                      dialog: (close) => <CredentialDialog credential={credential} onClose={close} />,
                    },
                    {
                      label: "Delete",
                      dialog: (close) => <DeleteCredential credential={credential} onClose={close} />,
                    },
                  ]}
                />
              </div>
            ),
          },
        ]}
      />
      {selected && <Details id={selected} onClose={() => setSearch({ credential: "" })} />}
    </Page>
  );
}

function Details({ id, onClose }: { id: string; onClose(): void }): ReactNode {
  const query = useRead("/api/v1/git-credentials/{id}", { path: { id } });
  return (
    <Dialog title={query.data?.name ?? "Git credential"} onClose={onClose}>
      <Await query={query}>
        {(credential) => (
          <>
            <Facts
              items={[
                ["Repositories", scopeOf(credential)],
                ["Authentication", KINDS[credential.kind].label],
                ...specFacts(KINDS[credential.kind].fields, withSecrets(credential)),
                ["Last used", lastUseOf(credential)],
                ["Last changed", <Time at={credential.updated_at} />],
              ]}
            />
            {credential.public_key && (
              <div className="stack tight">
                <h3>Public key to add to the Git host</h3>
                <Command text={credential.public_key} label="Copy public key" />
              </div>
            )}
            <Usage id={id} />
          </>
        )}
      </Await>
    </Dialog>
  );
}

function Usage({ id, children }: { id: string; children?: ReactNode }): ReactNode {
  const usage = useRead("/api/v1/git-credentials/{id}/usage", { path: { id } });
  return (
    <Await query={usage}>
      {({ workspaces, workspaces_total: total }) =>
        total === 0 ? (
          <p className="muted">No workspace uses this credential.</p>
        ) : (
          <>
            <div className="stack tight">
              <h3>Used by {count(total, "workspace")}</h3>
              <Table
                label="Workspaces that use the credential"
                rows={workspaces}
                rowKey={(workspace) => workspace.id}
                columns={[
                  {
                    header: "Workspace",
                    cell: (workspace) => <WorkspaceLink id={workspace.id} name={workspace.name} />,
                  },
                  {
                    header: "Repository",
                    cell: (workspace) => (
                      <NameCell>
                        <code>{workspace.repo_url}</code>
                      </NameCell>
                    ),
                  },
                ]}
              />
              {total > workspaces.length && <p className="muted">Showing the first {workspaces.length}.</p>}
            </div>
            {children}
          </>
        )
      }
    </Await>
  );
}

function TestCredential({ credential, onClose }: DialogProps): ReactNode {
  const api = useApi();
  const { id, name, kind, host, path_prefix, test_repo_url } = credential;
  return (
    <FormDialog
      title={`Test ${name}`}
      submit="Test"
      onClose={onClose}
      onSubmit={async (values) => {
        const task = await api.post("/api/v1/git-credentials/{id}/test", {
          path: { id },
          body: { repo_url: values.text("repo_url") },
        });
        return taskResult<{ outcome: string; detail: string }>(api, task);
      }}
      result={(result) => <TestOutcome result={{ ...result, ok: result.outcome === "ok" }} />}
    >
      <TextField
        name="repo_url"
        label="Repository URL"
        hint="A repository that this credential can read."
        placeholder={`${kind === "ssh_key" ? "ssh://git@" : "https://"}${host}/${path_prefix || "org"}/repository.git`}
        defaultValue={test_repo_url ?? ""}
        required
        mono
        autoFocus
      />
    </FormDialog>
  );
}

function DeleteCredential({ credential: { id, name }, onClose }: DialogProps): ReactNode {
  const api = useApi();
  return (
    <FormDialog
      title={`Delete ${name}`}
      submit="Delete"
      danger
      onClose={onClose}
      onSubmit={(values) =>
        api.delete("/api/v1/git-credentials/{id}", { path: { id }, query: { force: values.flag("force") } })
      }
    >
      <p>
        The stored secret is deleted and cannot be recovered. It stays valid at the Git host until you revoke
        it there.
      </p>
      <Usage id={id}>
        <Checkbox
          name="force"
          label="Delete it although these workspaces may lose access to their code"
          required
        />
      </Usage>
    </FormDialog>
  );
}
