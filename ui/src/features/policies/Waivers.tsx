import type { ReactNode } from "react";
import { useApi, usePages } from "@/api/queries";
import { useUnit } from "@/app/user";
import { Empty } from "@/components/Await";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { Section } from "@/components/Page";
import { PagedTable } from "@/components/Table";
import { Time } from "@/components/Time";
import { UserName } from "@/features/users/UserName";
import { WorkspaceLink } from "@/features/workspaces/WorkspaceLink";
import { WaiverDialog } from "./WaiverDialog";

export function Waivers(): ReactNode {
  const api = useApi();
  const canEdit = useUnit().can("administer_gates");
  return (
    <Section
      title="Active waivers"
      description="A waiver stops matching policy or scan findings from blocking runs, until it expires."
      actions={
        canEdit && (
          <DialogButton variant="primary" icon="plus" label="New waiver">
            {(close) => <WaiverDialog onClose={close} />}
          </DialogButton>
        )
      }
    >
      <PagedTable
        label="Waivers"
        query={usePages("/api/v1/gate-waivers", {})}
        rowKey={({ id }) => id}
        empty={
          <Empty
            title="No active waivers"
            command={canEdit ? "plumb waiver create scan RULE --resource ADDRESS --reason TEXT" : undefined}
          />
        }
        columns={[
          {
            header: "Findings and reason",
            cell: ({ rule, resource, workspace_id, reason }) => (
              <>
                <div className="prose">
                  <code>{rule}</code> on {resource ? <code>{resource}</code> : "every resource"} in{" "}
                  {workspace_id ? <WorkspaceLink id={workspace_id} /> : "every workspace"}
                </div>
                <p className="muted small prose">{reason}</p>
              </>
            ),
          },
          {
            header: "Gate",
            secondary: true,
            cell: ({ gate }) => (gate === "scan" ? "Security scan" : "Policies"),
          },
          {
            header: "Created by",
            secondary: true,
            cell: ({ created_by }) => <UserName id={created_by} />,
          },
          { header: "Expires", cell: ({ expires_at }) => <Time at={expires_at} /> },
          canEdit && {
            header: "",
            cell: ({ id, rule }) => (
              <DialogButton small label="Revoke" aria-label={`Revoke the waiver of ${rule}`}>
                {(close) => (
                  <FormDialog
                    title="Revoke this waiver?"
                    submit="Revoke waiver"
                    danger
                    onClose={close}
                    onSubmit={() => api.delete("/api/v1/gate-waivers/{id}", { path: { id } })}
                  >
                    <p>
                      Findings of <code>{rule}</code> count again, starting with the next plan.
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
