import type { ReactNode } from "react";
import { Checkbox, TextField } from "@/components/Fields";
import { type Service, sizesOf } from "./catalog";
import { leavesOf } from "./inputs";
import styles from "./services.module.css";

const VALUES_SHOWN = 4;

interface SizeProps {
  service: Service;
  value: string;
  onChange(size: string): void;
}

/** Optional in an order, and required for an instance that has a `current` name. */
export function NameField({ current }: { current?: string }): ReactNode {
  const unset = current ? "" : " Default: the release name.";
  return (
    <TextField
      name="name"
      label="Instance name"
      required={Boolean(current)}
      defaultValue={current}
      hint={`Lowercase letters, digits and hyphens; unique in the business unit.${unset}`}
    />
  );
}

export function SizeField({ service, value, onChange }: SizeProps): ReactNode {
  return (
    <fieldset className={styles.fieldset}>
      <legend>Size</legend>
      <div className={styles.sizes}>
        {sizesOf(service).map(([name, size]) => (
          <Checkbox
            key={name}
            type="radio"
            name="size"
            label={name}
            hint={size.description ?? summaryOf(size.values ?? {})}
            value={name}
            checked={name === value}
            onChange={() => onChange(name)}
          />
        ))}
      </div>
    </fieldset>
  );
}

function summaryOf(values: object): string {
  const all = leavesOf(values).map(([path, value]) => `${path} = ${JSON.stringify(value)}`);
  const rest = all.length > VALUES_SHOWN ? ` and ${all.length - VALUES_SHOWN} more` : "";
  return all.slice(0, VALUES_SHOWN).join(", ") + rest;
}

export function TtlField({ service, required }: { service?: Service; required?: boolean }): ReactNode {
  const { default: standard, maximum } = service?.ttl ?? {};
  const limit = maximum ? `, at most ${maximum}` : "";
  const unset = required ? "" : ` Default: ${standard ?? "no expiry"}.`;
  return (
    <TextField
      name="ttl"
      label="Time to live"
      required={required}
      placeholder={required ? undefined : (standard ?? undefined)}
      hint={`Time from now until the instance is deleted, such as 12h or 7d${limit}.${unset}`}
    />
  );
}

export function ProtectionField({ current }: { current?: boolean }): ReactNode {
  return (
    <Checkbox
      name="deletion_protection"
      label="Deletion protection"
      hint={`The instance cannot be deleted, and is kept when it expires.${current ? " If you turn this off after it has expired, it is deleted in 24 hours." : ""}`}
      defaultChecked={current}
    />
  );
}
