import type { ReactNode } from "react";
import { useApi, usePages } from "@/api/queries";
import { useUnit } from "@/app/user";
import { ActionButton, DialogButton, FormDialog } from "@/components/Dialog";
import { downloadUrl } from "@/components/download";
import { Section } from "@/components/Page";
import { Status } from "@/components/Status";
import { PagedTable } from "@/components/Table";
import { None, Time } from "@/components/Time";
import { bytes, words } from "@/text/format";
import { Author } from "./Author";

const REASONS: Partial<Record<string, string>> = {
  lost_lock: "The writer no longer held the lock",
  same_serial: "Same serial as the current version, but different content",
  lower_serial: "The current version had a higher serial",
  other_lineage: "Different lineage",
  contradiction: "The file does not match its metadata",
  unsaved: "An apply could not save it",
  restored: "Written after the backup that was restored",
};

const DECISIONS = [
  [
    "promote",
    "It becomes the current state version, and the history is kept. Promote it only if it describes the real infrastructure.",
  ],
  [
    "discard",
    "It can no longer be promoted. Resources that are recorded only in this state keep existing, but Terraform does not know them.",
  ],
] as const;

/** Renders nothing unless a state was quarantined. */
export function Quarantine({ id }: { id: string }): ReactNode {
  const api = useApi();
  const { can } = useUnit();
  const query = usePages("/api/v1/workspaces/{id}/quarantined-states", { path: { id } });
  async function download(id: string): Promise<void> {
    const query = { redirect: false };
    downloadUrl(await api.get("/api/v1/quarantined-states/{id}/download", { path: { id }, query }));
  }
  if (!query.error && !query.data?.length) return null;
  return (
    <Section
      title="Quarantined states"
      description="These states never became a version, and were kept because they may record real changes. An admin promotes or discards each."
    >
      <PagedTable
        label="Quarantined states"
        query={query}
        rowKey={(row) => row.id}
        columns={[
          {
            header: "Status",
            cell: ({ resolution, reason }) => (
              <>
                {resolution ? (
                  <Status icon="check">{words(resolution)}</Status>
                ) : (
                  <Status tone="warning">Unresolved</Status>
                )}
                <div className="muted small">{REASONS[reason] ?? words(reason)}</div>
              </>
            ),
          },
          { header: "Serial", cell: (row) => row.serial ?? <None /> },
          { header: "Written by", secondary: true, cell: (row) => <Author of={row} /> },
          { header: "Size", secondary: true, cell: (row) => bytes(row.size_bytes) },
          { header: "Written", secondary: true, cell: (row) => <Time at={row.created_at} /> },
          can("administer_state") && {
            header: "",
            cell: (row) =>
              !row.resolution && (
                <div className="row">
                  <ActionButton label="Download" onAction={() => download(row.id)} />
                  {DECISIONS.map(([decision, effect]) => (
                    <DialogButton key={decision} label={words(decision)}>
                      {(close) => (
                        <FormDialog
                          title={`${words(decision)} this quarantined state?`}
                          submit={`${words(decision)} state`}
                          danger
                          onSubmit={() =>
                            api.post(`/api/v1/quarantined-states/{id}/${decision}`, { path: { id: row.id } })
                          }
                          onClose={close}
                        >
                          <p>{effect}</p>
                        </FormDialog>
                      )}
                    </DialogButton>
                  ))}
                </div>
              ),
          },
        ]}
      />
    </Section>
  );
}
