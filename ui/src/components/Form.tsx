import { createContext, type FormEvent, type ReactNode, useEffect, useRef, useState } from "react";
import { useAction } from "@/api/actions";
import { ApiError, hasStatus } from "@/api/errors";
import type { Version } from "@/api/types";
import { capitalize } from "@/text/format";
import { ErrorNotice } from "./Await";
import { Button } from "./Button";
import styles from "./Form.module.css";
import { FormValues } from "./formValues";
import { Notice, Status } from "./Status";

export const FieldError = createContext<{ name: string; message: string } | undefined>(undefined);

export interface FormProps {
  /** The label of the submit button. */
  submit: string;
  /** Throw to show an error. An `ApiError` appears at the field whose `name` matches its `field`. */
  onSubmit(values: FormValues): unknown;
  /** The edited object's current version. The fields follow it until the user edits one. */
  version?: Version;
  /** Shown after a successful submission. */
  success?: string;
  /** Empties the fields after a successful submission. */
  reset?: boolean;
  danger?: boolean;
  /** For a form that is not the main action of its view. */
  secondary?: boolean;
  /** More buttons beside the submit button. */
  actions?: ReactNode;
  children?: ReactNode;
}

/** A form of uncontrolled fields, which keep their input whatever fails. */
export function Form({
  submit,
  onSubmit,
  version,
  success,
  reset,
  danger,
  secondary,
  actions,
  children,
}: FormProps): ReactNode {
  const form = useRef<HTMLFormElement>(null);
  const [edit, setEdit] = useState<{ version?: Version; overwrites?: Version }>();
  const [fieldError, setFieldError] = useState<{ name: string; message: string }>();
  const [isSaved, setSaved] = useState(false);
  const shownVersion = edit ? edit.version : version;

  const action = useAction(async (element: HTMLFormElement) => {
    setFieldError(undefined);
    setSaved(false);
    // What is typed during a submission would be replaced by the saved values.
    const refuse = (event: Event) => event.preventDefault();
    element.addEventListener("beforeinput", refuse);
    try {
      await onSubmit(new FormValues(new FormData(element), edit?.overwrites ?? shownVersion ?? "*"));
    } catch (error) {
      if (hasStatus(error, 412) && typeof error.problem.current_etag === "string") {
        setEdit({ version: shownVersion, overwrites: error.problem.current_etag });
      }
      const field = fieldErrorOf(error, element);
      if (!field) throw error;
      return setFieldError(field);
    } finally {
      element.removeEventListener("beforeinput", refuse);
    }
    setEdit(undefined);
    setSaved(true);
    if (reset) element.reset();
  });

  useEffect(() => {
    if (fieldError) form.current?.querySelector<HTMLElement>("[aria-invalid=true]")?.focus();
  }, [fieldError]);

  // React passes the events of a dialog's form to the form that contains the dialog's button.
  function handleSubmit(event: FormEvent<HTMLFormElement>): void {
    event.preventDefault();
    event.stopPropagation();
    void action.run(event.currentTarget);
  }
  function handleInput(event: FormEvent): void {
    event.stopPropagation();
    setEdit(edit ?? { version });
    setSaved(false);
    setFieldError(undefined);
  }

  return (
    <form
      ref={form}
      className={`stack ${styles.form}`}
      method="post"
      onSubmit={handleSubmit}
      onChange={handleInput}
    >
      <FieldError key={shownVersion} value={fieldError}>
        {children}
      </FieldError>
      {hasStatus(action.error, 412) && edit?.overwrites ? (
        <Notice role="alert" tone="warning" title="Another user changed this while you were editing">
          Nothing was saved. Submit again to overwrite that change, or reload the page to see it.
        </Notice>
      ) : (
        <ErrorNotice error={action.error} />
      )}
      <div className="row">
        <Button
          type="submit"
          variant={danger ? "danger" : secondary ? undefined : "primary"}
          isPending={action.isPending}
        >
          {submit}
        </Button>
        {actions}
        <span role="status">{isSaved && success && <Status tone="good">{success}</Status>}</span>
      </div>
    </form>
  );
}

/** Finds the field that an error is about: `tags.team` and `tags[0]` belong to `tags`, and `a.b` to `b`. */
function fieldErrorOf(error: unknown, form: HTMLFormElement): { name: string; message: string } | undefined {
  if (!(error instanceof ApiError) || !error.field) return undefined;
  const { field, message } = error;
  const names = Array.from(
    form.querySelectorAll<HTMLElement>("[data-field]"),
    ({ dataset }) => dataset.field,
  );
  const name = [field, ...field.split(/[.[\]]/)].find((part) => names.includes(part));
  if (!name) return undefined;
  const prefix = [`${name}: `, `\`${name}\`: `].find((prefix) => message.startsWith(prefix));
  const reason = message.slice(prefix?.length);
  return { name, message: capitalize(reason) };
}
