import { type ComponentProps, type ReactNode, use, useId } from "react";
import { FieldError } from "./Form";
import styles from "./Form.module.css";
import { Message } from "./Message";

export interface FieldProps {
  /** The name of the request field, so that the API's errors appear here. */
  name: string;
  label: string;
  hint?: ReactNode;
}

export interface ControlProps {
  id: string;
  name: string;
  "aria-invalid": boolean;
  "aria-describedby": string;
}

/** The label, hint and error around any control. */
export function Field({
  name,
  label,
  hint,
  optional,
  children,
}: FieldProps & { optional?: boolean; children(control: ControlProps): ReactNode }): ReactNode {
  const { control, notes } = useField(name, hint);
  return (
    <div className={styles.field} data-field={name}>
      <label htmlFor={control.id}>
        {label}
        {optional && <span />}
      </label>
      {children(control)}
      {notes}
    </div>
  );
}

type Own<Tag extends "input" | "textarea" | "select"> = FieldProps & Omit<ComponentProps<Tag>, "name">;

export function TextField({
  name,
  label,
  hint,
  mono,
  ...input
}: Own<"input"> & { mono?: boolean }): ReactNode {
  return (
    <Field {...{ name, label, hint }} optional={!input.required && !input.disabled}>
      {(control) => (
        <input
          autoComplete="off"
          spellCheck={false}
          {...input}
          {...control}
          className={styles.control}
          data-mono={mono}
        />
      )}
    </Field>
  );
}

export function TextArea({
  name,
  label,
  hint,
  mono,
  ...input
}: Own<"textarea"> & { mono?: boolean }): ReactNode {
  return (
    <Field {...{ name, label, hint }} optional={!input.required && !input.disabled}>
      {(control) => (
        <textarea
          rows={3}
          spellCheck={!mono}
          {...input}
          {...control}
          className={styles.control}
          data-mono={mono}
        />
      )}
    </Field>
  );
}

export type Option = string | readonly [value: string, label: string];

export function SelectField({
  name,
  label,
  hint,
  options,
  ...select
}: Own<"select"> & { options: readonly Option[] }): ReactNode {
  return (
    <Field {...{ name, label, hint }}>
      {(control) => (
        <select {...select} {...control} className={styles.control}>
          <Options options={options} current={select.value ?? select.defaultValue} />
        </select>
      )}
    </Field>
  );
}

/** Adds the current value if it is not among the options; the browser would silently select the first instead. */
export function Options({ options, current }: { options: readonly Option[]; current?: unknown }): ReactNode {
  const labels = new Map(options.map((option) => (typeof option === "string" ? [option, option] : option)));
  if (typeof current === "string" && current && !labels.has(current)) labels.set(current, current);
  return Array.from(labels, ([value, label]) => (
    <option key={value} value={value}>
      {label}
    </option>
  ));
}

export function Checkbox({ name, label, hint, ...input }: Own<"input">): ReactNode {
  const { control, notes } = useField(name, hint);
  return (
    <div className={styles.field} data-field={name}>
      <div className={styles.checkbox}>
        <input type="checkbox" {...input} {...control} />
        <label htmlFor={control.id}>{label}</label>
      </div>
      {notes}
    </div>
  );
}

function useField(name: string, hint: ReactNode): { control: ControlProps; notes: ReactNode } {
  const id = useId();
  const error = use(FieldError);
  const message = error?.name === name ? error.message : undefined;
  return {
    control: {
      id,
      name,
      "aria-invalid": message !== undefined,
      "aria-describedby": `${id}-error ${id}-hint`,
    },
    notes: (
      <>
        {message && (
          <p id={`${id}-error`} className={styles.error} role="alert">
            <Message text={message} />
          </p>
        )}
        {hint && (
          <p id={`${id}-hint`} className="muted small">
            {hint}
          </p>
        )}
      </>
    ),
  };
}
