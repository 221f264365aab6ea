import { type ChangeEvent, type ReactNode, useState } from "react";
import { invalidField } from "@/api/errors";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { Checkbox, SelectField, TextArea, TextField } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { ManagedNotice } from "@/components/Managed";
import { Notice } from "@/components/Status";
import { checkVariables, useAdvice } from "./advice";
import { CheckFailure } from "./CheckFailure";
import type { Declared } from "./declared";
import { FILE_PREFIX, fileValue, isFile } from "./files";
import { HELM_PREFIX, isHelmValue } from "./helm";
import { createVariable, type Scope, updateVariable } from "./scopes";

type Variable = Schema<"Variable">;
type Category = Schema<"VariableCategory"> | "helm";

const CATEGORIES = [
  ["terraform", "Terraform variable"],
  ["env", "Environment variable"],
  ["helm", "Helm value"],
] as const;

export function AddVariable(props: Pick<Props, "scope" | "declared" | "kind">): ReactNode {
  return (
    <DialogButton label="Add variable" icon="plus">
      {(close) => <VariableDialog {...props} onClose={close} />}
    </DialogButton>
  );
}

interface Props {
  scope: Scope;
  /** The variable to edit. */
  variable?: Variable;
  /** The inherited variable that a new one overrides. */
  inherited?: Schema<"EffectiveVariable">;
  /** The variables of the workspace's code. The fields are checked again when they change. */
  declared?: Declared[];
  /** The kind of the workspace, whose runs read only some categories. */
  kind?: Schema<"Workspace">["kind"];
  /** The key that a new variable starts with. */
  name?: string;
  onClose(): void;
}

export function VariableDialog({
  scope,
  variable,
  inherited,
  declared,
  kind,
  name: proposed = "",
  onClose,
}: Props): ReactNode {
  const api = useApi();
  const initial = variable ?? inherited;
  const [typedKey, setTypedKey] = useState(initial?.key ?? proposed);
  // The server presets each of these until the user changes it.
  const [chosen, setChosen] = useState<{ category?: Category; is_hcl?: boolean; is_secret?: boolean }>(
    initial
      ? {
          category: isHelmValue(initial.key) ? "helm" : initial.category,
          is_hcl: initial.is_hcl,
          is_secret: initial.is_secret,
        }
      : { category: kind === "helm" ? "helm" : undefined },
  );
  const [typedValue, setTypedValue] = useState<string>();
  const isHelm = chosen.category === "helm";
  const name = typedKey.trim();
  const draft = {
    ...chosen,
    key: isHelm && !isHelmValue(name) ? HELM_PREFIX + name : name,
    category: chosen.category === "helm" ? ("terraform" as const) : chosen.category,
    value: (typedValue ?? initial?.value) || undefined,
  };
  const { items, hasFailed } = useAdvice([draft], scope, declared);
  const [preset] = items;
  const category = chosen.category ?? preset?.category ?? "terraform";
  const flag = (name: "is_hcl" | "is_secret") => ({
    checked: chosen[name] ?? preset?.[name] ?? false,
    onChange: ({ target }: ChangeEvent<HTMLInputElement>) => setChosen({ ...chosen, [name]: target.checked }),
  });
  const [wantsFile, setWantsFile] = useState(Boolean(initial && isFile(initial.key)));
  const [file, setFile] = useState<File>();
  const asFile = wantsFile && category !== "helm";

  async function saveFile(values: FormValues): Promise<unknown> {
    const value = file && (await fileValue(file));
    if (variable) {
      const body = { value, description: edited(values.raw("description"), variable.description) };
      return updateVariable(api, scope, variable.id, { body, version: values.version });
    }
    if (!value) throw invalidField("value", "Choose a file that is not empty.");
    const [advice] = await checkVariables(api, [draft], scope);
    return createVariable(api, scope, {
      key: isFile(name) ? name : FILE_PREFIX + name,
      category: draft.category ?? advice?.category,
      value,
      is_secret: true,
      description: values.optional("description"),
    });
  }

  async function save(values: FormValues): Promise<unknown> {
    if (variable) {
      const flags = { is_secret: values.flag("is_secret"), is_hcl: values.flag("is_hcl") };
      const description = edited(values.raw("description"), variable.description);
      const body = { ...flags, description, value: newValue(variable, values) };
      return updateVariable(api, scope, variable.id, { body, version: values.version });
    }
    const value = values.raw("value");
    const [advice] = await checkVariables(api, [draft], scope);
    const is_secret = chosen.is_secret ?? advice?.is_secret;
    if (is_secret && !value) throw invalidField("value", "Enter the secret's value.");
    const stored = draft.category ?? advice?.category;
    return createVariable(api, scope, {
      key: draft.key,
      category: stored,
      value,
      is_secret,
      is_hcl: stored !== "env" && (chosen.is_hcl ?? advice?.is_hcl),
      description: values.optional("description"),
    });
  }

  return (
    <FormDialog
      title={initial ? `${variable ? "Edit" : "Override"} ${initial.key}` : "Add variable"}
      submit="Save variable"
      version={variable?.version}
      onSubmit={asFile ? saveFile : save}
      onClose={onClose}
    >
      {variable && <ManagedNotice id={variable.id} />}
      {!initial && (
        <>
          <TextField
            name="key"
            label="Key"
            hint={isHelm ? "A value path as in helm --set, such as auth.password." : undefined}
            defaultValue={proposed}
            onChange={(event) => setTypedKey(event.target.value)}
            required
            mono
            autoFocus={!proposed}
          />
          {kind !== "helm" && (
            <SelectField
              name="category"
              label="Category"
              options={CATEGORIES.filter(([value]) => !kind || value !== "helm")}
              value={category}
              onChange={(event) => setChosen({ ...chosen, category: event.target.value as Category })}
            />
          )}
          {!isHelm && (
            <Checkbox
              name="is_file"
              label="File"
              hint="Upload a kubeconfig or a certificate, for example. Runs get its path."
              checked={wantsFile}
              onChange={(event) => setWantsFile(event.target.checked)}
            />
          )}
        </>
      )}
      {asFile ? (
        <TextField
          type="file"
          name="value"
          label="Content"
          required={!variable}
          hint={variable ? "Choose no file to keep the stored one." : "Stored as a secret, up to 48 KiB."}
          onChange={(event) => setFile(event.target.files?.[0])}
        />
      ) : (
        <>
          <TextArea
            name="value"
            label="Value"
            mono
            autoComplete="off"
            autoFocus={Boolean(initial ?? proposed)}
            defaultValue={initial?.value ?? ""}
            onChange={(event) => setTypedValue(event.target.value)}
            data-secret={flag("is_secret").checked || undefined}
            hint={
              variable && isHidden(variable)
                ? "Leave empty to keep the stored value."
                : "Stored exactly as typed, including spaces and line breaks."
            }
          />
          {category === "terraform" && (
            <Checkbox
              name="is_hcl"
              label="HCL expression"
              hint={
                'For lists, maps and objects, such as ["a", "b"]. Otherwise the value is a literal string.'
              }
              {...flag("is_hcl")}
            />
          )}
          {isHelm && (
            <Checkbox
              name="is_hcl"
              label="JSON"
              hint={
                'For numbers, booleans, lists and maps, such as ["a", "b"]. Otherwise the value is a string.'
              }
              {...flag("is_hcl")}
            />
          )}
          <Checkbox
            name="is_secret"
            label="Secret"
            hint="Can be replaced but never read again, and is redacted in logs and plans."
            {...flag("is_secret")}
          />
          {hasFailed && <CheckFailure />}
          {preset?.warnings.map(({ code, message }) => (
            <Notice key={code} tone="warning">
              {message}
            </Notice>
          ))}
        </>
      )}
      <TextArea name="description" label="Description" rows={2} defaultValue={variable?.description ?? ""} />
    </FormDialog>
  );
}

const isHidden = (variable: Variable): boolean => typeof variable.value !== "string";

function newValue(variable: Variable, values: FormValues): string | undefined {
  const value = values.raw("value");
  if (!isHidden(variable)) return edited(value, variable.value);
  if (!value && variable.is_secret && !values.flag("is_secret")) {
    throw invalidField("value", "Enter a new value to make this variable non-secret.");
  }
  return value || undefined;
}

/** A text area drops carriage returns, so an untouched text must not be sent back. */
function edited(typed: string, stored: string | null | undefined): string | undefined {
  return typed === (stored ?? "").replaceAll(/\r\n?/g, "\n") ? undefined : typed;
}
