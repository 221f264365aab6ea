import type { Schema } from "@/api/types";
import type { AnyField, FieldOf } from "../fieldSpecs";

/** What the cloud accounts and clusters have in common. */
export type Account = Pick<Schema<"Cluster">, "id" | "name" | "description" | "version" | "updated_at">;

export interface Method<Field = AnyField> {
  label: string;
  hint?: string;
  fields: Field[];
  /** The cloud must trust the tokens that Plumbline issues, so only a run can test the account. */
  isFederated?: boolean;
}

export interface Kind<View = Account, Field = AnyField> {
  /** Also the URL parameter that selects an account. */
  route: "aws-accounts" | "azure-subscriptions" | "gcp-projects" | "clusters";
  noun: string;
  /** The ID in the cloud, which cannot be changed. */
  identifier?: Field;
  fields: Field[];
  /** The first is the default. */
  methods: Record<string, Method<Field>>;
  methodOf(account: View): string;
  /** Optional fields, folded away until one has a value. */
  groups: { title: string; hint?: string; fields: Field[] }[];
  columns: { header: string; text(account: View): string | null | undefined }[];
}

const NAME = { name: "name", label: "Name", required: true } as const;
const DESCRIPTION = { name: "description", label: "Description" } as const;
const STATE_HINT =
  "New state versions of the linked workspaces are stored here instead of in Plumbline's object store. Existing versions are not moved, so keep an earlier bucket and its permissions. Do not let a lifecycle rule expire objects. This does not work with workload identity.";
const FEDERATED = {
  label: "Workload identity",
  hint: "Runs exchange a short-lived OIDC token from Plumbline. No secret is stored.",
  isFederated: true,
};

type AwsField = FieldOf<Schema<"NewAwsAccount">>;

const AWS_KEYS: AwsField[] = [
  { name: "access_key_id", label: "Access key ID", type: "secret", required: true },
  { name: "secret_access_key", label: "Secret access key", type: "secret", required: true },
];
const AWS_ROLES: AwsField[] = [
  {
    name: "plan_role_arn",
    label: "Plan role ARN",
    required: true,
    mono: true,
    placeholder: "arn:aws:iam::123456789012:role/plan",
  },
  {
    name: "apply_role_arn",
    label: "Apply role ARN",
    required: true,
    mono: true,
    hint: "It can be the same role.",
  },
  {
    name: "session_duration_seconds",
    label: "Session duration in seconds",
    type: "number",
    required: true,
    initial: "3600",
  },
  {
    name: "session_policy",
    label: "Session policy",
    type: "json",
    multiline: true,
    hint: "An IAM policy that restricts every session.",
  },
];

export const AWS: Kind<Schema<"AwsAccount">, AwsField> = {
  route: "aws-accounts",
  noun: "AWS account",
  identifier: {
    name: "account_id",
    label: "Account ID",
    required: true,
    mono: true,
    placeholder: "123456789012",
  },
  fields: [
    NAME,
    DESCRIPTION,
    { name: "default_region", label: "Default region", required: true, initial: "us-east-1", mono: true },
  ],
  methods: {
    roles: {
      label: "IAM roles",
      hint: "Executors assume the roles with their own IAM role. No secret is stored.",
      fields: AWS_ROLES,
    },
    oidc: {
      ...FEDERATED,
      fields: [
        {
          name: "oidc_audience",
          label: "Audience",
          required: true,
          initial: "sts.amazonaws.com",
          mono: true,
        },
        ...AWS_ROLES,
      ],
    },
    keysAndRoles: {
      label: "Access keys and IAM roles",
      hint: "Executors assume the roles with an IAM user's keys.",
      fields: [...AWS_KEYS, ...AWS_ROLES],
    },
    keys: {
      label: "Access keys",
      hint: "Plans and applies use an IAM user's keys directly.",
      fields: AWS_KEYS,
    },
  },
  methodOf({ oidc_audience, access_key_id, plan_role_arn }) {
    if (!access_key_id.configured) return oidc_audience ? "oidc" : "roles";
    return plan_role_arn ? "keysAndRoles" : "keys";
  },
  groups: [
    {
      title: "State bucket",
      hint: STATE_HINT,
      fields: [
        { name: "state_bucket", label: "S3 bucket", mono: true },
        {
          name: "state_bucket_region",
          label: "Bucket region",
          required: true,
          initial: "us-east-1",
          mono: true,
        },
      ],
    },
    {
      title: "Advanced",
      fields: [
        {
          name: "aws_profile_name",
          label: "Profile name",
          mono: true,
          hint: "For code that sets the AWS provider's profile argument.",
        },
        {
          name: "resource_explorer_view_arn",
          label: "Resource Explorer view ARN",
          mono: true,
          hint: "With a view that includes tags, inventory scans also find untagged resources.",
        },
      ],
    },
  ],
  columns: [
    { header: "Region", text: (account) => account.default_region },
    { header: "State bucket", text: (account) => account.state_bucket },
  ],
};

export const AZURE: Kind<Schema<"AzureSubscription">, FieldOf<Schema<"NewAzureSubscription">>> = {
  route: "azure-subscriptions",
  noun: "Azure subscription",
  identifier: { name: "subscription_id", label: "Subscription ID", required: true, mono: true },
  fields: [
    NAME,
    DESCRIPTION,
    { name: "tenant_id", label: "Tenant ID", required: true, mono: true },
    { name: "client_id", label: "Client ID", required: true, mono: true },
    { name: "default_location", label: "Default location", required: true, initial: "eastus", mono: true },
  ],
  methods: {
    secret: {
      label: "Client secret",
      hint: "Runs sign in as the service principal with a stored secret.",
      fields: [{ name: "client_secret", label: "Client secret", type: "secret", required: true }],
    },
    oidc: {
      ...FEDERATED,
      fields: [
        {
          name: "oidc_audience",
          label: "Audience",
          required: true,
          initial: "api://AzureADTokenExchange",
          mono: true,
        },
      ],
    },
  },
  methodOf: (subscription) => (subscription.oidc_audience ? "oidc" : "secret"),
  groups: [
    {
      title: "State container",
      hint: STATE_HINT,
      fields: [
        { name: "state_storage_account", label: "Storage account", mono: true },
        { name: "state_container", label: "Blob container", mono: true },
      ],
    },
  ],
  columns: [
    { header: "Location", text: (subscription) => subscription.default_location },
    { header: "State container", text: (subscription) => subscription.state_container },
  ],
};

export const GCP: Kind<Schema<"GcpProject">, FieldOf<Schema<"NewGcpProject">>> = {
  route: "gcp-projects",
  noun: "GCP project",
  identifier: { name: "project_id", label: "Project ID", required: true, mono: true },
  fields: [
    NAME,
    DESCRIPTION,
    { name: "default_region", label: "Default region", required: true, initial: "us-central1", mono: true },
  ],
  methods: {
    key: {
      label: "Service account key",
      hint: "Runs act as the service account with a stored key.",
      fields: [
        {
          name: "service_account_json",
          label: "Key file",
          type: "secret",
          multiline: true,
          required: true,
          hint: "Paste the JSON.",
        },
      ],
    },
    oidc: {
      ...FEDERATED,
      fields: [
        {
          name: "workload_identity_provider",
          label: "Workload identity provider",
          required: true,
          mono: true,
          hint: "projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/PROVIDER",
        },
        { name: "client_email", label: "Service account email", required: true, mono: true },
      ],
    },
  },
  methodOf: (project) => (project.workload_identity_provider ? "oidc" : "key"),
  groups: [
    {
      title: "State bucket",
      hint: STATE_HINT,
      fields: [
        { name: "state_bucket", label: "Cloud Storage bucket", mono: true },
        { name: "state_prefix", label: "Object prefix", mono: true },
      ],
    },
  ],
  columns: [
    { header: "Region", text: (project) => project.default_region },
    { header: "State bucket", text: (project) => project.state_bucket },
  ],
};

export function clusterKind(
  awsAccounts: Schema<"AwsAccount">[],
): Kind<Schema<"Cluster">, FieldOf<Schema<"NewCluster">>> {
  const accounts = awsAccounts.map(
    ({ account_id, name }) => [account_id, `${name} (${account_id})`] as const,
  );
  return {
    route: "clusters",
    noun: "cluster",
    fields: [
      NAME,
      DESCRIPTION,
      {
        name: "default_namespace",
        label: "Default namespace",
        required: true,
        initial: "default",
        mono: true,
      },
    ],
    methods: {
      kubeconfig: {
        label: "Kubeconfig",
        fields: [
          {
            name: "kubeconfig",
            label: "Kubeconfig",
            type: "secret",
            multiline: true,
            required: true,
            hint: "Paste the output of kubectl config view --minify --flatten. Only the current context is stored.",
          },
          {
            name: "aws_account_id",
            label: "AWS account for EKS",
            options: [["", "None"], ...accounts],
            hint: "Executors create EKS tokens with this account's credentials.",
          },
          { name: "allow_insecure_tls", label: "Allow skipping TLS verification", type: "flag" },
        ],
      },
    },
    methodOf: () => "kubeconfig",
    groups: [],
    columns: [
      { header: "API server", text: (cluster) => cluster.server_url },
      { header: "Namespace", text: (cluster) => cluster.default_namespace },
    ],
  };
}

/** All kinds have the same routes, so one of them provides the types. */
export function pathOf(kind: Kind): "/api/v1/clusters" {
  return `/api/v1/${kind.route as "clusters"}`;
}
