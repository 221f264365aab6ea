import { type ReactNode, useState } from "react";
import { ApiError } from "@/api/errors";
import { useAll, useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { ErrorNotice } from "@/components/Await";
import { FormDialog } from "@/components/Dialog";
import { Checkbox, SelectField, TextField } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { SelectorFields } from "@/features/access/SelectorFields";
import { HeldApplies } from "@/features/runs/HeldApplies";
import { WorkspacePicker } from "@/features/workspaces/WorkspacePicker";
import { capitalize, words } from "@/text/format";
import { Choices } from "./Choices";
import { readLimits, selectorOf } from "./limits";
import { WindowFields } from "./WindowFields";
import { readWindow } from "./windows";

/** The plans that a rule matches, from the lowest risk class to the highest. */
export const RISKS: Record<Schema<"RiskClass">, string> = {
  no_op: "every plan, even without changes,",
  tag_only: "a plan with any change",
  additive: "a plan that changes more than tags",
  in_place: "a plan that updates resources or does something riskier",
  replace: "a plan that replaces or destroys resources or widens access",
  destroy: "a plan that destroys resources or data or widens access",
  iam_widening: "a plan that widens access or destroys data",
  stateful_destroy: "a plan that destroys data",
};

interface Props {
  /** The rule to edit. Without one, the dialog creates a rule. */
  rule?: Schema<"ApprovalRule">;
  onClose(): void;
}

export function ApprovalRuleDialog({ rule, onClose }: Props): ReactNode {
  const api = useApi();
  const unit = useUnit();
  const [needsConfirmation, setNeedsConfirmation] = useState(false);
  const [hasWorkspace, setHasWorkspace] = useState(Boolean(rule?.workspace_id));
  const selector = rule && selectorOf(rule);
  // A rule with both kinds of limit shows both, so that saving cannot drop one.
  const hasSelector = !hasWorkspace || Boolean(rule?.workspace_id && selector);
  const users = useAll("/api/v1/users", { query: { business_unit_id: unit.id } });
  const grants = useAll("/api/v1/grants", {});
  const isGranted = (id: string) =>
    grants.data?.some(({ user_id, rights }) => user_id === id && rights.includes("approve"));
  const candidates = users.data?.filter(
    ({ id, disabled_at, is_superadmin, memberships }) =>
      !disabled_at &&
      (is_superadmin ||
        isGranted(id) ||
        memberships.some(({ slug, role }) => slug === unit.slug && role !== "viewer")),
  );
  const teams = useAll("/api/v1/teams", {});
  // The rule's own teams and users are always offered, so that saving cannot drop one that did not load.
  const teamNames = [...new Set([...(rule?.teams ?? []), ...(teams.data?.map(({ name }) => name) ?? [])])];
  const userIds = [...new Set([...(rule?.users ?? []), ...(candidates?.map(({ id }) => id) ?? [])])];
  function nameOf(id: string): string {
    const user = users.data?.find((listed) => listed.id === id);
    return user?.display_name ?? user?.email ?? id;
  }

  async function save(values: FormValues): Promise<unknown> {
    const body = {
      name: values.text("name"),
      risk_min: values.text<Schema<"RiskClass">>("risk_min"),
      ...(hasSelector ? readLimits(values) : { environment: null, selector: null }),
      workspace_id: values.optional("workspace_id") ?? null,
      approvers_min: values.number("approvers_min"),
      not_author: values.flag("not_author"),
      users: values.all("approvers"),
      teams: values.all("teams"),
      ...readWindow(values),
      confirm_windows: values.flag("confirm_windows") || undefined,
      early_votes: values.flag("early_votes"),
    };
    try {
      return await (rule
        ? api.patch("/api/v1/approval-rules/{id}", { path: { id: rule.id }, body, version: values.version })
        : api.post("/api/v1/approval-rules", { body }));
    } catch (error) {
      if (!(error instanceof ApiError) || error.field !== "confirm_windows") throw error;
      setNeedsConfirmation(true);
      // The field is not shown yet, so the form shows the error without the field's name.
      const detail = capitalize(error.message.replace(/^confirm_windows: /, ""));
      throw new ApiError(error.status, { ...error.problem, detail }, error.requestId);
    }
  }

  return (
    <FormDialog
      title={rule ? `Edit ${rule.name}` : "New approval rule"}
      submit={rule ? "Save rule" : "Create rule"}
      version={rule?.version}
      onClose={onClose}
      onSubmit={save}
    >
      <p className="muted">
        The rule also applies to plans that already await approval.
        {rule && " A plan that meets its rules after the edit must be approved again."}
        {rule?.window &&
          " An apply that the time window holds follows the new window, and can begin at once."}
      </p>
      {rule?.window && (
        <HeldApplies filter={{ approval_rule_id: rule.id }}>
          These approved applies follow the edit:
        </HeldApplies>
      )}
      <TextField name="name" label="Name" defaultValue={rule?.name} required />
      <SelectField
        name="risk_min"
        label="Applies to"
        defaultValue={rule?.risk_min ?? "tag_only"}
        options={Object.entries(RISKS).map(([risk, text]) => [risk, words(text.replace(/,$/, ""))])}
      />
      <Checkbox
        name="has_workspace"
        label="Only one workspace, even if it is renamed"
        checked={hasWorkspace}
        onChange={(event) => setHasWorkspace(event.target.checked)}
      />
      {hasWorkspace && (
        <WorkspacePicker name="workspace_id" label="Workspace" defaultValue={rule?.workspace_id} required />
      )}
      {hasSelector && <SelectorFields selector={selector ?? { names: ["*"] }} restricts />}
      <TextField
        name="approvers_min"
        label="Approvals needed"
        type="number"
        min={1}
        max={10}
        defaultValue={rule?.approvers_min ?? 1}
        required
      />
      <Checkbox name="not_author" label="The run's author cannot approve" defaultChecked={rule?.not_author} />
      {teamNames.length > 0 && (
        <Choices
          name="teams"
          label="Teams that can approve"
          options={teamNames.map((name) => [name, name])}
          initial={rule?.teams}
        />
      )}
      <Choices
        name="approvers"
        label="Users who can approve"
        hint="Without teams and users, the rule accepts every user with permission to approve."
        options={userIds.map((id) => [id, nameOf(id)])}
        initial={rule?.users}
      />
      <ErrorNotice error={users.error ?? teams.error ?? grants.error} />
      <WindowFields label="Approve and apply only at certain times" rule={rule}>
        <Checkbox
          name="early_votes"
          label="Accept early approvals"
          hint="Users can approve at any time, and the apply waits for the window."
          defaultChecked={rule?.early_votes}
        />
        {needsConfirmation && (
          <Checkbox name="confirm_windows" label="Save the rule although the time windows never overlap" />
        )}
      </WindowFields>
    </FormDialog>
  );
}
