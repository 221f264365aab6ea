import type { UseQueryResult } from "@tanstack/react-query";
import type { ReactNode } from "react";
import { POLL_ACTIVE_MS, useApi, useLoad, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Await } from "@/components/Await";
import { Button } from "@/components/Button";
import { Dialog, DialogButton, FormDialog } from "@/components/Dialog";
import { LineDiff } from "@/components/LineDiff";
import { Facts, Section } from "@/components/Page";
import { Table } from "@/components/Table";
import { Time } from "@/components/Time";
import { UserName } from "@/features/users/UserName";
import { CheckStatus, SEVERITIES } from "./PolicyStatus";

type Version = Schema<"PolicyVersion">;
type Source = Schema<"PolicyVersionSource">;

export function useVersions(id: string): UseQueryResult<Version[]> {
  return useRead(
    "/api/v1/policies/{id}/versions",
    { path: { id } },
    { poll: (versions) => versions?.[0]?.check.status === "waiting" && POLL_ACTIVE_MS },
  );
}

interface Props {
  id: string;
  query: UseQueryResult<Version[]>;
  isDeleted: boolean;
  onRestore(): void;
}

export function Versions({ id, query, isDeleted, onRestore }: Props): ReactNode {
  const unit = useUnit();
  const api = useApi();
  const [search, setSearch] = useSearch();
  const shown = Number(search.version);
  const latest = query.data?.[0]?.version ?? 0;

  async function restore(version: number): Promise<void> {
    await api.post("/api/v1/policies/{id}/versions/{version}/restore", { path: { id, version } });
    onRestore();
  }

  const actions = ({ version }: Version) => (
    <div className="row">
      {unit.can("administer_gates") && (isDeleted || version !== latest) && (
        <DialogButton small label="Restore" aria-label={`Restore version ${version}`}>
          {(close) => (
            <FormDialog
              title={`Restore version ${version}?`}
              submit="Restore"
              wide
              onClose={close}
              onSubmit={() => restore(version)}
            >
              <p>
                Its code, tests, severity and description are saved as version {latest + 1}.
                {!isDeleted && " Unsaved edits in the editor are discarded."}
              </p>
              <Changes id={id} from={isDeleted ? 0 : latest} to={version} isRestore />
            </FormDialog>
          )}
        </DialogButton>
      )}
      <Button
        small
        aria-label={`Changes in version ${version}`}
        onPress={() => setSearch({ version: String(version) })}
      >
        Changes
      </Button>
    </div>
  );

  return (
    <Section title="Versions">
      <Await query={query}>
        {(versions) => (
          <>
            <Table
              label="Versions"
              rows={versions}
              rowKey={({ version }) => version}
              columns={[
                {
                  header: "Version",
                  cell: ({ version, restored_from, enabled }) => (
                    <>
                      {version}
                      <span className="muted">
                        {restored_from && ` · restored from ${restored_from}`}
                        {!enabled && " · disabled"}
                      </span>
                    </>
                  ),
                },
                { header: "Validation", cell: ({ check }) => <CheckStatus check={check} /> },
                { header: "Severity", secondary: true, cell: ({ severity }) => SEVERITIES[severity] },
                {
                  header: "Saved by",
                  secondary: true,
                  cell: ({ changed_by }) => <UserName id={changed_by} />,
                },
                { header: "Saved", secondary: true, cell: ({ changed_at }) => <Time at={changed_at} /> },
                { header: "", cell: actions },
              ]}
            />
            {latest > versions.length && (
              <p className="muted">Showing the latest {versions.length} versions.</p>
            )}
          </>
        )}
      </Await>
      {shown > 0 && (
        <Dialog title={`Changes in version ${shown}`} wide onClose={() => setSearch({ version: "" })}>
          <Changes id={id} from={shown - 1} to={shown} />
        </Dialog>
      )}
    </Section>
  );
}

/** The difference between two versions. Version 0 is empty. A restore does not enable or disable the policy. */
function Changes({
  id,
  from,
  to,
  isRestore,
}: {
  id: string;
  from: number;
  to: number;
  isRestore?: boolean;
}): ReactNode {
  const query = useLoad(["policy-changes", id, from, to], (api, signal) => {
    const load = (version: number) =>
      api.get("/api/v1/policies/{id}/versions/{version}", { path: { id, version }, signal });
    return Promise.all([from > 0 ? load(from) : undefined, load(to)]);
  });
  return (
    <Await query={query}>
      {([before, after]) => {
        const change = (read: (version: Source) => string) =>
          before ? read(before) !== read(after) && `${read(before)} → ${read(after)}` : read(after);
        const facts: [string, ReactNode][] = [
          ["Severity", change(({ severity }) => SEVERITIES[severity])],
          ["Description", change(({ description }) => description ?? "None")],
          ["Status", !isRestore && change(({ enabled }) => (enabled ? "Enabled" : "Disabled"))],
          ["Validation error", after.check.status === "refused" && after.check.reason],
        ];
        const texts = [
          { title: "Policy", before: before?.rego ?? "", after: after.rego },
          { title: "Unit tests", before: before?.tests_rego ?? "", after: after.tests_rego ?? "" },
        ].filter((text) => text.before !== text.after);
        return (
          <>
            {facts.some(([, value]) => value) && <Facts items={facts} />}
            {texts.length === 0 && <p className="muted">The code and the unit tests are the same.</p>}
            {texts.map(({ title, ...text }) => (
              <div key={title} className="stack tight">
                <h3>{title}</h3>
                <LineDiff {...text} />
              </div>
            ))}
          </>
        );
      }}
    </Await>
  );
}
