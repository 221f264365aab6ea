import type { ReactNode } from "react";
import { POLL_ACTIVE_MS, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { Await } from "@/components/Await";
import { Facts, Section } from "@/components/Page";
import { Notice, Status, Tag } from "@/components/Status";
import { Table } from "@/components/Table";
import { Time } from "@/components/Time";
import { isUploaded, UNCOMMITTED } from "@/features/runs/labels";
import { revealHidden } from "@/text/diff";
import { capitalize, count, duration, words } from "@/text/format";
import { Artifacts } from "./Artifacts";
import type { Run } from "./queries";

const TOOLS: Partial<Record<string, string>> = { terraform: "Terraform", tofu: "OpenTofu", helm: "Helm" };
const CLOUDS: Record<Schema<"Cloud">, string> = {
  aws: "AWS",
  azure: "Azure",
  gcp: "GCP",
  kubernetes: "Kubernetes",
};
const LONG_VALUE = 200;

export default function InputsTab({ run }: { run: Run }): ReactNode {
  return (
    <div className="stack loose">
      <Section title="Code and options">
        <Options run={run} />
      </Section>
      <Section title="Variables">
        <Variables run={run} />
      </Section>
      {run.credentials.length > 0 && (
        <Section title="Credentials">
          <Credentials run={run} />
        </Section>
      )}
      <Artifacts run={run} />
    </div>
  );
}

function Options({ run }: { run: Run }): ReactNode {
  const { targets, replace, refresh, refresh_only, parallelism, lock_timeout_seconds } = run.options;
  const { exclude = [], invoke } = run.selection ?? {};
  const code = (lines?: (string | null | undefined)[]) =>
    lines?.[0] && <code className="prose">{lines.join("\n")}</code>;
  return (
    <Facts
      items={[
        ["Command", words(run.command)],
        isUploaded(run) ? ["Source", UNCOMMITTED] : ["Branch", code([run.branch])],
        ["Commit", code([run.commit_sha])],
        ["Commit subject", run.commit_subject],
        ["Merged into", code([run.base_sha])],
        ["Tool", run.tool && `${TOOLS[run.tool] ?? run.tool} ${run.tool_version ?? ""}`],
        ["Agent pool", run.pool],
        ["Agent", run.agent],
        ["Executor profile", run.executor_profile],
        ["Based on state", typeof run.base_serial === "number" && `Serial ${run.base_serial}`],
        ["Targets", code(targets)],
        ["Excluded", code(exclude)],
        ["Invoked action", code([invoke])],
        ["Forced replacements", code(replace)],
        ["Refresh", refresh_only ? "Refresh only" : refresh === false && "Skipped"],
        ["Parallelism", parallelism],
        ["State lock timeout", lock_timeout_seconds && duration(lock_timeout_seconds)],
        [
          "Without changes",
          run.auto_approve_if_no_changes &&
            (run.auto_approve_skip_apply
              ? "Approve automatically and skip the apply"
              : "Approve automatically"),
        ],
      ]}
    />
  );
}

function Variables({ run }: { run: Run }): ReactNode {
  const query = useRead(
    "/api/v1/runs/{id}/variables",
    { path: { id: run.id } },
    { poll: (data) => !run.completed_at && !data?.pinned && POLL_ACTIVE_MS },
  );
  return (
    <Await query={query}>
      {({ items, pinned, removed_at, copies }) => (
        <>
          {!pinned && (
            <Notice>Only the run’s own variables are listed. The others are added when a run starts.</Notice>
          )}
          {removed_at && (
            <Notice>
              The values expired <Time at={removed_at} />. Values in the state are not affected.
              {copies &&
                ` These artifacts may contain the values, and can still be downloaded: ${copies.join(", ")}.`}
            </Notice>
          )}
          <Table
            label="Variables"
            rows={items}
            rowKey={({ category, key }) => `${category}/${key}`}
            empty={<p className="muted">This run has no variables.</p>}
            columns={[
              {
                header: "Name",
                cell: ({ key, category, is_hcl }) => (
                  <>
                    <code className="prose">{key}</code> {category === "env" && <Tag>Environment</Tag>}{" "}
                    {is_hcl && <Tag>HCL</Tag>}
                  </>
                ),
              },
              {
                header: "Value",
                cell: (variable) =>
                  removed_at ? <span className="muted">Expired</span> : <VariableValue {...{ variable }} />,
              },
              {
                header: "Source",
                cell: ({ source, overrides }) => (
                  <>
                    {capitalize(originName(source))}
                    {overrides.length > 0 && (
                      <div className="muted small">Overrides {overrides.map(originName).join(", ")}</div>
                    )}
                  </>
                ),
              },
            ]}
          />
        </>
      )}
    </Await>
  );
}

function originName(origin: Schema<"Origin">): string {
  if (origin.scope === "variable_set") return `variable set ${origin.name}`;
  return origin.scope === "global" ? "business unit" : origin.scope;
}

function VariableValue({ variable }: { variable: Schema<"EffectiveVariable"> }): ReactNode {
  const { value, is_readable, is_secret, masked_tail } = variable;
  if (!is_readable) return <Status tone="danger">Cannot be decrypted</Status>;
  if (is_secret) return <Status icon="lock">Secret {masked_tail}</Status>;
  if (!value) return <span className="muted">{value === "" ? "Empty" : "Too large to show"}</span>;
  const text = <code className="prose">{revealHidden(value)}</code>;
  if (value.length <= LONG_VALUE) return text;
  return (
    <details>
      <summary>{count(value.length, "character")}</summary>
      {text}
    </details>
  );
}

function Credentials({ run }: { run: Run }): ReactNode {
  return (
    <Table
      label="Credentials"
      rows={run.credentials}
      rowKey={(_, index) => index}
      columns={[
        { header: "Phase", cell: ({ phase }) => words(phase) },
        {
          header: "Account",
          cell: ({ cloud, account }) => (
            <>
              {CLOUDS[cloud]} <code>{account}</code>
            </>
          ),
        },
        {
          header: "Result",
          cell: ({ missing, role_arn }) => (
            <>
              <Status tone={missing ? "warning" : "good"}>{missing ? "Not provided" : "Provided"}</Status>
              <div className="muted small prose">{missing ? capitalize(missing) : role_arn}</div>
            </>
          ),
        },
      ]}
    />
  );
}
