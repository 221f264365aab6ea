import type { ReactNode } from "react";
import { useApi, usePages } from "@/api/queries";
import type { Schema } from "@/api/types";
import { Empty } from "@/components/Await";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { Message } from "@/components/Message";
import { Page } from "@/components/Page";
import { Status } from "@/components/Status";
import { PagedTable } from "@/components/Table";
import { describeSelector } from "../selectors";
import { SelectorSummary } from "../SelectorSummary";
import { GrantDialog, granteeOf } from "./GrantDialog";
import { RIGHTS } from "./rights";

export function GrantsPage(): ReactNode {
  return (
    <Page
      title="Grants"
      description="A grant gives a team or a user more than their role on selected workspaces. Operators and admins already have every right everywhere."
      actions={
        <DialogButton variant="primary" icon="plus" label="New grant">
          {(close) => <GrantDialog onClose={close} />}
        </DialogButton>
      }
    >
      <PagedTable
        label="Grants"
        stacked
        query={usePages("/api/v1/grants", {})}
        rowKey={({ id }) => id}
        managed={{ section: "grants" }}
        empty={<Empty title="No grants">Every member has exactly their role, on all workspaces.</Empty>}
        columns={[
          { header: "Grantee", cell: granteeOf },
          { header: "Rights", cell: ({ rights }) => rights.map((right) => RIGHTS[right].label).join(", ") },
          { header: "Workspaces", cell: (grant) => <Coverage grant={grant} /> },
          { header: "", cell: (grant) => <Actions grant={grant} /> },
        ]}
      />
    </Page>
  );
}

function Coverage({ grant }: { grant: Schema<"Grant"> }): ReactNode {
  return (
    <>
      <SelectorSummary selector={grant.selector} count={grant.workspace_count || undefined} />
      {grant.warnings.map((warning) => (
        <p key={warning} className="prose small">
          <Status tone="warning">Warning</Status> <Message text={warning} />
        </p>
      ))}
    </>
  );
}

function Actions({ grant }: { grant: Schema<"Grant"> }): ReactNode {
  const api = useApi();
  const name = `the grant of ${granteeOf(grant)} on ${describeSelector(grant.selector)}`;
  return (
    <div className="row">
      <DialogButton small label="Edit" aria-label={`Edit ${name}`}>
        {(close) => <GrantDialog grant={grant} onClose={close} />}
      </DialogButton>
      <DialogButton small label="Delete" aria-label={`Delete ${name}`}>
        {(close) => (
          <FormDialog
            title="Delete this grant?"
            submit="Delete grant"
            danger
            onClose={close}
            onSubmit={() => api.delete("/api/v1/grants/{id}", { path: { id: grant.id } })}
          >
            <p>The rights from {name} end at once, also for API keys and for pending approvals.</p>
          </FormDialog>
        )}
      </DialogButton>
    </div>
  );
}
