import type { ReactNode } from "react";
import { useAll, useApi, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { LinkButton } from "@/components/Button";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { SelectField, TextArea, TextField } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { Notice } from "@/components/Status";
import { SelectorChanges, useAccessConfirmation } from "@/features/workspaces/SelectorChanges";

type Props = { workspace: Schema<"Workspace"> };

/** The settings that can differ in the target. Each is offered if the source has it. */
const TARGET_FIELDS = [
  ["aws_account_id", "AWS account"],
  ["region", "Region"],
  ["state_aws_account_id", "Credentials of another AWS account"],
  ["azure_subscription_id", "Azure subscription ID"],
  ["gcp_project_id", "GCP project ID"],
  ["terraform_workspace", "Terraform workspace"],
] as const;

/** Shown if the promotion order has an environment after the workspace's. */
export function PromoteButton({ workspace }: Props): ReactNode {
  const order = useRead("/api/v1/integrations/promotion", {}).data?.environments;
  const chain = order?.split(",").map((name) => name.trim()) ?? [];
  const position = chain.indexOf(workspace.environment);
  const next = position < 0 ? undefined : chain[position + 1];
  return (
    next && (
      <DialogButton label={`Promote to ${next}`}>
        {(close) => <PromotionDialog workspace={workspace} next={next} onClose={close} />}
      </DialogButton>
    )
  );
}

function PromotionDialog({ workspace, next, onClose }: Props & { next: string; onClose(): void }): ReactNode {
  const [api, access] = [useApi(), useAccessConfirmation()];
  const query = { environment: next, kind: workspace.kind, order: "name" as const, limit: 200 };
  const inNext = useAll("/api/v1/workspaces", { query }).data ?? [];
  const targets = inNext.filter(({ repo_url }) => repo_url === workspace.repo_url);
  const hasCluster = workspace.kind === "helm" || Boolean(workspace.cluster_id);
  const clusters = useAll("/api/v1/clusters", {}, { enabled: hasCluster }).data ?? [];
  function promote(values: FormValues): Promise<Schema<"Promotion">> {
    const names = [
      ...TARGET_FIELDS.map(([name]) => name),
      "target_workspace_id",
      "cluster_id",
      "branch",
      "message",
    ];
    const files = values.optional("var_files");
    const body = {
      ...Object.fromEntries(names.map((name) => [name, values.optional(name)])),
      var_files: files === undefined ? undefined : files === "none" ? [] : values.lines("var_files"),
    };
    return access.send(values, (confirmation) =>
      api.post("/api/v1/environments/{id}/promote", {
        path: { id: workspace.id },
        body: { ...body, ...confirmation },
      }),
    );
  }
  return (
    <FormDialog
      title={`Promote ${workspace.name} to ${next}`}
      submit="Promote"
      onSubmit={promote}
      result={(promotion) => <Result promotion={promotion} />}
      onClose={onClose}
    >
      <p>Plans the commit that was last applied here in {next}. The run waits for approval.</p>
      <p>
        The target is the {next} workspace of this repository whose directory or name differs at most by the
        environment. If there is none, this workspace is copied without its state, secrets and variable sets.
        Enter what differs in the copy.
      </p>
      {targets.length > 0 && (
        <SelectField
          name="target_workspace_id"
          label="Target"
          options={[
            ["", "Automatic"],
            ...targets.map(({ id, name, tf_working_dir }) => [id, `${name} (${tf_working_dir})`] as const),
          ]}
        />
      )}
      {TARGET_FIELDS.filter(([name]) => workspace[name]).map(([name, label]) => (
        <TextField
          key={name}
          name={name}
          label={label}
          {...(name === "terraform_workspace"
            ? { hint: "Required to create the target." }
            : { placeholder: workspace[name] ?? "" })}
        />
      ))}
      {hasCluster && (
        <SelectField
          name="cluster_id"
          label="Kubernetes cluster"
          options={[["", "Unchanged"], ...clusters.map(({ id, name }) => [id, name] as const)]}
          hint={workspace.kind === "helm" && "A new Helm workspace needs its own cluster."}
        />
      )}
      {Boolean(workspace.var_files?.length) && (
        <TextArea
          name="var_files"
          label="Var files"
          mono
          rows={2}
          hint='Required to create the target. One path per line, or "none".'
        />
      )}
      <TextField
        name="branch"
        label="Branch"
        mono
        hint="Plans this branch's latest commit instead of the applied commit."
      />
      <TextField name="message" label="Message" />
      {access.field}
    </FormDialog>
  );
}

function Result({ promotion }: { promotion: Schema<"Promotion"> }): ReactNode {
  const { path } = useUnit();
  const warnings = [
    ["Both environments use the same", promotion.shared_with_source],
    ["Set these secrets in the target", promotion.variables_not_copied],
    ["These variable sets are not attached to the target", promotion.variable_sets_not_attached],
  ] as const;
  return (
    <>
      <Notice tone="good" role="status">
        Started a run in the {promotion.created ? "new" : "existing"} {promotion.promoted_to} workspace.
      </Notice>
      <SelectorChanges changes={promotion.selectors} />
      {warnings.map(
        ([title, names]) =>
          names.length > 0 && (
            <Notice key={title} tone="warning" title={title}>
              {names.join(", ")}
            </Notice>
          ),
      )}
      <div className="row">
        <LinkButton variant="primary" href={path(`runs/${promotion.run_id}`)}>
          View run
        </LinkButton>
        <LinkButton href={path(`workspaces/${promotion.workspace_id}`)}>View workspace</LinkButton>
      </div>
    </>
  );
}
