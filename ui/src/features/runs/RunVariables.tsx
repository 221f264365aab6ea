import { type ReactNode, use, useRef, useState } from "react";
import type { Api } from "@/api/transport";
import type { Schema } from "@/api/types";
import { Button } from "@/components/Button";
import { Checkbox } from "@/components/Fields";
import { FieldError } from "@/components/Form";
import formStyles from "@/components/Form.module.css";
import type { FormValues } from "@/components/formValues";
import { checkVariables, useAdvice } from "@/features/variables/advice";
import { CheckFailure } from "@/features/variables/CheckFailure";
import { PresetCheckbox, presetFlag } from "@/features/variables/PresetCheckbox";
import styles from "./Runs.module.css";

/** The variables of one run, as rows of a form. */
export function RunVariables({ isTerraform }: { isTerraform: boolean }): ReactNode {
  const [rows, setRows] = useState<number[]>([]);
  const lastRow = useRef(0);
  const error = use(FieldError);
  return (
    <fieldset className={`${formStyles.field} ${styles.group}`} data-field="variables">
      <legend>Variables for this run</legend>
      {rows.map((row) => (
        <Variable
          key={row}
          row={row}
          isTerraform={isTerraform}
          onRemove={() => setRows(rows.filter((other) => other !== row))}
        />
      ))}
      {error?.name === "variables" && (
        <p className={formStyles.error} role="alert">
          {error.message.replace(/^Variables\./, "")}
        </p>
      )}
      <div className="row">
        <Button small icon="plus" onPress={() => setRows([...rows, ++lastRow.current])}>
          Add variable
        </Button>
        <span className="muted small">They override the workspace's variables.</span>
      </div>
    </fieldset>
  );
}

export async function runVariables(api: Api, values: FormValues): Promise<Schema<"RunVariable">[]> {
  const rows = values.all("variable");
  const draftOf = (row: string) => ({
    key: values.text(`key-${row}`),
    value: values.raw(`value-${row}`),
    is_hcl: values.flag(`hcl-${row}`),
  });
  const advice = await checkVariables(api, rows.map(draftOf));
  return rows.map((row, index) => ({
    ...draftOf(row),
    category: presetFlag(values, `env-${row}`, advice[index]?.category === "env") ? "env" : "terraform",
    is_secret: presetFlag(values, `secret-${row}`, advice[index]?.is_secret),
  }));
}

interface RowProps {
  row: number;
  isTerraform: boolean;
  onRemove(): void;
}

function Variable({ row, isTerraform, onRemove }: RowProps): ReactNode {
  const [key, setKey] = useState("");
  // The name presets these until the user changes them.
  const [secret, setSecret] = useState<boolean>();
  const [environment, setEnvironment] = useState<boolean>();
  const { items, hasFailed } = useAdvice([{ key: key.trim() }]);
  const [preset] = items;
  const looksSecret = preset?.is_secret ?? false;
  const isSecret = secret ?? looksSecret;
  const control = {
    className: formStyles.control,
    "data-mono": true,
    autoComplete: "off",
    spellCheck: false,
  };
  return (
    <div className={styles.variable} role="group" aria-label={`Variable ${row}`}>
      <input type="hidden" name="variable" value={row} />
      <input
        {...control}
        name={`key-${row}`}
        aria-label="Name"
        placeholder={isTerraform ? "Name" : "helm:image.tag"}
        onChange={({ target }) => setKey(target.value)}
        required
        autoFocus
      />
      <textarea
        {...control}
        name={`value-${row}`}
        aria-label="Value"
        placeholder="Value"
        rows={1}
        data-secret={isSecret || undefined}
      />
      <Button variant="quiet" icon="cross" aria-label="Remove variable" onPress={onRemove} />
      <div className="row">
        <PresetCheckbox
          name={`secret-${row}`}
          label="Secret"
          preset={looksSecret}
          chosen={secret}
          onChoose={setSecret}
        />
        <Checkbox name={`hcl-${row}`} label={isTerraform ? "HCL" : "JSON"} />
        {isTerraform && (
          <PresetCheckbox
            name={`env-${row}`}
            label="Environment variable"
            preset={preset?.category === "env"}
            chosen={environment}
            onChoose={setEnvironment}
          />
        )}
      </div>
      {hasFailed && <CheckFailure />}
    </div>
  );
}
