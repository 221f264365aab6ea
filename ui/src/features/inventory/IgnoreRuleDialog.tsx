import { type ReactNode, useState } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { Button } from "@/components/Button";
import { Dialog } from "@/components/Dialog";
import { SelectField, TextField } from "@/components/Fields";
import { Form } from "@/components/Form";
import type { FormValues } from "@/components/formValues";
import { Notice } from "@/components/Status";
import { count, number } from "@/text/format";
import styles from "./Inventory.module.css";

type Match = Schema<"IgnoreMatch">;

const MATCHES: Record<Match, { label: string; example: string }> = {
  arn_glob: { label: "ARN or resource ID", example: "arn:aws:s3:::scratch-*" },
  asset_type: { label: "Asset type", example: "ec2:snapshot" },
  tag: { label: "Tag", example: "team=sandbox" },
};

/** A rule can be created only after a dry run of the same pattern. */
export function IgnoreRuleDialog({ pattern, onClose }: { pattern?: string; onClose(): void }): ReactNode {
  const api = useApi();
  const [rule, setRule] = useState({ match_type: "arn_glob" as Match, pattern: pattern ?? "" });
  const [tested, setTested] = useState<{ rule: typeof rule; result: Schema<"IgnoreRuleDryRun"> }>();
  const dryRun = tested?.rule === rule ? tested.result : undefined;

  async function submit(values: FormValues): Promise<void> {
    const body = { ...rule, pattern: rule.pattern.trim(), note: values.optional("note") };
    if (dryRun) {
      await api.post("/api/v1/inventory/ignore-rules", { body });
      onClose();
    } else {
      setTested({ rule, result: await api.post("/api/v1/inventory/ignore-rules/dry-run", { body }) });
    }
  }

  return (
    <Dialog title="New ignore rule" onClose={onClose}>
      <Form
        submit={dryRun ? "Create rule" : "Preview matches"}
        onSubmit={submit}
        actions={<Button onPress={onClose}>Cancel</Button>}
      >
        <SelectField
          name="match_type"
          label="Match by"
          options={Object.entries(MATCHES).map(([match, { label }]) => [match, label])}
          value={rule.match_type}
          onChange={({ target }) => setRule({ ...rule, match_type: target.value as Match })}
        />
        <TextField
          name="pattern"
          label="Pattern"
          required
          mono
          hint={`For example ${MATCHES[rule.match_type].example}. * matches any characters. Case matters, except for Azure.`}
          value={rule.pattern}
          onChange={({ target }) => setRule({ ...rule, pattern: target.value })}
        />
        <TextField name="note" label="Note" hint="Why these assets need no code." />
        {dryRun && <DryRun {...dryRun} />}
      </Form>
    </Dialog>
  );
}

function DryRun({ matched, examples }: Schema<"IgnoreRuleDryRun">): ReactNode {
  if (matched === 0) {
    return (
      <Notice role="status" tone="warning" title="This rule would ignore no asset now">
        It would still apply to assets that are found later. Rules never apply to assets in a state.
      </Notice>
    );
  }
  return (
    <Notice role="status" title={`This rule would ignore ${count(matched, "asset")}`}>
      <ul className={styles.list}>
        {examples.map((id) => (
          <li key={id}>
            <code>{id}</code>
          </li>
        ))}
        {matched > examples.length && <li>and {number(matched - examples.length)} more</li>}
      </ul>
    </Notice>
  );
}
