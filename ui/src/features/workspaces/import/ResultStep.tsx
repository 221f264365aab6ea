import { type ReactNode, useState } from "react";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { LinkButton } from "@/components/Button";
import { Command } from "@/components/Code";
import { Link } from "@/components/Link";
import { Section } from "@/components/Page";
import { Notice } from "@/components/Status";
import { LongTable } from "@/components/Table";
import { capitalize, count, shellWord } from "@/text/format";
import { WorkspaceLink } from "../WorkspaceLink";
import { OptIn } from "./OptIn";
import { AtlantisNotice, Directory, Environment, Notes, SkippedTable } from "./parts";
import { PlanAllButton } from "./PlanAllButton";
import { isUnadopted, Remedies, without } from "./Remedies";
import { ScanOffer } from "./ScanOffer";

const NAMES_IN_COMMAND_MAX = 10;

export function ResultStep({
  imported: { created: initial, updated, gained, skipped, failed, is_connected, atlantis },
  accessFailures,
}: {
  imported: Schema<"ImportOutcome">;
  accessFailures: string[];
}): ReactNode {
  const { path, slug } = useUnit();
  const [created, setCreated] = useState(initial);
  const toAdopt = created.filter(isUnadopted).map(({ name }) => shellWord(name));
  const names = toAdopt.length > NAMES_IN_COMMAND_MAX ? "--all" : toAdopt.join(" ");
  return (
    <>
      <Notice
        role="status"
        tone={created.length > 0 && !failed ? "good" : "warning"}
        title={`Imported ${count(created.length, "workspace")}`}
      >
        {failed > 0 && (
          <p>{count(failed, "entry", "entries")} could not be imported. The reasons are below.</p>
        )}
        {created.length > 0 && !is_connected && (
          <p>
            Open a workspace to start its first run. For runs on pushes and pull requests,{" "}
            <Link href={path("repositories")}>connect the repository</Link>.
          </p>
        )}
        {created.length > 0 && atlantis && (
          <p>
            Once Atlantis no longer serves the repository, you can turn on “Accept Atlantis comments” in the
            repository’s settings.
          </p>
        )}
      </Notice>
      {accessFailures.length > 0 && (
        <Notice role="alert" tone="danger" title="The check’s agent pool or AWS profiles could not be set">
          <p>Set them in the settings of these workspaces, so that their runs can reach the backend.</p>
          {accessFailures.map((failure) => (
            <p key={failure}>{failure}</p>
          ))}
        </Notice>
      )}
      {created.length > 0 && is_connected && <OptIn created={created} />}
      {created.length > 0 && <ScanOffer />}
      {gained && (
        <Notice title="Grants and rules that cover the new workspaces">
          {gained.map(({ id, summary, examples, workspace_count }) => (
            <p key={id}>
              {capitalize(summary)}: {examples.join(", ")}
              {workspace_count > examples.length && ` and ${workspace_count - examples.length} more`}
            </p>
          ))}
        </Notice>
      )}
      {atlantis && <AtlantisNotice file={atlantis} />}
      {toAdopt.length > 0 && (
        <Notice tone="warning" title={`State not adopted in ${count(toAdopt.length, "workspace")}`}>
          <div className="stack tight">
            <p>
              The code keeps its state outside Plumbline, so nothing is applied yet. Choose Adopt state below
              to upload a state file, keep the backend or start empty. To copy many states at once, run this
              where you have credentials for their backends.
            </p>
            <Command text={`plumb workspace adopt ${names} --business-unit ${shellWord(slug)}`} />
          </div>
        </Notice>
      )}
      <div className="row">
        <LinkButton variant="primary" href={path("workspaces", { order: "newest" })}>
          View workspaces
        </LinkButton>
        <PlanAllButton created={created} />
        <LinkButton href={path("workspaces/import")}>Import another repository</LinkButton>
      </div>
      {created.length > 0 && (
        <LongTable
          label="Imported workspaces"
          stacked
          rows={created}
          rowKey={({ id }) => id}
          columns={[
            {
              header: "Workspace",
              cell: (row) => (
                <>
                  <WorkspaceLink id={row.id} name={row.name} />
                  <Directory root={row} />
                </>
              ),
            },
            { header: "Environment", cell: (row) => <Environment root={row} /> },
            {
              header: "Notes",
              cell: (row) => (
                <div className="stack tight">
                  <Notes root={row} />
                  <Remedies
                    root={row}
                    onDone={(kind) =>
                      setCreated((all) => all.map((one) => (one.id === row.id ? without(one, kind) : one)))
                    }
                  />
                </div>
              ),
            },
          ]}
        />
      )}
      {updated && updated.length > 0 && (
        <Section title="Updated dependencies">
          <LongTable
            label="Updated dependencies"
            rows={updated}
            rowKey={({ id }) => id}
            columns={[
              { header: "Workspace", cell: (row) => <WorkspaceLink id={row.id} name={row.name} /> },
              { header: "Depends on", cell: (row) => row.depends_on.join(", ") || "No workspace" },
              { header: "Notes", cell: (row) => row.warnings.join("; ") },
            ]}
          />
        </Section>
      )}
      {skipped.length > 0 && (
        <Section title="Not imported">
          <SkippedTable label="Not imported" rows={skipped} />
        </Section>
      )}
    </>
  );
}
