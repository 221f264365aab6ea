// The candidates of a scan with the user's edits, which also apply to the scan that follows a state check.

import { ApiError } from "@/api/errors";
import type { Schema } from "@/api/types";

type Candidate = Schema<"Candidate">;
export type Row = Candidate & { key: string; sourceKey: string; isSelected: boolean };
export type Change = (rows: Row[], changes: Partial<Row>) => void;

/** By row key. Only values that differ from the scan's, so that a state check can correct the others. */
export type Edits = Partial<Record<string, Partial<Row>>>;

export const ACCOUNTS = ["aws_account_id", "gcp_project_id", "azure_subscription_id"] as const;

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
    return { ...candidate, key, sourceKey: source, isSelected: isSuggested(candidate) };
  });
}

/** Adds each row's changes to the edits. */
export function withChanges(edits: Edits, detected: Row[], changes: Map<string, Partial<Row>>): Edits {
  const changed = detected
    .filter(({ key }) => changes.has(key))
    .map((row): [string, Partial<Row>] => {
      const values = Object.entries({ ...editsOf(row, edits), ...changes.get(row.key) });
      return [row.key, Object.fromEntries(values.filter(([name, value]) => differs(row, name, value)))];
    });
  return { ...edits, ...Object.fromEntries(changed) };
}

/** The accounts that a state check uses for each row. `assigned` overrides the rows' own. */
export function checkedAccounts(rows: Row[], assigned: Partial<Row>): Edits {
  const accountsOf = (row: Row) =>
    Object.fromEntries(ACCOUNTS.map((name) => [name, assigned[name] ?? row[name]]));
  return Object.fromEntries(rows.map((row) => [row.key, accountsOf(row)]));
}

/** `accounts` are those of the state check, which the scan that follows it does not report. */
export function edited(row: Row, edits: Edits, accounts: Edits = {}): Row {
  if (row.already_imported) return row;
  const result = { ...row, ...editsOf(row, edits) };
  const checked = { ...row, ...editsOf(row, accounts) };
  const isChanged = (name: keyof Row) => differs(checked, name, result[name]);
  const choice =
    (isChanged("terraform_workspace") && "another Terraform workspace") ||
    (isChanged("var_files") && "other var files") ||
    (ACCOUNTS.some(isChanged) && "another cloud account");
  if (row.state_check && choice) {
    result.state_check = { status: "unchecked", reason: `you chose ${choice} than the check` };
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

/** A row that a check split off inherits the edits of its source, except those that identify a single state. */
function editsOf(row: Row, edits: Edits): Partial<Row> {
  const own = ["name", "terraform_workspace", "environment_guessed"];
  if (!row.environment_guessed) own.push("environment");
  const inherited = Object.entries(edits[row.sourceKey] ?? {}).filter(([name]) => !own.includes(name));
  return edits[row.key] ?? Object.fromEntries(inherited);
}

function differs(row: Row, name: string, value: unknown): boolean {
  const unset = name === "terraform_workspace" ? "default" : name === "var_files" ? [] : null;
  return JSON.stringify(value ?? unset) !== JSON.stringify(row[name as keyof Row] ?? unset);
}
