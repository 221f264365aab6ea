import { type ReactNode, useState } from "react";
import { taskResult } from "@/api/actions";
import { useLoad } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { Await } from "@/components/Await";
import { AddWorkspacesPage } from "../AddWorkspacesPage";
import { ChooseStep } from "./ChooseStep";
import styles from "./Import.module.css";
import { ResultStep } from "./ResultStep";
import type { Edits } from "./rows";
import { SourceStep } from "./SourceStep";
import type { Login } from "./types";

const STEPS = ["Repository", "Choose", "Result"];

/** The URL names the task of the current step, so that a reload does not start over. */
export default function ImportPage(): ReactNode {
  const [{ discovery, result, check = "" }] = useSearch();
  const [login, setLogin] = useState<Login>({});
  const [edits, setEdits] = useState<Edits>({});
  const [accountsByCheck, setAccountsByCheck] = useState<Record<string, Edits>>({});
  const [accessFailures, setAccessFailures] = useState<string[]>([]);
  function startOver(entered: Login): void {
    setLogin(entered);
    setEdits({});
  }
  const step = result ? 2 : discovery ? 1 : 0;
  return (
    <AddWorkspacesPage
      title="Import from Git"
      description="Creates a workspace for each Terraform root module and Helm chart that you choose."
    >
      <ol className={styles.steps} aria-label="Steps">
        {STEPS.map((label, index) => (
          <li key={label} aria-current={index === step ? "step" : undefined}>
            {index + 1}. {label}
          </li>
        ))}
      </ol>
      {result ? (
        <Task<Schema<"ImportOutcome">> id={result}>
          {(imported) => <ResultStep imported={imported} accessFailures={accessFailures} />}
        </Task>
      ) : discovery ? (
        <Task<Schema<"DiscoveryOutcome">> id={discovery}>
          {(found) => (
            <ChooseStep
              key={discovery}
              found={found}
              login={login}
              edits={edits}
              onEdit={setEdits}
              accounts={accountsByCheck[check]}
              onCheck={(id, accounts) => setAccountsByCheck((all) => ({ ...all, [id]: accounts }))}
              onImport={setAccessFailures}
            />
          )}
        </Task>
      ) : (
        <SourceStep onLogin={startOver} />
      )}
    </AddWorkspacesPage>
  );
}

function Task<T>({ id, children }: { id: string; children(result: T): ReactNode }): ReactNode {
  const query = useLoad(["task result", id], (api) => taskResult<T>(api, { task_id: id }), {
    immutable: true,
  });
  return <Await query={query}>{children}</Await>;
}
