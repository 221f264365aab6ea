import type { ReactNode } from "react";
import { POLL_ACTIVE_MS, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { Await } from "@/components/Await";
import { Status, type Tone } from "@/components/Status";
import { count, number } from "@/text/format";
import { FleetInstanceLink } from "./names";
import styles from "./services.module.css";

/** By the first word of a line, such as `update Deployment {namespace}/{release}: spec.replicas`. */
const ACTIONS: Record<string, [symbol: string, tone: Tone]> = {
  create: ["+", "good"],
  update: ["~", "warning"],
  delete: ["−", "danger"],
  replace: ["±", "danger"],
};

function usePreview(id: string) {
  return useRead(
    "/api/v1/catalog/previews/{id}",
    { path: { id } },
    { poll: (preview) => Boolean(preview?.pending) && POLL_ACTIVE_MS },
  );
}

export function ScanResults({ id }: { id: string }): ReactNode {
  return (
    <Await query={usePreview(id)}>
      {({ pending, groups, findings, unaccepted = {} }) => {
        const failed = groups.filter(({ error, service_type }) => error && !unaccepted[service_type]);
        const passes = failed.length === 0 && Object.keys(unaccepted).length === 0;
        return (
          <>
            <p role="status">
              {pending > 0 ? (
                <Status tone="info" icon="running">
                  {count(pending, "size")} left to scan
                </Status>
              ) : (
                <Status tone={passes ? "good" : "danger"}>
                  {passes ? "Every size passes the gates" : "An order would fail"}
                </Status>
              )}
            </p>
            {failed.map(({ service_type, error, examples }) => (
              <pre key={examples[0]} className="prose">{`${service_type} · ${error ?? ""}`}</pre>
            ))}
            {findings && (
              <pre className="prose">
                {findings.map(({ service_type, message }) => `${service_type} · ${message}`).join("\n")}
              </pre>
            )}
            {Object.entries(unaccepted).map(([service, resources]) => (
              <div key={service} className={styles.group}>
                <h3>To accept these findings, add to {service}</h3>
                <pre className="prose">{acceptance(resources)}</pre>
              </div>
            ))}
          </>
        );
      }}
    </Await>
  );
}

function acceptance(resources: Record<string, string[]>): string {
  const lines = Object.entries(resources).map((entry) =>
    entry.map((part) => JSON.stringify(part)).join(": "),
  );
  return ["accepted_findings:", ...lines].join("\n  ");
}

export function PreviewResults({ id }: { id: string }): ReactNode {
  const query = usePreview(id);
  return (
    <Await query={query}>
      {(preview) => (
        <>
          <p role="status">
            <Outcome preview={preview} />
          </p>
          {preview.groups.map((group) => (
            <Group key={group.examples[0]} group={group} />
          ))}
          {preview.findings && <Findings findings={preview.findings} />}
        </>
      )}
    </Await>
  );
}

function Outcome({ preview: { pending, groups } }: { preview: Schema<"Preview"> }): ReactNode {
  const total = (groups: Schema<"PreviewGroup">[]) =>
    groups.reduce((sum, { instances }) => sum + instances, 0);
  const failed = total(groups.filter(({ error }) => error));
  if (pending > 0) {
    return (
      <Status tone="info" icon="running">
        {count(pending, "instance")} left to preview
      </Status>
    );
  }
  if (failed > 0) return <Status tone="danger">Preview failed for {count(failed, "instance")}</Status>;
  if (groups.length === 0) return <Status>No instance would be upgraded</Status>;
  return (
    <Status tone="good">
      Previewed {count(total(groups), "instance")} in {count(groups.length, "group")}
    </Status>
  );
}

function Group({ group }: { group: Schema<"PreviewGroup"> }): ReactNode {
  const { service_type, instances, examples, error, shape } = group;
  return (
    <div className={styles.group}>
      <h3>
        {service_type} · {count(instances, "instance")}
      </h3>
      <div className="row">
        {examples.map((id) => (
          <FleetInstanceLink key={id} id={id} />
        ))}
        {instances > examples.length && (
          <span className="muted">and {number(instances - examples.length)} more</span>
        )}
      </div>
      {error ? (
        <pre className="prose">
          <Status tone="danger">Failed:</Status> {error}
        </pre>
      ) : (
        <Changes lines={shape ?? []} />
      )}
    </div>
  );
}

function Findings({ findings }: { findings: Schema<"PreviewFinding">[] }): ReactNode {
  const lines = findings.map(
    ({ service_type, instances, message }) =>
      `${service_type} · ${count(instances, "instance")} · ${message}`,
  );
  return (
    <div className={styles.group}>
      <h3>Gate findings</h3>
      <pre className="prose">{lines.join("\n")}</pre>
    </div>
  );
}

export function Changes({ lines }: { lines: string[] }): ReactNode {
  return (
    <pre className="prose">
      {lines.length > 0 ? lines.map((line, index) => <Change key={index} line={line} />) : "No changes"}
    </pre>
  );
}

function Change({ line }: { line: string }): ReactNode {
  const text = line.replace(/^(create and delete|delete and create) /, "replace ");
  const action = text.split(" ", 1)[0] ?? "";
  const [symbol, tone] = ACTIONS[action] ?? [" ", "neutral"];
  return (
    <>
      <span className="toned" data-tone={tone}>
        {symbol} {action}
      </span>
      {text.slice(action.length)}
      {"\n"}
    </>
  );
}
