import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { Empty } from "@/components/Await";
import { Command } from "@/components/Code";
import { DialogButton } from "@/components/Dialog";
import formStyles from "@/components/Form.module.css";
import { Status } from "@/components/Status";
import { LongTable } from "@/components/Table";
import { KINDS, TOOLS } from "../WorkspaceFields";
import { EditDialog } from "./EditDialog";
import styles from "./Import.module.css";
import { Needs } from "./Needs";
import { Directory, Environment, Notes } from "./parts";
import type { Change, Row } from "./rows";
import { StateFinding } from "./StateCheck";

export function lacksCluster({ kind, cluster_id }: Row): boolean {
  return kind === "helm" && !cluster_id;
}

export function CandidatesTable({ rows, onChange }: { rows: Row[]; onChange: Change }): ReactNode {
  return (
    <LongTable
      label="Possible workspaces"
      stacked
      rows={rows}
      rowKey={({ key }) => key}
      empty={<Empty title="Nothing matches these filters" />}
      columns={[
        {
          header: "Workspace",
          cell: (row) => (
            <div className={styles.candidate}>
              <label className={formStyles.checkbox}>
                <input
                  type="checkbox"
                  checked={row.isSelected}
                  disabled={row.already_imported}
                  onChange={({ target }) => onChange([row], { isSelected: target.checked })}
                />
                {row.name}
              </label>
              <Directory root={row} />
            </div>
          ),
        },
        // An existing workspace may have other values than those that were detected.
        { header: "Environment", cell: (row) => !row.already_imported && <Environment root={row} /> },
        {
          header: "Location",
          secondary: true,
          cell: (row) => !row.already_imported && <Location row={row} />,
        },
        {
          header: "Tool",
          secondary: true,
          cell: (row) =>
            !row.already_imported && (row.kind === "helm" ? KINDS.helm : TOOLS[row.tool ?? "terraform"]),
        },
        {
          header: "Notes",
          cell: (row) =>
            row.already_imported ? (
              <div className={`stack tight ${styles.notes}`}>
                <div>
                  <Status icon="check">Already imported</Status>
                </div>
                <Needs root={row} />
              </div>
            ) : (
              <div className="stack tight">
                {row.moved_from && <Move from={row.moved_from} />}
                {row.state_check && <StateFinding finding={row.state_check} />}
                <Notes root={withClusterWarning(row)} quiet={Boolean(row.moved_from ?? row.state_check)} />
              </div>
            ),
        },
        {
          header: "",
          cell: (row) =>
            !row.already_imported && (
              <DialogButton label="Edit" aria-label={`Edit ${row.name}`} variant="quiet">
                {(close) => <EditDialog rows={[row]} onChange={onChange} onClose={close} />}
              </DialogButton>
            ),
        },
      ]}
    />
  );
}

/** The proposed settings that the row does not have yet. */
export function proposalOf(row: Row): Partial<Row> {
  const isUnset = (name: string) => (row[name as keyof Row] ?? "global") === "global";
  return Object.fromEntries(Object.entries(row.proposed ?? {}).filter(([name]) => isUnset(name)));
}

function Location({ row }: { row: Row }): ReactNode {
  const accounts = [row.aws_account_id, row.gcp_project_id, row.azure_subscription_id];
  const proposed = Object.values(proposalOf(row));
  return (
    <>
      <span className="nowrap">{row.region}</span>
      <div className="muted small">{accounts.filter((id) => id && id !== "global").join(", ")}</div>
      {proposed.length > 0 && <div className="muted small">Proposed: {proposed.join(", ")}</div>}
    </>
  );
}

function Move({ from: { name, path, command } }: { from: Schema<"MovedWorkspace"> }): ReactNode {
  return (
    <div className={`stack tight ${styles.notes}`}>
      <div>
        <Status tone="warning">Possible move</Status> The directory {path} of workspace {name} is gone. If it
        moved here, a new workspace would create its resources again. To keep its state, run this instead:
      </div>
      <Command text={command} />
    </div>
  );
}

function withClusterWarning(row: Row): Row {
  if (!lacksCluster(row)) return row;
  return { ...row, warnings: [...(row.warnings ?? []), "runs need a cluster; select it with Edit"] };
}
