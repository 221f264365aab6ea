import type { ReactNode } from "react";
import { SelectField, TextArea, TextField } from "@/components/Fields";
import { schemaOf, type Service } from "./catalog";
import { choicesOf, type Input, type InputSchema, inputsOf, textOf, valueAt } from "./inputs";
import styles from "./services.module.css";

interface Props {
  service: Service;
  size: string;
  /** The inputs of an existing instance. */
  current?: object;
}

export function InputFields({ service, size, current }: Props): ReactNode {
  const inputs = inputsOf(schemaOf(service));
  if (inputs.length === 0) return null;
  const shared = (service.helm ?? service.terraform)?.values;
  const presetOf = ({ path, schema }: Input) =>
    valueAt(service.sizes[size]?.values, path) ?? valueAt(shared, path) ?? schema.default;
  return (
    <fieldset className={styles.fieldset}>
      <legend>
        Inputs <span className="muted small">visible to all members</span>
      </legend>
      <div className={styles.inputs}>
        {inputs.map((input) => (
          <InputField
            key={input.name}
            input={input}
            preset={presetOf(input)}
            initial={valueAt(current, input.path)}
          />
        ))}
      </div>
    </fieldset>
  );
}

/** `preset` is the catalog's value, which the server applies if the field stays empty. */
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
