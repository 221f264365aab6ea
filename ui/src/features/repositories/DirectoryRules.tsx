import type { ReactNode } from "react";
import { useApi, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { SelectFilter } from "@/components/Filters";
import { Section } from "@/components/Page";
import { Status, Tag } from "@/components/Status";
import { LongTable } from "@/components/Table";
import { DirectoryRuleDialog } from "./DirectoryRuleDialog";
import { useRepositoryNames } from "./repositories";

type Rule = Schema<"DirectoryRule">;

export function DirectoryRules(): ReactNode {
  const [search] = useSearch();
  const names = [...useRepositoryNames()];
  const chosen = names.length === 1 ? names[0] : names.find(([id]) => id === search.repository);
  return (
    <>
      <div className="row spread">
        <SelectFilter name="repository" label="Repository" options={names} />
        <p className="muted">A rule creates workspaces for new root modules, or ignores directories.</p>
      </div>
      {chosen ? <Rules id={chosen[0]} name={chosen[1]} /> : <Empty title="Choose a repository" />}
    </>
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
      description="The first rule that matches a directory applies."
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
            empty={<Empty title="No directory rules" command="plumb repo rule set prod --environment prod" />}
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
