import { type ReactNode, useState } from "react";
import { useAction } from "@/api/actions";
import { useApi, usePages } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Empty, ErrorNotice } from "@/components/Await";
import { Button } from "@/components/Button";
import { Dialog, DialogButton } from "@/components/Dialog";
import { Link } from "@/components/Link";
import { Section } from "@/components/Page";
import { PagedTable } from "@/components/Table";
import { Time } from "@/components/Time";
import { runTitle } from "@/features/runs/labels";
import { RunStatus } from "@/features/runs/RunStatus";
import { WorkspaceFilter } from "@/features/workspaces/WorkspacePicker";
import { type Draft, evaluate, runUnitTests } from "./checks";
import { type Outcome, Result } from "./Results";

interface Props {
  outcome?: Outcome;
  /** The code was edited after the check began. */
  isStale: boolean;
  /** Runs a check on what is in the editor, and makes its result the outcome. */
  check(perform: (draft: Draft) => Promise<Outcome>): Promise<unknown>;
}

export function CheckPanel({ outcome, isStale, check }: Props): ReactNode {
  const api = useApi();
  const unit = useUnit();
  const [run, setRun] = useState<Schema<"Run">>();
  const [running, setRunning] = useState<Outcome["kind"]>();
  const action = useAction(async (kind: Outcome["kind"], chosen?: Schema<"Run">) => {
    setRunning(kind);
    if (chosen) setRun(chosen);
    await check(async (draft) => {
      if (kind !== "tests") return { kind, result: await evaluate(api, draft, chosen?.id) };
      if (!draft.tests_rego.trim()) throw new Error("There are no unit tests. Their names start with test_.");
      return { kind, result: await runUnitTests(api, draft) };
    });
  });
  const isPending = (kind: Outcome["kind"]) => action.isPending && running === kind;
  return (
    <Section title="Check" description="Uses the code in the editor and saves nothing.">
      <div className="row">
        <Button isPending={isPending("validation")} onPress={() => action.run("validation")}>
          Validate
        </Button>
        <Button isPending={isPending("tests")} onPress={() => action.run("tests")}>
          Run tests
        </Button>
        <DialogButton label="Dry run…" isPending={isPending("dry-run")}>
          {(close) => (
            <RunChooser
              onClose={close}
              onChoose={(chosen) => {
                close();
                void action.run("dry-run", chosen);
              }}
            />
          )}
        </DialogButton>
        {run && <Button onPress={() => action.run("dry-run", run)}>Repeat dry run</Button>}
      </div>
      <ErrorNotice error={action.error} />
      <div className="stack" role="status">
        {outcome?.kind === "dry-run" && run && (
          <p>
            Plan of <Link href={unit.path(`runs/${run.id}`)}>{run.workspace_name}</Link>,{" "}
            <Time at={run.planned_at ?? run.created_at} />
          </p>
        )}
        {outcome && isStale && <p className="muted small">The code has changed since this result.</p>}
        {outcome && <Result outcome={outcome} />}
      </div>
    </Section>
  );
}

function RunChooser({
  onChoose,
  onClose,
}: {
  onChoose(run: Schema<"Run">): void;
  onClose(): void;
}): ReactNode {
  const [search] = useSearch();
  const runs = usePages("/api/v1/runs", { query: { workspace_id: search.workspace, limit: 10 } });
  return (
    <Dialog title="Choose a plan for the dry run" wide onClose={onClose}>
      <div className="row">
        <WorkspaceFilter />
      </div>
      <PagedTable
        label="Runs"
        query={runs}
        rowKey={({ id }) => id}
        empty={
          <Empty title="No runs">A dry run evaluates the policy against the plan of an earlier run.</Empty>
        }
        columns={[
          { header: "Workspace", cell: (run) => run.workspace_name },
          { header: "Change", secondary: true, cell: (run) => runTitle(run) },
          { header: "Status", secondary: true, cell: (run) => <RunStatus run={run} /> },
          { header: "Started", cell: (run) => <Time at={run.created_at} /> },
          {
            header: "",
            cell: (run) =>
              run.plan_summary ? (
                <Button small onPress={() => onChoose(run)}>
                  Use plan
                </Button>
              ) : (
                <span className="muted nowrap">No plan</span>
              ),
          },
        ]}
      />
    </Dialog>
  );
}
