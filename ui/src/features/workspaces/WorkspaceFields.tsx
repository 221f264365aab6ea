import { type ComponentProps, type ReactNode, useId } from "react";
import { useAll, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { type Option, SelectField, TextArea, TextField } from "@/components/Fields";
import { FieldRow, Folded } from "@/components/Folded";
import type { FormValues } from "@/components/formValues";
import { AwsAccountField, NO_AWS_ACCOUNT } from "./AwsAccountField";

type Workspace = Schema<"Workspace">;
type Kind = Schema<"WorkspaceKind">;

export const KINDS: Record<Kind, string> = { terraform: "Terraform", helm: "Helm" };
export const TOOLS: Record<Schema<"Tool">, string> = { terraform: "Terraform", tofu: "OpenTofu" };
export const NAME_HINT = "Letters, digits and _ . / -";
const ENVIRONMENTS = ["dev", "staging", "preprod", "prod", "shared"];

/** The fields of a new or an existing workspace. Read them with `workspaceValues`. */
export function WorkspaceFields({ kind, workspace }: { kind: Kind; workspace?: Workspace }): ReactNode {
  const repositories = useRead("/api/v1/repositories", {});
  const aws = useAll("/api/v1/aws-accounts", {}).data ?? [];
  const azure = useAll("/api/v1/azure-subscriptions", {}).data ?? [];
  const gcp = useAll("/api/v1/gcp-projects", {}).data ?? [];
  const isTerraform = kind === "terraform";
  const field = (name: TextKey, label: string, fallback = "") => ({
    name,
    label,
    defaultValue: workspace?.[name] ?? fallback,
  });
  const cluster = (
    <ClusterField
      defaultValue={workspace?.cluster_id}
      hint={
        isTerraform
          ? "For the Kubernetes and Helm providers."
          : "Runs need one. Register clusters in Settings."
      }
    />
  );
  const accounts = (
    <FieldRow>
      <SelectField
        {...field("azure_subscription_id", "Azure subscription")}
        options={[["", "None"], ...azure.map(({ subscription_id: id, name }) => named(id, name))]}
      />
      <SelectField
        {...field("gcp_project_id", "GCP project")}
        options={[["", "None"], ...gcp.map(({ project_id: id, name }) => named(id, name))]}
      />
    </FieldRow>
  );
  return (
    <>
      <FieldRow>
        <TextField {...field("name", "Name")} hint={NAME_HINT} maxLength={255} required />
        <EnvironmentField defaultValue={workspace?.environment} required />
      </FieldRow>
      <SuggestingField
        {...field("repo_url", "Repository URL")}
        suggestions={repositories.data?.items.map(({ url }) => url) ?? []}
        placeholder="https://git.example.com/infrastructure.git"
        required={workspace?.repo_url !== ""}
        mono
      />
      <FieldRow>
        <TextField
          {...field("repo_ref", "Branch", "main")}
          hint="Or a tag, as refs/tags/NAME."
          required
          mono
        />
        <TextField
          {...field("tf_working_dir", "Directory", ".")}
          hint={
            isTerraform
              ? "The root module; . is the top of the repository."
              : "The directory with plumbline.yaml."
          }
          required
          mono
        />
      </FieldRow>
      {!isTerraform && (
        <>
          {cluster}
          <Folded title="Credentials for AKS or GKE" open={Boolean(workspace)}>
            {accounts}
          </Folded>
        </>
      )}
      <FieldRow>
        <AwsAccountField defaultValue={workspace?.aws_account_id ?? NO_AWS_ACCOUNT} />
        <TextField {...field("region", "Region", "global")} hint="Such as eu-west-1, or global." required />
      </FieldRow>
      <TextArea
        name="tags"
        label="Tags"
        hint="One key=value per line."
        defaultValue={Object.entries(workspace?.tags ?? {})
          .map(([key, value]) => `${key}=${value}`)
          .join("\n")}
        mono
      />
      {isTerraform && (
        <>
          <Folded title="Tool and var files" open={Boolean(workspace)}>
            <FieldRow>
              <SelectField {...field("tool", "Tool", "terraform")} options={Object.entries(TOOLS)} />
              <TextField {...field("tool_version", "Version")} placeholder="Newest available" />
              <TextField {...field("terraform_workspace", "Terraform workspace")} placeholder="default" />
            </FieldRow>
            <VarFilesField files={workspace?.var_files} />
          </Folded>
          <Folded title="Other credentials" open={Boolean(workspace)}>
            <FieldRow>
              <SelectField
                {...field("state_aws_account_id", "Credentials of another AWS account")}
                options={[["", "None"], ...aws.map(({ account_id: id, name }) => named(id, name))]}
              />
              {cluster}
            </FieldRow>
            {accounts}
          </Folded>
          <Folded title="State storage" open={Boolean(workspace)}>
            <FieldRow>
              <SelectField
                {...field("state_backend", "Store new state in", "automatic")}
                options={[
                  ["automatic", "The account's bucket, if it has one"],
                  ["platform", "Plumbline's object store"],
                  ["s3", "Amazon S3"],
                  ["azureblob", "Azure Blob Storage"],
                  ["gcs", "Google Cloud Storage"],
                ]}
              />
              <SelectField
                {...field("state_writes", "Who can write the state", "runs_only")}
                options={[
                  ["runs_only", "Only runs"],
                  ["runs_and_people", "Runs, and users with Terraform"],
                ]}
              />
            </FieldRow>
          </Folded>
        </>
      )}
    </>
  );
}

type TextKey = {
  [K in keyof Workspace]-?: Workspace[K] extends string | null | undefined ? K : never;
}[keyof Workspace];

/** The body of a request that creates or updates a workspace. It has only the fields that the form shows. */
export function workspaceValues(values: FormValues, kind: Kind): Omit<Schema<"NewWorkspace">, "kind"> {
  const orNull = (name: string) => values.optional(name) ?? null;
  return {
    name: values.text("name"),
    environment: values.text("environment"),
    repo_url: values.text("repo_url"),
    repo_ref: values.text("repo_ref"),
    tf_working_dir: values.text("tf_working_dir"),
    aws_account_id: values.text("aws_account_id"),
    region: values.text("region"),
    tags: values.pairs("tags"),
    cluster_id: orNull("cluster_id"),
    azure_subscription_id: orNull("azure_subscription_id"),
    gcp_project_id: orNull("gcp_project_id"),
    ...(kind === "terraform" && {
      tool: values.text<Schema<"Tool">>("tool"),
      tool_version: orNull("tool_version"),
      terraform_workspace: orNull("terraform_workspace"),
      var_files: values.lines("var_files"),
      state_aws_account_id: orNull("state_aws_account_id"),
      state_backend: values.text<Schema<"StateBackend">>("state_backend"),
      state_writes: values.text<Schema<"StateWrites">>("state_writes"),
    }),
  };
}

export function EnvironmentField(
  field: Pick<ComponentProps<"input">, "defaultValue" | "required" | "placeholder">,
): ReactNode {
  const inUse = useRead("/api/v1/workspaces/facets", {}).data?.environments ?? [];
  return (
    <SuggestingField
      name="environment"
      label="Environment"
      hint="Approval rules and promotions depend on it."
      suggestions={[...inUse.map(({ value }) => value), ...ENVIRONMENTS]}
      {...field}
    />
  );
}

export function ClusterField({
  defaultValue,
  hint,
  empty = "None",
}: {
  defaultValue?: string | null;
  hint: string;
  /** The label of the option that selects no cluster. */
  empty?: string;
}): ReactNode {
  const clusters = useAll("/api/v1/clusters", {}).data ?? [];
  return (
    <SelectField
      name="cluster_id"
      label="Kubernetes cluster"
      hint={hint}
      defaultValue={defaultValue ?? ""}
      options={[["", empty], ...clusters.map(({ id, name }): Option => [id, name])]}
    />
  );
}

export function VarFilesField({ files = [] }: { files?: string[] }): ReactNode {
  return (
    <TextArea
      name="var_files"
      label="Var files"
      hint="One path per line, relative to the directory. Later files win."
      defaultValue={files.join("\n")}
      rows={2}
      mono
    />
  );
}

export function SuggestingField({
  suggestions,
  ...field
}: ComponentProps<typeof TextField> & { suggestions: string[] }): ReactNode {
  const id = useId();
  return (
    <>
      <TextField {...field} list={id} />
      <datalist id={id}>
        {Array.from(new Set(suggestions), (value) => (
          <option key={value} value={value} />
        ))}
      </datalist>
    </>
  );
}

function named(id: string, name: string): Option {
  return [id, `${name} (${id})`];
}
