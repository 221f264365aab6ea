import { type ReactNode, useState } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { FormDialog } from "@/components/Dialog";
import { SelectField } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { Notice } from "@/components/Status";
import { bodyOf, inSentence, valueOf } from "../fieldSpecs";
import styles from "../Settings.module.css";
import { SpecFields } from "../SpecFields";
import { AccountDetails } from "./AccountDetails";
import { type Account, type Kind, pathOf } from "./kinds";

/** Edits the account, or registers one. */
export function AccountDialog({
  kind,
  account,
  onClose,
}: {
  kind: Kind;
  account?: Account;
  onClose(): void;
}): ReactNode {
  const api = useApi();
  const methods = Object.entries(kind.methods);
  const storedMethod = (account ? kind.methodOf(account) : methods[0]?.[0]) ?? "";
  const [chosenMethod, setMethod] = useState<string>();
  const methodId = chosenMethod ?? storedMethod;
  const method = kind.methods[methodId];
  const methodFields = method?.fields ?? [];
  const general = !account && kind.identifier ? [kind.identifier, ...kind.fields] : kind.fields;
  // The API keeps the session duration, which is the only number.
  const dropped = (kind.methods[storedMethod]?.fields ?? []).filter(
    ({ name, type }) =>
      type !== "number" &&
      valueOf(account, name) !== null &&
      !methodFields.some((field) => field.name === name),
  );

  function save(values: FormValues): Promise<Account> {
    const fields = [...general, ...methodFields, ...kind.groups.flatMap((group) => group.fields)];
    const body = bodyOf<Schema<"NewCluster">>(fields, values, account);
    if (!account) return api.post(pathOf(kind), { body });
    return api.put(`${pathOf(kind)}/{id}`, {
      path: { id: account.id },
      body: { ...Object.fromEntries(dropped.map(({ name }) => [name, null])), ...body },
      version: values.version,
    });
  }
  const registered = (created: Account) => (
    <>
      <Notice tone="good" role="status">
        The {kind.noun} is registered.
      </Notice>
      <AccountDetails kind={kind} account={created} />
    </>
  );

  return (
    <FormDialog
      title={account ? `Edit ${account.name}` : `Register ${kind.noun}`}
      submit={account ? "Save" : "Register"}
      version={account?.version}
      onSubmit={save}
      result={account ? undefined : registered}
      onClose={onClose}
    >
      <SpecFields fields={general} current={account} />
      {methods.length > 1 && (
        <SelectField
          name="method"
          label="Authentication"
          hint={method?.hint}
          options={methods.map(([id, { label }]) => [id, label])}
          value={methodId}
          onChange={(event) => setMethod(event.target.value)}
        />
      )}
      {dropped.length > 0 && (
        <Notice tone="warning">
          Saving removes the {new Intl.ListFormat("en").format(dropped.map(({ label }) => inSentence(label)))}
          .
        </Notice>
      )}
      <SpecFields fields={methodFields} current={account} />
      {kind.groups.map(({ title, hint, fields }) => (
        <details
          key={title}
          className={styles.group}
          open={fields.some(({ name, required }) => !required && valueOf(account, name))}
        >
          <summary>{title}</summary>
          <div className="stack">
            {hint && <p className="muted small">{hint}</p>}
            <SpecFields fields={fields} current={account} />
          </div>
        </details>
      ))}
    </FormDialog>
  );
}
