import { type ReactNode, useState } from "react";
import { useApi, usePages } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Empty } from "@/components/Await";
import { Command } from "@/components/Code";
import { Dialog, DialogButton, FormDialog } from "@/components/Dialog";
import { SelectField, TextArea, TextField } from "@/components/Fields";
import { Menu } from "@/components/Menu";
import { NameCell } from "@/components/NameCell";
import { Facts } from "@/components/Page";
import { Notice } from "@/components/Status";
import { PagedTable } from "@/components/Table";
import { AccessCell, AccessFields, accessOf } from "./access";

type Rule = Schema<"TrustRuleView">;

const SYSTEMS = [
  {
    name: "GitHub Actions",
    issuer: "https://token.actions.githubusercontent.com",
    subject: "repo:OWNER/REPO:ref:refs/heads/main",
  },
  {
    name: "GitLab",
    issuer: "https://gitlab.com",
    subject: "project_path:GROUP/PROJECT:ref_type:branch:ref:main",
  },
  { name: "Other", issuer: "", subject: "" },
];

export function TrustRules(): ReactNode {
  const rules = usePages("/api/v1/ci-trust-rules", {});
  return (
    <>
      <div className="row spread">
        <p className="muted">A CI job that matches a rule exchanges its OIDC token for a short-lived key.</p>
        <DialogButton label="Create trust rule" variant="primary" icon="plus">
          {(close) => <CreateRule onClose={close} />}
        </DialogButton>
      </div>
      <PagedTable
        label="CI trust rules"
        query={rules}
        rowKey={({ id }) => id}
        empty={
          <Empty title="No CI trust rules">
            With a rule, your CI system does not need to store an API key.
          </Empty>
        }
        columns={[
          { header: "Name", cell: (rule) => <NameCell>{rule.name}</NameCell> },
          {
            header: "Accepted tokens",
            cell: (rule) => (
              <NameCell note={rule.issuer}>
                <code className="prose">{[rule.subject, ...claimsOf(rule)].join("\n")}</code>
              </NameCell>
            ),
          },
          { header: "Access", secondary: true, cell: (rule) => <AccessCell {...rule} /> },
          { header: "Key lifetime", secondary: true, cell: (rule) => `${rule.key_minutes} min` },
          { header: "", cell: (rule) => <Actions rule={rule} /> },
        ]}
      />
    </>
  );
}

function claimsOf({ claims }: Rule): string[] {
  return Object.entries(claims).map(([name, value]) => `${name}=${value}`);
}

function Actions({ rule }: { rule: Rule }): ReactNode {
  const api = useApi();
  return (
    <Menu
      label={`Actions for ${rule.name}`}
      entries={[
        {
          label: "Use in a job",
          dialog: (close) => (
            <Dialog title={`Use ${rule.name} in a job`} onClose={close}>
              <Instructions rule={rule} />
            </Dialog>
          ),
        },
        {
          label: "Delete",
          dialog: (close) => (
            <FormDialog
              title={`Delete ${rule.name}`}
              submit="Delete"
              danger
              onClose={close}
              onSubmit={() => api.delete("/api/v1/ci-trust-rules/{id}", { path: { id: rule.id } })}
            >
              <p>The keys that it issued are revoked immediately, including those of running jobs.</p>
            </FormDialog>
          ),
        },
      ]}
    />
  );
}

function Instructions({ rule }: { rule: Rule }): ReactNode {
  const { slug } = useUnit();
  const script = String.raw`export PLUMB_SERVER=${location.origin}
PLUMB_API_KEY=$(curl -fsS --retry 5 --json "{
  \"token\": \"$ID_TOKEN\",
  \"business_unit\": \"${slug}\",
  \"trust_rule_id\": \"${rule.id}\"
}" "$PLUMB_SERVER/api/v1/auth/ci-token" | jq -r .token)
export PLUMB_API_KEY`;
  return (
    <>
      {rule.warnings.map((warning) => (
        <Notice key={warning} tone="warning">
          {warning}
        </Notice>
      ))}
      <p>
        Put the job's OIDC token in <code>ID_TOKEN</code>, and exchange it for a key.
      </p>
      <Facts
        items={[
          ["Issuer", <code>{rule.issuer}</code>],
          ["Audience", <code>{rule.audience}</code>],
        ]}
      />
      <Command text={script} label="Copy script" />
    </>
  );
}

function CreateRule({ onClose }: { onClose(): void }): ReactNode {
  const api = useApi();
  const [system, setSystem] = useState(SYSTEMS[0]);
  return (
    <FormDialog
      title="Create a CI trust rule"
      submit="Create rule"
      onClose={onClose}
      onSubmit={(values) =>
        api.post("/api/v1/ci-trust-rules", {
          body: {
            name: values.text("name"),
            issuer: values.text("issuer"),
            audience: values.text("audience"),
            subject: values.text("subject"),
            claims: values.pairs("claims"),
            key_minutes: values.number("key_minutes"),
            ...accessOf(values),
          },
        })
      }
      result={(rule) => <Instructions rule={rule} />}
    >
      <TextField name="name" label="Name" required autoFocus />
      <SelectField
        name="system"
        label="CI system"
        options={SYSTEMS.map(({ name }) => name)}
        onChange={({ target }) => setSystem(SYSTEMS[target.selectedIndex])}
      />
      <TextField
        key={system?.name}
        name="issuer"
        label="Issuer"
        defaultValue={system?.issuer}
        required
        mono
      />
      <TextField name="audience" label="Audience" defaultValue={location.origin} required mono />
      <TextField
        name="subject"
        label="Subject"
        placeholder={system?.subject}
        hint="* matches any text without a colon. A subject that matches pull requests admits anyone who can open one, so give it at most plan access."
        required
        mono
      />
      <TextArea name="claims" label="Other required claims" hint="One name=value per line." rows={2} mono />
      <AccessFields capability="plan" />
      <TextField
        name="key_minutes"
        label="Key lifetime in minutes"
        hint="5 to 120."
        defaultValue="15"
        inputMode="numeric"
        required
      />
    </FormDialog>
  );
}
