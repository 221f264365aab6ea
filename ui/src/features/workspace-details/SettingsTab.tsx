import type { ReactNode } from "react";
import { useApi, usePages, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useGoTo } from "@/app/location";
import { useUnit } from "@/app/user";
import { CopyButton } from "@/components/Code";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { Checkbox } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { Facts, Section } from "@/components/Page";
import { Notice } from "@/components/Status";
import { Time } from "@/components/Time";
import { BackendSettings } from "@/features/state/KeptBackend";
import { showingChanges, useAccessConfirmation } from "@/features/workspaces/SelectorChanges";
import { WorkspaceFields, workspaceValues } from "@/features/workspaces/WorkspaceFields";
import { count } from "@/text/format";
import { AgentPool } from "./AgentPool";
import { AwsProfiles } from "./AwsProfiles";
import { EarlyDiffSetting } from "./EarlyDiffSetting";
import { ExecutionMode } from "./ExecutionMode";
import { ExecutorProfile } from "./ExecutorProfile";
import { GitSettings } from "./GitSettings";
import { IdentityTokens } from "./IdentityTokens";
import { PlanStart } from "./PlanStart";
import { Programs } from "./Programs";
import styles from "./SettingsTab.module.css";
import { Uploads } from "./Uploads";

type Props = { workspace: Schema<"Workspace"> };

const STATE_STORES: Record<Schema<"StateBackend">, string> = {
  automatic: "The account's bucket, if it has one",
  platform: "Plumbline's object store",
  s3: "Amazon S3",
  azureblob: "Azure Blob Storage",
  gcs: "Google Cloud Storage",
};

export function SettingsTab({ workspace }: Props): ReactNode {
  const isAdmin = useUnit().can("administer_workspaces");
  return (
    <div className={styles.sections}>
      <General workspace={workspace} />
      <Section title="Triggers">
        {workspace.repo_url && <GitSettings id={workspace.id} />}
        {workspace.repo_url && <PlanStart workspace={workspace} />}
        <Uploads workspace={workspace} />
      </Section>
      <Section title="Execution">
        {workspace.kind === "terraform" && (
          <>
            <BackendSettings workspace={workspace} />
            <ExecutionMode workspace={workspace} />
            <EarlyDiffSetting workspace={workspace} />
            <Programs workspace={workspace} />
            <AwsProfiles workspace={workspace} />
            <IdentityTokens workspace={workspace} />
          </>
        )}
        <AgentPool workspace={workspace} />
        <ExecutorProfile workspace={workspace} />
      </Section>
      {isAdmin && <Deletion workspace={workspace} />}
    </div>
  );
}

function EditDialog({ workspace, onClose }: Props & { onClose(): void }): ReactNode {
  const [api, access] = [useApi(), useAccessConfirmation()];
  const { id, kind } = workspace;
  const save = (values: FormValues) =>
    access.send(values, (confirmation) =>
      api.put("/api/v1/workspaces/{id}", {
        path: { id },
        body: {
          ...workspaceValues(values, kind),
          // Sending an unchanged environment would confirm a guess.
          ...(values.text("environment") === workspace.environment && { environment: undefined }),
          ...confirmation,
        },
        version: values.version,
      }),
    );
  return (
    <FormDialog
      title={`Edit ${workspace.name}`}
      wide
      submit="Save settings"
      version={workspace.version}
      onSubmit={save}
      {...showingChanges}
      onClose={onClose}
    >
      <WorkspaceFields kind={kind} workspace={workspace} />
      {access.field}
    </FormDialog>
  );
}

function General({ workspace }: Props): ReactNode {
  const { id, kind, cluster_id } = workspace;
  const isTerraform = kind === "terraform";
  const cluster = useRead(
    "/api/v1/clusters/{id}",
    { path: { id: cluster_id ?? "" } },
    { enabled: Boolean(cluster_id) },
  );
  const code = (text?: string | null) => text && <code className="prose">{text}</code>;
  return (
    <Section
      title="General"
      actions={
        useUnit().can("administer_workspaces") && (
          <DialogButton label="Edit settings">
            {(close) => <EditDialog workspace={workspace} onClose={close} />}
          </DialogButton>
        )
      }
    >
      <Facts
        items={[
          [
            "ID",
            <span className="row">
              {code(id)} <CopyButton text={id} label="Copy ID" />
            </span>,
          ],
          ["Repository", code(workspace.repo_url) || "None"],
          ["Branch", workspace.repo_url && code(workspace.repo_ref)],
          ["Directory", code(workspace.tf_working_dir)],
          ["Var files", code(workspace.var_files?.join("\n"))],
          ["Terraform workspace", code(workspace.terraform_workspace)],
          ["Tool version", isTerraform && (workspace.tool_version ?? "Newest available")],
          ["AWS account", workspace.aws_account_id !== "global" && workspace.aws_account_id],
          ["Region", workspace.region !== "global" && workspace.region],
          ["AWS credentials of", workspace.state_aws_account_id],
          ["Azure subscription", workspace.azure_subscription_id],
          ["GCP project", workspace.gcp_project_id],
          [
            "Cluster",
            cluster_id
              ? (cluster.data?.name ?? cluster.error?.message)
              : !isTerraform && "None. Runs need one.",
          ],
          ["State storage", isTerraform && STATE_STORES[workspace.state_backend]],
          [
            "State writes",
            isTerraform &&
              !workspace.external_state &&
              (workspace.state_writes === "runs_only" ? "Only runs" : "Runs, and users with Terraform"),
          ],
          ["Created", <Time at={workspace.created_at} exact />],
        ]}
      />
    </Section>
  );
}

function FileRetention(): ReactNode {
  const settings = useRead("/api/v1/runtime-config", {}).data;
  const period = !settings
    ? "for as long as the installation’s retention settings specify"
    : settings["retention.enabled"]?.value
      ? `for ${count(Number(settings["retention.deleted_days"]?.value), "day")}`
      : "until a superadmin turns on retention.enabled";
  const text = `Its files, including any secrets, stay in the object store ${period}.`;
  return <p>{text} Bucket versioning keeps them longer.</p>;
}

function QuarantineWarning({ id }: { id: string }): ReactNode {
  const { data } = usePages("/api/v1/workspaces/{id}/quarantined-states", { path: { id } });
  if (!data?.some((state) => !state.resolution)) return null;
  return <Notice tone="warning">A quarantined state may have resources that the current state lacks.</Notice>;
}

function Deletion({ workspace: { id, name, kind, resource_count, external_state } }: Props): ReactNode {
  const api = useApi();
  const goTo = useGoTo();
  const { path } = useUnit();
  const isTerraform = kind === "terraform";
  async function remove(values: FormValues): Promise<void> {
    await api.delete("/api/v1/workspaces/{id}", { path: { id }, query: { force: values.flag("force") } });
    goTo(path("workspaces"), { replace: true });
  }
  return (
    <Section
      title="Deletion"
      description="Deleting a workspace does not destroy its infrastructure. To remove that too, apply a destroy run first."
      actions={
        <DialogButton label="Delete workspace" variant="danger">
          {(close) => (
            <FormDialog
              title={`Delete ${name}?`}
              submit="Delete workspace"
              danger
              confirmText={name}
              onSubmit={remove}
              onClose={close}
            >
              <p>
                {isTerraform
                  ? "Its runs, variables, schedules and state history cannot be restored."
                  : "Its runs and schedules are deleted and cannot be restored. An installed release stays in the cluster."}
              </p>
              <FileRetention />
              <p>Any approval rule that is limited to this workspace is deleted with it.</p>
              {external_state && <p>The state in its own backend is not changed.</p>}
              {resource_count && !external_state ? (
                <Notice tone="warning">The state still has {count(resource_count, "resource")}.</Notice>
              ) : null}
              {isTerraform && <QuarantineWarning id={id} />}
              {isTerraform && !external_state && (
                <Checkbox
                  name="force"
                  label="Delete even if the state has resources"
                  hint="They keep existing, but are no longer managed."
                />
              )}
            </FormDialog>
          )}
        </DialogButton>
      }
    />
  );
}
