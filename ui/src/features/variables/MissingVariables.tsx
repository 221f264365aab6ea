import { type ReactNode, useRef, useState } from "react";
import { ApiError, invalidField } from "@/api/errors";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useAccess } from "@/app/access";
import { Loading } from "@/components/Await";
import { Button } from "@/components/Button";
import { Dialog, DialogButton } from "@/components/Dialog";
import { Checkbox, TextArea } from "@/components/Fields";
import { Form } from "@/components/Form";
import type { FormValues } from "@/components/formValues";
import { Notice } from "@/components/Status";
import { count } from "@/text/format";
import { checkVariables, useAdvice, useStoredAdvice, warningOf } from "./advice";
import { CheckFailure } from "./CheckFailure";
import { type Declared, supplyOf } from "./declared";
import { ImportVariablesButton } from "./ImportVariables";
import { PresetCheckbox, presetFlag } from "./PresetCheckbox";
import { createVariable } from "./scopes";
import { useRequirements } from "./useDeclarations";

const LISTED_MAX = 10;

interface Props {
  workspace: Schema<"Workspace">;
  /** Shows nothing unless a variable is known to be missing. */
  quiet?: boolean;
}

/** Asks for the required variables that have no value. */
export function MissingVariables({ workspace, quiet }: Props): ReactNode {
  const { code, effective = [], missing, problems } = useRequirements(workspace.id);
  const { adviceOf, hasFailed } = useStoredAdvice(workspace.id, code.data?.variables, effective);
  const mismatches = (code.data?.variables ?? []).flatMap((variable) => {
    const reason = warningOf(adviceOf(variable), "wrong_type");
    return reason ? [`${variable.name}: ${reason}`] : [];
  });
  const canEdit = useAccess(workspace).may("edit_variables");
  const names = missing?.map(({ name }) => name) ?? [];
  return (
    <>
      {!quiet && <Unchecked problems={problems} />}
      {!quiet && hasFailed && <CheckFailure />}
      {!quiet && !missing && problems.length === 0 && (
        <p className="muted small">Checking the code for required variables…</p>
      )}
      {names.length > 0 && (
        <Notice
          tone="warning"
          title={`${count(names.length, "required variable has", "required variables have")} no value`}
          actions={canEdit && <SetVariablesButton workspace={workspace} />}
        >
          <p className="prose">
            The code on {workspace.repo_ref} has no default for {names.slice(0, LISTED_MAX).join(", ")}
            {names.length > LISTED_MAX && " and others"}.
          </p>
        </Notice>
      )}
      {mismatches.length > 0 && (
        <Notice
          tone="warning"
          title={`${count(mismatches.length, "variable has", "variables have")} the wrong type`}
        >
          {mismatches.slice(0, LISTED_MAX).map((mismatch) => (
            <p key={mismatch} className="prose">
              {mismatch}
            </p>
          ))}
        </Notice>
      )}
    </>
  );
}

interface DialogProps {
  workspace: { id: string; name: string };
  /** Called once every missing variable is stored. */
  onSaved?(): void;
}

export function SetVariablesButton(props: DialogProps): ReactNode {
  return (
    <DialogButton label="Set variables" aria-label={`Set variables of ${props.workspace.name}`} small>
      {(close) => <MissingDialog {...props} onClose={close} />}
    </DialogButton>
  );
}

function MissingDialog({ workspace, onSaved, onClose }: DialogProps & { onClose(): void }): ReactNode {
  const api = useApi();
  const { missing, problems } = useRequirements(workspace.id);
  const drafts = (missing ?? []).map(({ name, category }) => ({ key: name, category }));
  const scope = { kind: "workspace", id: workspace.id } as const;
  const { items: presets, hasFailed } = useAdvice(drafts, scope);
  const [taken, setTaken] = useState<string[]>([]);
  // Variables with unsaved input. A reload removes one from the form as soon as it has a value.
  const edited = useRef(new Map<string, Declared>());

  function finish(): void {
    onClose();
    onSaved?.();
  }

  // After a failure, the variables that were stored leave the form, and the others keep their input.
  async function save(values: FormValues): Promise<void> {
    const asked = missing ?? [];
    const bodies = asked.map(({ name, category }) => ({
      key: name,
      category,
      value: values.raw(`value-${name}`),
      is_hcl: values.flag(`hcl-${name}`),
      is_secret: values.flag(`secret-${name}`),
    }));
    const advice = await checkVariables(api, bodies, scope);
    for (const [index, body] of bodies.entries()) {
      body.is_secret = presetFlag(values, `secret-${body.key}`, advice[index]?.is_secret);
      const mismatch = warningOf(advice[index], "wrong_type");
      if (mismatch) throw invalidField(`value-${body.key}`, mismatch);
    }
    // The API refuses to replace a workspace variable, but would override a new inherited one.
    const path = { id: workspace.id };
    const { items } = await api.get("/api/v1/workspaces/{id}/variables/effective", { path });
    for (const variable of asked) edited.current.set(variable.name, variable);
    const supplied = [...edited.current.values()].filter((one) => supplyOf(one, items).kind !== "missing");
    edited.current.clear();
    setTaken(supplied.map(({ name }) => name));
    if (supplied.length > 0) return;
    for (const body of bodies) {
      await createVariable(api, scope, body).catch((error: unknown) => {
        if (error instanceof ApiError && error.slug === "variable-exists") {
          throw new Error(`Another user set ${body.key} while you were editing. That value was kept.`);
        }
        if (!(error instanceof ApiError && error.field)) throw error;
        throw invalidField(`value-${body.key}`, error.message.replace(/^value: /, ""));
      });
    }
    finish();
  }

  return (
    <Dialog title={`Required variables of ${workspace.name}`} onClose={onClose}>
      <Unchecked problems={problems} />
      {hasFailed && <CheckFailure />}
      {taken.length > 0 && (
        <Notice role="alert" tone="warning" title="Nothing was saved">
          Another user or an import set {taken.join(", ")} while you were editing.
        </Notice>
      )}
      {missing?.length ? (
        <Form
          submit="Save variables"
          onSubmit={save}
          actions={<ImportVariablesButton scope={{ kind: "workspace", id: workspace.id }} />}
        >
          {missing.map((variable, index) => (
            <Fields
              key={`${variable.category} ${variable.name}`}
              variable={variable}
              looksSecret={presets.find(({ key }) => key === variable.name)?.is_secret}
              isFirst={index === 0}
              onEdit={() => edited.current.set(variable.name, variable)}
            />
          ))}
        </Form>
      ) : (
        problems.length === 0 &&
        (missing ? (
          <>
            <p>Every required variable has a value.</p>
            <div className="row">
              <Button autoFocus onPress={finish}>
                Done
              </Button>
            </div>
          </>
        ) : (
          <Loading />
        ))
      )}
    </Dialog>
  );
}

interface FieldsProps {
  variable: Declared;
  looksSecret?: boolean;
  isFirst: boolean;
  onEdit: () => void;
}

function Fields({ variable, looksSecret = variable.is_sensitive, isFirst, onEdit }: FieldsProps): ReactNode {
  const { name, category, type, description, is_hcl } = variable;
  const [secret, setSecret] = useState<boolean>();
  const isSecret = secret ?? looksSecret;
  const hint = [type && `Type: ${type}.`, category === "env" && "Environment variable.", description];
  return (
    <div role="group" aria-label={`Variable ${name}`} className="stack tight">
      <TextArea
        name={`value-${name}`}
        label={name}
        hint={hint.filter(Boolean).join(" ")}
        placeholder={
          is_hcl ? (/^(map|object)/.test(type ?? "") ? '{ name = "a" }' : '["a", "b"]') : undefined
        }
        rows={is_hcl ? 3 : 1}
        autoComplete="off"
        autoFocus={isFirst}
        onInput={onEdit}
        data-secret={isSecret || undefined}
        required
        mono
      />
      <div className="row">
        {category === "terraform" && (
          <Checkbox name={`hcl-${name}`} label="HCL expression" defaultChecked={is_hcl} />
        )}
        <PresetCheckbox
          name={`secret-${name}`}
          label="Secret"
          preset={looksSecret}
          chosen={secret}
          onChoose={setSecret}
        />
      </div>
    </div>
  );
}

function Unchecked({ problems }: { problems: string[] }): ReactNode {
  if (problems.length === 0) return null;
  return (
    <Notice tone="warning" title="Required variables could not be fully checked">
      {problems.slice(0, LISTED_MAX).map((problem) => (
        <p key={problem} className="prose">
          {problem}
        </p>
      ))}
    </Notice>
  );
}
