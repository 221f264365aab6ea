import { useBlocker } from "@tanstack/react-router";
import { type FormEvent, type ReactNode, useRef, useState } from "react";
import { ApiError, invalidField } from "@/api/errors";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useGoTo } from "@/app/location";
import { useUnit } from "@/app/user";
import { CodeField } from "@/components/CodeEditor";
import { FormDialog } from "@/components/Dialog";
import { Checkbox, SelectField, TextField } from "@/components/Fields";
import { Form } from "@/components/Form";
import type { FormValues } from "@/components/formValues";
import { CheckPanel } from "./CheckPanel";
import { type Draft, evaluate, locate } from "./checks";
import styles from "./Policies.module.css";
import { errorsOf, type Outcome } from "./Results";

const EXAMPLE = `package main

import rego.v1

deny contains finding if {
  some change in input.resource_changes
  change.type == "aws_db_instance"
  change.change.after.backup_retention_period < 7
  finding := {"msg": "Keep backups for a week", "resource": change.address}
}
`;

/** Edits a policy or creates one. It is read-only for users who may not save. */
export function PolicyEditor({ policy }: { policy?: Schema<"PolicyWithSource"> }): ReactNode {
  const unit = useUnit();
  const api = useApi();
  const goTo = useGoTo();
  const canEdit = unit.can("administer_gates");
  const container = useRef<HTMLDivElement>(null);
  const isUnsaved = useRef(false);
  const [outcome, setOutcome] = useState<Outcome>();
  const [isStale, setStale] = useState(false);
  const blocker = useBlocker({
    shouldBlockFn: ({ current, next }) => isUnsaved.current && current.pathname !== next.pathname,
    enableBeforeUnload: () => isUnsaved.current,
    withResolver: true,
  });

  async function check(perform: (draft: Draft) => Promise<Outcome>): Promise<Outcome> {
    const read = (name: string) =>
      container.current?.querySelector<HTMLTextAreaElement | HTMLSelectElement>(`[name=${name}]`)?.value;
    setOutcome(undefined);
    setStale(false);
    const result = await perform({
      rego: read("rego") ?? "",
      tests_rego: read("tests_rego") ?? "",
      severity: (read("severity") ?? policy?.severity) as Draft["severity"],
    });
    setOutcome(result);
    return result;
  }

  /** The API would store an invalid policy, and a new one can fail runs until its validation has ended. */
  async function refuseInvalid(): Promise<void> {
    const validation = await check(async (draft) => ({
      kind: "validation",
      result: await evaluate(api, draft),
    })).catch((error: unknown) => {
      // If only the task failed, the server validates the saved version later.
      if (error instanceof ApiError) throw error;
    });
    if (validation && errorsOf(validation).length > 0) {
      throw invalidField("rego", "The policy is not valid, so nothing was saved.");
    }
  }

  async function save(values: FormValues): Promise<void> {
    const body = {
      name: values.text("name"),
      description: values.text("description"),
      severity: values.text<Draft["severity"]>("severity"),
      enabled: values.flag("enabled"),
      rego: values.raw("rego"),
      tests_rego: values.text("tests_rego") && values.raw("tests_rego"),
    };
    if (body.rego !== policy?.rego) await refuseInvalid();
    const { id } = policy
      ? await api.put("/api/v1/policies/{id}", { path: { id: policy.id }, version: values.version, body })
      : await api.post("/api/v1/policies", {
          body: { ...body, description: body.description || null, tests_rego: body.tests_rego || null },
        });
    isUnsaved.current = false;
    if (!policy) goTo(unit.path(`policies/${id}`), { replace: true });
  }

  function noteEdit({ target }: FormEvent): void {
    isUnsaved.current = true;
    if (target instanceof HTMLTextAreaElement) setStale(true);
  }

  const stored = policy?.check.status === "refused" && policy.check.reason ? [policy.check.reason] : [];
  // An edit can move the lines that the errors refer to.
  const errors = (isStale ? [] : outcome ? errorsOf(outcome) : stored).map(locate);
  const code = (
    <>
      <CodeField
        name="rego"
        label="Policy"
        language="rego"
        hint={canEdit && "Name rules deny, violation or warn. The input is the plan as JSON."}
        defaultValue={policy?.rego ?? EXAMPLE}
        readOnly={!canEdit}
        diagnostics={errors.filter(({ field }) => field === "rego")}
      />
      {(canEdit || policy?.tests_rego) && (
        <CodeField
          name="tests_rego"
          label="Unit tests"
          language="rego"
          hint={canEdit && "Optional. Rules whose names start with test_, in the policy's package."}
          rows={canEdit ? 5 : 1}
          defaultValue={policy?.tests_rego ?? ""}
          readOnly={!canEdit}
          diagnostics={errors.filter(({ field }) => field === "tests_rego")}
        />
      )}
    </>
  );

  return (
    <div className={styles.editor}>
      <div ref={container} className="stack" onInput={noteEdit}>
        {canEdit ? (
          <Form
            submit={policy ? "Save" : "Create policy"}
            success="Saved"
            version={policy?.version}
            onSubmit={save}
          >
            <div className={styles.pair}>
              <TextField name="name" label="Name" defaultValue={policy?.name} maxLength={120} required />
              <SelectField
                name="severity"
                label="Severity"
                defaultValue={policy?.severity ?? "block"}
                options={[
                  ["block", "Block: findings fail the run"],
                  ["warn", "Warn: findings are shown to reviewers"],
                  ["info", "Info: findings are only recorded"],
                ]}
              />
            </div>
            <TextField name="description" label="Description" defaultValue={policy?.description ?? ""} />
            {code}
            <Checkbox
              name="enabled"
              label="Evaluate this policy in runs"
              defaultChecked={policy?.enabled ?? true}
            />
          </Form>
        ) : (
          code
        )}
      </div>
      {unit.can("plan_runs") && <CheckPanel {...{ outcome, isStale, check }} />}
      {blocker.status === "blocked" && (
        <FormDialog
          title="Discard your edits?"
          submit="Discard"
          danger
          onSubmit={blocker.proceed}
          onClose={blocker.reset}
        >
          <p>The policy has changes that are not saved.</p>
        </FormDialog>
      )}
    </div>
  );
}
