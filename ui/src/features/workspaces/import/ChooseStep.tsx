import type { ReactNode } from "react";
import { taskResult, useAction } from "@/api/actions";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Empty, ErrorNotice } from "@/components/Await";
import { Button } from "@/components/Button";
import { DialogButton } from "@/components/Dialog";
import { SearchFilter, SelectFilter } from "@/components/Filters";
import { Folded } from "@/components/Folded";
import { Link } from "@/components/Link";
import { count, number, shortSha } from "@/text/format";
import { profileLines, setBackendAccess } from "./backendAccess";
import { CandidatesTable, lacksCluster, proposalOf } from "./CandidatesTable";
import { EditDialog } from "./EditDialog";
import styles from "./Import.module.css";
import { AtlantisNotice, hasNotes, SkippedTable } from "./parts";
import {
  type Change,
  detectedRows,
  edited,
  type Edits,
  entryOf,
  isSuggested,
  type Row,
  withChanges,
  withPath,
} from "./rows";
import { StateCheck } from "./StateCheck";
import type { Login } from "./types";

const SUBSETS: Record<string, [label: string, test: (row: Row) => boolean]> = {
  review: [
    "To review",
    (row) =>
      !row.already_imported &&
      (row.environment_guessed ||
        hasNotes(row) ||
        lacksCluster(row) ||
        Boolean(row.moved_from) ||
        (row.state_check?.status ?? "confirmed") !== "confirmed"),
  ],
  selected: ["Selected", (row) => row.isSelected],
  imported: ["Already imported", (row) => row.already_imported],
};

interface Props {
  found: Schema<"DiscoveryOutcome">;
  login: Login;
  edits: Edits;
  onEdit(update: (edits: Edits) => Edits): void;
  /** The accounts that the finished state check used. */
  accounts?: Edits;
  onCheck(id: string, accounts: Edits): void;
  onImport(failures: string[]): void;
}

export function ChooseStep({ found, login, edits, onEdit, accounts, onCheck, onImport }: Props): ReactNode {
  const [api, { path }, [search, setSearch]] = [useApi(), useUnit(), useSearch()];
  const { repo_url, ref, errors, skipped, atlantis } = found;
  const source = { repo_url, ref, ...login, ignore_atlantis: !atlantis };
  const detected = detectedRows(found);
  const rows = detected.map((row) => edited(row, edits, accounts));
  const changeEach = (targets: Row[], changesOf: (row: Row) => Partial<Row>) =>
    onEdit((current) =>
      withChanges(current, detected, new Map(targets.map((row) => [row.key, changesOf(row)]))),
    );
  const change: Change = (targets, changes) => changeEach(targets, () => changes);

  const text = search.q?.trim().toLowerCase() ?? "";
  const [, isInSubset] = SUBSETS[search.show ?? ""] ?? [];
  const matching = rows.filter(
    (row) => `${row.name}\n${row.path}`.toLowerCase().includes(text) && (isInSubset?.(row) ?? true),
  );
  const selected = rows.filter((row) => row.isSelected);
  const available = matching.filter(isSuggested);
  const editable = matching.filter((row) => row.isSelected);
  const proposing = editable.filter((row) => Object.keys(proposalOf(row)).length > 0);
  const hidden = selected.length - editable.length;

  const start = useAction(async () => {
    const page = location.pathname;
    const task = await api
      .post("/api/v1/workspaces/import", {
        body: { ...source, state_check_id: search.check, entries: selected.map(entryOf) },
      })
      .catch((error: unknown) => Promise.reject(withPath(error, selected)));
    const { created } = await taskResult<Schema<"ImportOutcome">>(api, task);
    onImport(await setBackendAccess(api, created, search));
    // The user may have left the page in the meantime.
    if (location.pathname === page) await setSearch({ result: task.task_id }, { clear: true });
  });

  return (
    <>
      <p className={styles.text}>
        Found <strong>{count(rows.length, "possible workspace")}</strong> in <code>{repo_url}</code> on{" "}
        <code>{ref}</code> at <code>{shortSha(found.commit_sha)}</code>.{" "}
        <Link href={path("workspaces/import", { repo_url, ref })}>Change repository</Link>
      </p>
      {atlantis && <AtlantisNotice file={atlantis} />}
      <StateCheck
        found={found}
        source={source}
        rows={rows}
        isEdited={Object.keys(edits).length > 0}
        onCheck={onCheck}
      />
      {errors.length > 0 && (
        <Folded title={`${count(errors.length, "problem")} in the repository`} open={errors.length <= 5}>
          <SkippedTable label="Problems" rows={errors} />
        </Folded>
      )}
      {rows.length === 0 ? (
        <Empty title="No root module or Helm chart was found">
          Check the branch. Modules and examples are skipped.
        </Empty>
      ) : (
        <div className="stack">
          <div className="row spread">
            <div className="row">
              <SearchFilter label="Search by name or path" />
              <SelectFilter
                name="show"
                label="Show"
                any="All"
                options={Object.entries(SUBSETS).map(([value, [label, test]]) => [
                  value,
                  `${label} (${number(rows.filter(test).length)})`,
                ])}
              />
            </div>
            <div className="row">
              <Button variant="quiet" onPress={() => change(available, { isSelected: true })}>
                Select all {number(available.length)}
              </Button>
              <Button variant="quiet" onPress={() => change(matching, { isSelected: false })}>
                Deselect all
              </Button>
              {proposing.length > 0 && (
                <Button variant="quiet" onPress={() => changeEach(proposing, proposalOf)}>
                  Accept {count(proposing.length, "proposed location")}
                </Button>
              )}
              <DialogButton
                label={`Edit ${number(editable.length)} selected`}
                isDisabled={editable.length === 0}
              >
                {(close) => <EditDialog rows={editable} onChange={change} onClose={close} />}
              </DialogButton>
            </div>
          </div>
          <CandidatesTable rows={matching} onChange={change} />
          <div className={`stack ${styles.footer}`}>
            <ErrorNotice error={start.error} />
            {search.pool && <p>Agent pool of the new workspaces: {search.pool}</p>}
            {search.profiles && <p>AWS profiles of the new workspaces: {profileLines(search).join(", ")}</p>}
            <div className="row">
              <Button
                variant="primary"
                isDisabled={selected.length === 0 || Boolean(search.checking)}
                isPending={start.isPending}
                onPress={() => start.run()}
              >
                Import {count(selected.length, "workspace")}
              </Button>
              <span className="muted" role="status">
                {hidden > 0
                  ? `Includes ${number(hidden)} that the filters hide.`
                  : "Importing starts no run."}
              </span>
            </div>
          </div>
        </div>
      )}
      {skipped.length > 0 && (
        <Folded title={count(skipped.length, "skipped path")} open={rows.length === 0}>
          <SkippedTable label="Skipped paths" rows={skipped} />
        </Folded>
      )}
    </>
  );
}
