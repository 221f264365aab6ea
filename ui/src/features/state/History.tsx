import type { ReactNode } from "react";
import { useApi, usePages } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useAccess } from "@/app/access";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Empty } from "@/components/Await";
import { ActionButton, DialogButton, FormDialog } from "@/components/Dialog";
import { downloadUrl } from "@/components/download";
import { Link } from "@/components/Link";
import { Section } from "@/components/Page";
import { Notice, Status, Tag } from "@/components/Status";
import { PagedTable } from "@/components/Table";
import { None, Time } from "@/components/Time";
import { isUnadopted } from "@/features/workspaces/statuses";
import { bytes } from "@/text/format";
import { AdoptStateButton } from "./AdoptStateButton";
import { Author } from "./Author";
import { StateDiff } from "./StateDiff";
import { VersionDialog } from "./VersionDialog";

type Version = Schema<"StateVersionView">;

export function History({ workspace }: { workspace: Schema<"Workspace"> }): ReactNode {
  const api = useApi();
  const { can, path } = useUnit();
  const { may } = useAccess(workspace);
  const [search] = useSearch();
  const query = usePages("/api/v1/workspaces/{id}/state-versions", { path: { id: workspace.id } });
  const versions = query.data ?? [];
  const current = versions.find((version) => version.is_current);

  async function download({ id }: Version): Promise<void> {
    downloadUrl(
      await api.get("/api/v1/state-versions/{id}/download", { path: { id }, query: { redirect: false } }),
    );
  }

  return (
    <Section title="History">
      <PagedTable
        label="State versions"
        query={query}
        rowKey={({ id }) => id}
        empty={
          workspace.external_state ? (
            <Empty title="No copy of the state yet">
              The state stays in its own backend. Runs store read-only copies here.
            </Empty>
          ) : (
            <Empty
              title="No state yet"
              action={!isUnadopted(workspace) && <AdoptStateButton workspace={workspace} />}
            >
              The first apply creates the state. If this code already has a state in another backend, adopt it
              first.
            </Empty>
          )
        }
        columns={[
          {
            header: "Version",
            cell: (row) => (
              <span className="row">
                <Link
                  className="nowrap"
                  href={path(`workspaces/${workspace.id}`, { tab: "state", version: row.id })}
                >
                  Version {row.serial}
                </Link>
                <Marks version={row} restored={versions.find(({ id }) => id === row.rolled_back_from)} />
              </span>
            ),
          },
          { header: "Written by", secondary: true, cell: (row) => <Author of={row} /> },
          { header: "Resources", secondary: true, cell: (row) => row.resource_count ?? <None /> },
          { header: "Size", secondary: true, cell: (row) => bytes(row.size_bytes) },
          { header: "Written", cell: (row) => <Time at={row.created_at} /> },
          may("read_state") && {
            header: "",
            cell: (row) => (
              <div className="row">
                {can("administer_state") &&
                  !workspace.external_state &&
                  current &&
                  !row.is_current &&
                  !row.opaque &&
                  row.id !== current.rolled_back_from && (
                    <DialogButton label="Roll back" aria-label={`Roll back to version ${row.serial}`}>
                      {(close) => <RollbackDialog target={row} current={current} onClose={close} />}
                    </DialogButton>
                  )}
                <ActionButton
                  label={null}
                  icon="download"
                  aria-label={`Download version ${row.serial}`}
                  onAction={() => download(row)}
                />
              </div>
            ),
          },
        ]}
      />
      {search.version && <VersionDialog id={search.version} {...{ workspace, versions }} />}
    </Section>
  );
}

function Marks({ version, restored }: { version: Version; restored?: Version }): ReactNode {
  return (
    <>
      {version.is_current && <Tag tone="info">Current</Tag>}
      {version.rolled_back_from && <Tag>{restored ? `Restores version ${restored.serial}` : "Rollback"}</Tag>}
      {version.opaque && <Tag>Encrypted</Tag>}
      {version.emptied && <Status tone="warning">All resources removed</Status>}
      {version.contradiction && <Status tone="warning">Metadata mismatch</Status>}
    </>
  );
}

function RollbackDialog({
  target,
  current,
  onClose,
}: {
  target: Version;
  current: Version;
  onClose(): void;
}): ReactNode {
  const api = useApi();
  async function rollBack(): Promise<void> {
    const previewed = await api.get("/api/v1/state-versions/{id}", { path: { id: current.id } });
    if (!previewed.is_current)
      throw new Error("A newer state was written. Review the updated changes and try again.");
    await api.post("/api/v1/state-versions/{id}/rollback", { path: { id: target.id } });
  }
  return (
    <FormDialog
      title={`Roll back to version ${target.serial}?`}
      submit="Roll back state"
      danger
      onSubmit={rollBack}
      onClose={onClose}
    >
      <p>
        The content of version {target.serial} becomes version {current.serial + 1}. The history is kept, and
        plans that await approval become stale.
      </p>
      <Notice tone="warning">
        This does not change any infrastructure. A resource that is removed from the state keeps existing, and
        the next apply may create it again.
      </Notice>
      <h3>Changes to the current state</h3>
      {current.opaque ? (
        <p className="muted">The current state is encrypted and cannot be compared.</p>
      ) : (
        <StateDiff id={target.id} against={current.id} />
      )}
    </FormDialog>
  );
}
