import type { ReactNode } from "react";
import { useApi, usePages } from "@/api/queries";
import type { Api } from "@/api/transport";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Empty } from "@/components/Await";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { SelectFilter } from "@/components/Filters";
import { ManagedTag } from "@/components/Managed";
import { NameCell } from "@/components/NameCell";
import { Section } from "@/components/Page";
import { Status } from "@/components/Status";
import { PagedTable } from "@/components/Table";
import { None, Time } from "@/components/Time";
import { IgnoreRuleDialog } from "@/features/inventory/IgnoreRuleDialog";
import { WaiverDialog } from "@/features/policies/WaiverDialog";
import { BaselineDialog } from "@/features/workspace-details/Baseline";
import { WorkspaceLink } from "@/features/workspaces/WorkspaceLink";
import { revealHidden } from "@/text/diff";

type Exception = Schema<"Exception">;

interface Kind {
  label: string;
  /** What follows from the removal. */
  effect: string;
  remove(api: Api, id: string, workspaceId: string): Promise<unknown>;
}

const KINDS: Record<Exception["kind"], Kind> = {
  waiver: {
    label: "Waiver",
    effect: "These findings count again, starting with the next plan.",
    remove: (api, id) => api.delete("/api/v1/gate-waivers/{id}", { path: { id } }),
  },
  baseline: {
    label: "Scan baseline",
    effect: "This clears the workspace's baseline. Its findings block again, starting with the next plan.",
    remove: (api, _, id) => api.delete("/api/v1/workspaces/{id}/baseline", { path: { id } }),
  },
  accepted_notice: {
    label: "Accepted warning",
    effect:
      "Plans with this warning will wait for a user again. Runs that a rule approved despite it will end.",
    remove: (api, id) => api.delete("/api/v1/accepted-notices/{id}", { path: { id } }),
  },
  accepted_addition: {
    label: "Accepted addition",
    effect: "Matching additions count as drift again.",
    remove: (api, acceptance_id, id) =>
      api.delete("/api/v1/drift/{id}/acceptances/{acceptance_id}", { path: { id, acceptance_id } }),
  },
  ignore_rule: {
    label: "Ignore rule",
    effect: "Matching assets are classified again within seconds. Nothing changes in the cloud.",
    remove: (api, id) => api.delete("/api/v1/inventory/ignore-rules/{id}", { path: { id } }),
  },
};

export function UnitExceptions(): ReactNode {
  const { can } = useUnit();
  const [{ kind }] = useSearch();
  return (
    <Exceptions
      kind={kind as Exception["kind"] | undefined}
      actions={
        <>
          <SelectFilter
            name="kind"
            label="Kind"
            options={Object.entries(KINDS).map(([kind, { label }]) => [kind, label])}
          />
          {can("administer_gates") && (
            <DialogButton icon="plus" label="New waiver">
              {(close) => <WaiverDialog onClose={close} />}
            </DialogButton>
          )}
          {can("administer_cloud_accounts") && (
            <DialogButton icon="plus" label="New ignore rule">
              {(close) => <IgnoreRuleDialog onClose={close} />}
            </DialogButton>
          )}
        </>
      }
    />
  );
}

interface Props {
  workspaceId?: string;
  kind?: Exception["kind"];
  actions: ReactNode;
}

export function Exceptions({ workspaceId, kind, actions }: Props): ReactNode {
  return (
    <Section
      title="Exceptions"
      description="Findings, warnings and resources that the rules let pass."
      actions={actions}
    >
      <PagedTable
        label="Exceptions"
        stacked
        query={usePages("/api/v1/exceptions", { query: { workspace_id: workspaceId, kind } })}
        rowKey={({ id }) => id}
        empty={
          <Empty title="No exceptions">
            An admin can add one where a finding, a warning or an asset is shown.
          </Empty>
        }
        columns={[
          {
            header: "What",
            cell: ({ id, kind, subject }) => (
              <NameCell note={KINDS[kind].label}>
                {revealHidden(subject)}{" "}
                {kind === "ignore_rule" && (
                  <ManagedTag id={id} scope={{ section: "inventory_ignore_rules" }} />
                )}
              </NameCell>
            ),
          },
          {
            header: "Where",
            cell: ({ workspace_id: id, workspace_name: name }) =>
              id ? <WorkspaceLink id={id} name={name} /> : "Everywhere",
          },
          {
            header: "Why",
            cell: ({ reason }) => (reason ? <span className="prose">{reason}</span> : <None />),
          },
          {
            header: "Who",
            cell: (row) => (
              <NameCell note={<Time at={row.created_at} />}>{row.created_by_name ?? <None />}</NameCell>
            ),
          },
          {
            header: "Until",
            cell: ({ expires_at: at, ends_soon }) => (
              <>
                <span className="nowrap">
                  {at ? (
                    <>
                      Ends <Time at={at} />
                    </>
                  ) : (
                    "No end"
                  )}
                </span>{" "}
                {ends_soon && <Status tone="warning">Ends soon</Status>}
              </>
            ),
          },
          { header: "", cell: (row) => <Buttons exception={row} /> },
        ]}
      />
    </Section>
  );
}

function Buttons({ exception: { id, kind, subject, workspace_id } }: { exception: Exception }): ReactNode {
  const [api, { can }] = [useApi(), useUnit()];
  const { label, effect, remove } = KINDS[kind];
  const workspaceId = workspace_id ?? "";
  return (
    <div className="row">
      {kind === "baseline" && (
        <DialogButton small label="Show findings">
          {(close) => <BaselineDialog id={workspaceId} onClose={close} />}
        </DialogButton>
      )}
      {can(kind === "ignore_rule" ? "administer_cloud_accounts" : "administer_gates") && (
        <DialogButton small label="Remove" aria-label={`Remove ${subject}`}>
          {(close) => (
            <FormDialog
              title={`Remove this ${label.toLowerCase()}?`}
              submit="Remove exception"
              danger
              onClose={close}
              onSubmit={() => remove(api, id, workspaceId)}
            >
              <code className="prose">{revealHidden(subject)}</code>
              <p>{effect}</p>
            </FormDialog>
          )}
        </DialogButton>
      )}
    </div>
  );
}
