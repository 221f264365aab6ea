import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { Notice, Status } from "@/components/Status";
import { LongTable } from "@/components/Table";
import { None } from "@/components/Time";
import styles from "./Import.module.css";
import { hasNeeds, Needs } from "./Needs";
import type { Root } from "./types";

export function SkippedTable({
  label,
  rows,
}: {
  label: string;
  rows: Schema<"SkippedEntry" | "Oddity">[];
}): ReactNode {
  return (
    <LongTable
      label={label}
      rows={rows}
      rowKey={(_, index) => index}
      columns={[
        { header: "Path", cell: ({ path }) => <code className={styles.text}>{path}</code> },
        { header: "Reason", cell: ({ reason }) => <span className={styles.text}>{reason}</span> },
      ]}
    />
  );
}

export function AtlantisNotice({ file }: { file: Schema<"AtlantisFile"> }): ReactNode {
  const { path, warnings } = file;
  return (
    <Notice tone={warnings.length > 0 ? "warning" : "info"} title={`Project settings are from ${path}`}>
      {warnings.length > 0 && warnings.map((warning) => <p key={warning}>{warning}</p>)}
    </Notice>
  );
}

export function Directory({ root }: { root: Root }): ReactNode {
  const { path, var_files = [], trigger_paths = [], depends_on = [] } = root;
  return (
    <div className={`muted small ${styles.directory}`}>
      {path === "." ? "Top of the repository" : path}
      {var_files.length > 0 && ` with ${var_files.join(", ")}`}
      {root.terraform_workspace && <div>Terraform workspace {root.terraform_workspace}</div>}
      {root.variant?.backend_file && <div>Backend file {root.variant.backend_file}</div>}
      {Object.entries(root.variant?.backend_config ?? {}).map(([name, value]) => (
        <div key={name}>{`Backend ${name}=${value}`}</div>
      ))}
      {Object.entries(root.variant?.variables ?? {}).map(([name, value]) => (
        <div key={name}>{`${name}=${value}`}</div>
      ))}
      {root.wrapper === "terragrunt" && <div>Terragrunt unit</div>}
      {root.tool_version && <div>Version {root.tool_version}</div>}
      {trigger_paths.length > 0 && <div>Also runs on changes to {trigger_paths.join(", ")}</div>}
      {depends_on.length > 0 && <div>Depends on {depends_on.join(", ")}</div>}
    </div>
  );
}

export function Environment({ root }: { root: Root }): ReactNode {
  return (
    <>
      {root.environment} {root.environment_guessed && <Status tone="warning">Guess</Status>}
    </>
  );
}

export function hasNotes(root: Root): boolean {
  return mustAdopt(root) || Boolean(root.warnings?.length) || hasNeeds(root);
}

/** With `quiet`, a root without notes has no placeholder. */
export function Notes({ root, quiet }: { root: Root; quiet?: boolean }): ReactNode {
  // A checked candidate already shows its exact location.
  const isLocated = !("id" in root) && Boolean(root.state_check?.location);
  if (!hasNotes(root) && !root.needs?.length && root.state_mode !== "external") return !quiet && <None />;
  return (
    <div className={`stack tight ${styles.notes}`}>
      {root.state_mode === "external" ? (
        <div>
          <Status icon="check">Keeps its backend</Status> {root.backend?.location}
        </div>
      ) : (
        root.backend &&
        mustAdopt(root) &&
        !isLocated && (
          <div>
            <Status tone="warning">{"id" in root ? "State not adopted" : "Existing state"}</Status>{" "}
            {root.backend.location}
          </div>
        )
      )}
      {root.warnings?.map((warning) => (
        <div key={warning}>
          <Status tone="warning">Warning</Status> {warning}
        </div>
      ))}
      <Needs root={root} />
    </div>
  );
}

/** Whether its state is in another backend and must move to Plumbline before the first apply. */
export function mustAdopt({ backend, state_mode }: Root): boolean {
  return Boolean(backend?.is_foreign) && state_mode !== "external";
}
