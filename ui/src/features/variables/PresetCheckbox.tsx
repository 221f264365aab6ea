import type { ReactNode } from "react";
import { Checkbox } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";

interface Props {
  name: string;
  label: string;
  preset: boolean;
  chosen?: boolean;
  onChoose(checked: boolean): void;
}

/** Follows the server's recommendation until the user changes it. */
export function PresetCheckbox({ name, label, preset, chosen, onChoose }: Props): ReactNode {
  return (
    <>
      <Checkbox
        name={name}
        label={label}
        checked={chosen ?? preset}
        onChange={({ target }) => onChoose(target.checked)}
      />
      {chosen === false && <input type="hidden" name="cleared" value={name} />}
    </>
  );
}

/** The box's value. A recommendation that it does not show yet applies, unless the user cleared the box. */
export function presetFlag(values: FormValues, name: string, isRecommended = false): boolean {
  return values.flag(name) || (isRecommended && !values.all("cleared").includes(name));
}
