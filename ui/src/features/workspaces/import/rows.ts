// The candidates of a scan with the user's edits, which also apply to the scan that follows a state check.

import { ApiError } from "@/api/errors";
import type { Schema } from "@/api/types";

type Candidate = Schema<"CandidateDetail">;
export type Row = Candidate & { key: string; isSelected: boolean };
export type Change = (rows: Row[], changes: Partial<Row>) => void;

/** By row key. Only values that differ from the scan's, so that a state check can correct the others. */
export type Edits = Partial<Record<string, Partial<Row>>>;

/** The rows before any edit. */
export function detectedRows({
  repo_url,
  candidates,
}: Pick<Schema<"DiscoveryOutcome">, "repo_url" | "candidates">): Row[] {
  const sourceOf = ({ kind, path, var_files, variant, atlantis_project }: Candidate) =>
    JSON.stringify([
      repo_url,
      kind,
      path,
      var_files,
      variant?.backend_file,
      variant?.variables ?? {},
      atlantis_project,
    ]);
  const counts = new Map<string, number>();
  for (const source of candidates.map(sourceOf)) counts.set(source, (counts.get(source) ?? 0) + 1);
  return candidates.map((candidate) => {
    // A check can change the Terraform workspace and the backend settings, so they only tell siblings apart.
    const source = sourceOf(candidate);
    const key =
      counts.get(source) === 1
        ? source
        : source + JSON.stringify([candidate.terraform_workspace, candidate.variant?.backend_config]);
    return { ...candidate, key, isSelected: isSuggested(candidate) };
  });
}

/** Adds each row's changes to the edits. */
export function withChanges(edits: Edits, detected: Row[], changes: Map<string, Partial<Row>>): Edits {
  const changed = detected
    .filter(({ key }) => changes.has(key))
    .map((row): [string, Partial<Row>] => {
      const differs = ([name, value]: [string, unknown]) => {
        const unset = name === "terraform_workspace" ? "default" : name === "var_files" ? [] : null;
        return JSON.stringify(value ?? unset) !== JSON.stringify(row[name as keyof Row] ?? unset);
      };
      const values = Object.entries({ ...edits[row.key], ...changes.get(row.key) });
      return [row.key, Object.fromEntries(values.filter(differs))];
    });
  return { ...edits, ...Object.fromEntries(changed) };
}

export function edited(row: Row, edits: Edits): Row {
  if (row.already_imported) return row;
  const result = { ...row, ...edits[row.key] };
  if (
    row.state_check &&
    (result.terraform_workspace ?? "default") !== (row.terraform_workspace ?? "default")
  ) {
    result.state_check = {
      status: "unchecked",
      reason: "you chose another Terraform workspace than the check",
    };
  }
  return result;
}

/** A possible move and a candidate without a state must be selected individually. */
export function isSuggested({ already_imported, moved_from, state_check }: Candidate): boolean {
  return !already_imported && !moved_from && state_check?.status !== "absent";
}

export function entryOf(row: Row): Schema<"ImportEntry"> {
  const { path, name, environment, environment_guessed, aws_account_id, region, kind, var_files } = row;
  return {
    ...{ path, name, environment, environment_guessed, aws_account_id, region, kind, var_files },
    atlantis_project: row.atlantis_project,
    ignore_move: Boolean(row.moved_from),
    ...(kind === "helm" && { cluster_id: row.cluster_id }),
    ...(kind === "terraform" && {
      tool: row.tool,
      terraform_workspace: row.terraform_workspace,
      gcp_project_id: row.gcp_project_id,
      azure_subscription_id: row.azure_subscription_id,
      state_mode: row.state_mode,
      variant: row.variant,
    }),
  };
}

/** The API refers to an invalid entry by its position, which the user cannot see. */
export function withPath(error: unknown, sent: Row[]): unknown {
  if (!(error instanceof ApiError) || error.field !== "entries") return error;
  const [, position, reason] = /(\d+)\.(\w+: .*)/s.exec(error.message) ?? [];
  const row = sent[Number(position)];
  return row ? new Error(`Nothing was imported. Correct ${row.name} (${row.path}), ${reason}`) : error;
}
