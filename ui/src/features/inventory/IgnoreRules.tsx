import type { ReactNode } from "react";
import { useApi, usePages } from "@/api/queries";
import { useUnit } from "@/app/user";
import { Empty } from "@/components/Await";
import { LinkButton } from "@/components/Button";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { Section } from "@/components/Page";
import { PagedTable } from "@/components/Table";
import { None, Time } from "@/components/Time";
import { UserName } from "@/features/users/UserName";
import { IgnoreRuleDialog, MATCHES } from "./IgnoreRuleDialog";

export function IgnoreRules(): ReactNode {
  const api = useApi();
  const unit = useUnit();
  const canEdit = unit.can("administer_cloud_accounts");
  const query = usePages("/api/v1/inventory/ignore-rules", {});
  return (
    <Section
      title="Ignore rules"
      description="Ignored assets do not lower the codification. Rules never apply to assets in a state."
      actions={
        <>
          {Boolean(query.data?.length) && (
            <LinkButton href={unit.path("inventory", { tab: "assets", iac_status: "ignored" })}>
              View ignored assets
            </LinkButton>
          )}
          {canEdit && (
            <DialogButton label="New rule" variant="primary" icon="plus">
              {(close) => <IgnoreRuleDialog onClose={close} />}
            </DialogButton>
          )}
        </>
      }
    >
      <PagedTable
        label="Ignore rules"
        query={query}
        rowKey={(rule) => rule.id}
        managed={{ section: "inventory_ignore_rules" }}
        empty={
          <Empty title="No ignore rules" command="plumb inventory ignore add --tag team=sandbox">
            An admin can ignore assets that need no code, such as snapshots or a sandbox’s resources.
          </Empty>
        }
        columns={[
          { header: "Pattern", cell: (rule) => <code className="prose">{rule.pattern}</code> },
          { header: "Match by", cell: (rule) => MATCHES[rule.match_type].label },
          {
            header: "Note",
            secondary: true,
            cell: (rule) => <span className="prose">{rule.note ?? <None />}</span>,
          },
          {
            header: "Created by",
            secondary: true,
            cell: (rule) => (rule.created_by ? <UserName id={rule.created_by} /> : <None />),
          },
          { header: "Created", secondary: true, cell: (rule) => <Time at={rule.created_at} /> },
          canEdit && {
            header: "",
            cell: ({ id, pattern }) => (
              <DialogButton label="Delete" variant="quiet" aria-label={`Delete ${pattern}`}>
                {(close) => (
                  <FormDialog
                    title="Delete ignore rule"
                    submit="Delete rule"
                    danger
                    onClose={close}
                    onSubmit={() => api.delete("/api/v1/inventory/ignore-rules/{id}", { path: { id } })}
                  >
                    <p>
                      Assets that match <code className="prose">{pattern}</code> are classified again within
                      seconds. Nothing changes in the cloud.
                    </p>
                  </FormDialog>
                )}
              </DialogButton>
            ),
          },
        ]}
      />
    </Section>
  );
}
