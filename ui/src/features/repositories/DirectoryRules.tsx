import type { ReactNode } from "react";
import { useAll, useApi, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { SelectFilter } from "@/components/Filters";
import { Section } from "@/components/Page";
import { Status, Tag } from "@/components/Status";
import { LongTable } from "@/components/Table";
import { TOOLS } from "@/features/workspaces/WorkspaceFields";
import { DirectoryRuleDialog } from "./DirectoryRuleDialog";

type Rule = Schema<"DirectoryRule">;

const PURPOSE = "A rule creates workspaces for a repository’s new root modules, or ignores directories.";

export function DirectoryRules(): ReactNode {
  const [search] = useSearch();
  return (
    <Await query={useAll("/api/v1/repositories", { query: { limit: 200 } })}>
      {(all) => {
        if (all.length === 0) return <Empty title="No repositories">{PURPOSE}</Empty>;
        const chosen = all.length === 1 ? all[0] : all.find(({ id }) => id === search.repository);
        return (
          <>
            {all.length > 1 && (
              <div className="row">
                <SelectFilter
                  name="repository"
                  label="Repository"
                  any="Choose a repository"
                  options={all.map(({ id, key }) => [id, key] as const)}
                />
              </div>
            )}
            {chosen ? (
              <Rules id={chosen.id} name={chosen.key} />
            ) : (
              <Empty title="No repository chosen">{PURPOSE}</Empty>
            )}
          </>
        );
      }}
    </Await>
  );
}

function Rules({ id, name }: { id: string; name: string }): ReactNode {
  const api = useApi();
  const canEdit = useUnit().can("administer_workspaces");
  const query = useRead("/api/v1/repositories/{id}/rules", { path: { id } });
  const remove = (pattern: string) =>
    api.patch("/api/v1/repositories/{id}/rules", { path: { id }, body: { remove: [pattern] } });
  return (
    <Section
      title={name}
      description={`${PURPOSE} The first rule that matches a directory applies.`}
      actions={
        canEdit && (
          <DialogButton variant="primary" icon="plus" label="Set rule">
            {(close) => <DirectoryRuleDialog repository={id} onClose={close} />}
          </DialogButton>
        )
      }
    >
      <Await query={query}>
        {({ rules }) => (
          <LongTable
            label="Directory rules"
            rows={rules}
            rowKey={(rule) => rule.id}
            managed={{ section: "repositories.directory_rules" }}
            empty={
              <Empty title="No directory rules">A rule sets how new directories become workspaces.</Empty>
            }
            columns={[
              { header: "Pattern", cell: (rule) => <code>{rule.pattern}</code> },
              { header: "New workspaces", cell: (rule) => <Effect rule={rule} /> },
              canEdit && {
                header: "",
                cell: ({ pattern }) => (
                  <DialogButton small label="Delete" aria-label={`Delete ${pattern}`}>
                    {(close) => (
                      <FormDialog
                        title={`Delete the rule ${pattern}?`}
                        submit="Delete rule"
                        danger
                        onClose={close}
                        onSubmit={() => remove(pattern)}
                      >
                        <p>Open pull requests are examined again. Workspaces of merged ones remain.</p>
                      </FormDialog>
                    )}
                  </DialogButton>
                ),
              },
            ]}
          />
        )}
      </Await>
    </Section>
  );
}

function Effect({ rule }: { rule: Rule }): ReactNode {
  const { workspace } = rule;
  if (!workspace) return <Status icon="dash">Ignored</Status>;
  const facts = [
    `Branch ${workspace.branch}`,
    `Environment ${workspace.environment}`,
    workspace.aws_account_id,
    workspace.azure_subscription_id,
    workspace.gcp_project_id,
    workspace.region,
    workspace.tool && TOOLS[workspace.tool],
    workspace.keep_backend ? "Keeps its backend" : null,
    ...rule.variable_set_names.map((name) => `Variable set ${name}`),
    ...Object.entries(workspace.tags ?? {}).map(([key, value]) => `${key}=${value}`),
  ];
  return (
    <span className="row">
      {rule.broken_field && <Status tone="danger">Its account or variable set was deleted</Status>}
      {facts.filter(Boolean).map((fact) => (
        <Tag key={fact}>{fact}</Tag>
      ))}
    </span>
  );
}
