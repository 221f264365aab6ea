import { type ReactNode, useState } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useGoTo } from "@/app/location";
import { useUnit } from "@/app/user";
import { FormDialog } from "@/components/Dialog";
import { SelectField, TextArea, TextField } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { Notice } from "@/components/Status";
import { sizesOf, versionOf } from "./catalog";
import { SizeField, TtlField } from "./fields";
import {
  atInput,
  choicesOf,
  type Input,
  type InputSchema,
  inputsOf,
  readInputs,
  textOf,
  valueAt,
} from "./inputs";
import styles from "./services.module.css";

interface Props {
  service: Schema<"ServiceView">;
  onClose(): void;
}

export function OrderDialog({ service: { name, definition, rollout }, onClose }: Props): ReactNode {
  const [api, unit, goTo] = [useApi(), useUnit(), useGoTo()];
  const [size, setSize] = useState(sizesOf(definition)[0]?.[0] ?? "");
  const schema = (definition.inputs ?? undefined) as InputSchema | undefined;
  const inputs = inputsOf(schema);
  const shared = (definition.helm ?? definition.terraform)?.values;
  const presetOf = (size: string, { path }: Input) =>
    valueAt(definition.sizes[size]?.values, path) ?? valueAt(shared, path);

  async function order(values: FormValues): Promise<void> {
    const body = {
      service_type: name,
      size,
      ttl: values.optional("ttl"),
      inputs: readInputs(schema, values),
    };
    const { id } = await api.post("/api/v1/instances", { body }).catch((error: unknown) => {
      throw atInput(error, inputs);
    });
    goTo(unit.path(`services/instances/${id}`));
  }

  return (
    <FormDialog title={`Order ${name}`} submit="Order instance" onSubmit={order} onClose={onClose}>
      <p className="muted">{definition.description}</p>
      {rollout.state === "halted" && (
        <Notice tone="warning">
          Upgrades of this service are halted after a failure. A new instance still gets version{" "}
          {versionOf(definition)}.
        </Notice>
      )}
      <SizeField service={definition} value={size} onChange={setSize} />
      <TtlField service={definition} />
      {inputs.length > 0 && (
        <fieldset className={styles.fieldset}>
          <legend>
            Inputs <span className="muted small">cannot be changed later; visible to all members</span>
          </legend>
          <div className={styles.inputs}>
            {inputs.map((input) => (
              <InputField
                key={input.name}
                input={input}
                preset={presetOf(size, input)}
                // Inputs override sizes, so a schema default must not replace a value that a size sets.
                initial={
                  Object.keys(definition.sizes).every((size) => presetOf(size, input) === undefined)
                    ? input.schema.default
                    : undefined
                }
              />
            ))}
          </div>
        </fieldset>
      )}
    </FormDialog>
  );
}

/** `preset` is the catalog's value, which applies if the field stays empty. */
function InputField({
  input,
  preset,
  initial,
}: {
  input: Input;
  preset: unknown;
  initial: unknown;
}): ReactNode {
  const { name, path, schema, required, kind } = input;
  const format = { choice: "", text: "", lines: "One per line", json: "JSON", number: rangeOf(schema) }[kind];
  const field = {
    name,
    required,
    label: schema.title ?? path.join("."),
    hint: [schema.description, format].filter(Boolean).join(" · "),
    defaultValue: textOf(input, initial),
  };
  if (kind === "choice") {
    const unset = preset === undefined ? "Default" : `Default (${choiceLabel(preset)})`;
    const choices = choicesOf(schema).map((value) => [JSON.stringify(value), choiceLabel(value)] as const);
    return <SelectField {...field} options={[["", required ? "Choose…" : unset], ...choices]} />;
  }
  if (kind === "number") return <TextField {...field} mono placeholder={textOf(input, preset)} />;
  // A single-line input would drop the line breaks of a pasted certificate.
  return <TextArea {...field} rows={kind === "text" ? 1 : 3} mono placeholder={textOf(input, preset)} />;
}

function choiceLabel(value: unknown): string {
  if (typeof value === "boolean") return value ? "Yes" : "No";
  return typeof value === "string" ? value : JSON.stringify(value);
}

function rangeOf({ type, minimum, maximum }: InputSchema): string {
  const from = minimum === undefined ? "" : ` from ${minimum}`;
  const to = maximum === undefined ? "" : ` ${from ? "to" : "up to"} ${maximum}`;
  return `${type === "integer" ? "A whole number" : "A number"}${from}${to}`;
}
