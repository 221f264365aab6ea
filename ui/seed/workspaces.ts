import { randomBytes } from "node:crypto";
import { type Api, byId, data, type Schemas } from "./lib/api";
import { createWorkspace, type Workspace } from "./lib/workspaces";

const ACCOUNTS: Record<string, string> = {
  prod: "111111111111",
  staging: "222222222222",
  dev: "333333333333",
};

const STACKS = {
  "network-prod": { dir: "aws/prod/eu-west-1/network", tags: { team: "platform", tier: "critical" } },
  "orders-prod": { dir: "aws/prod/eu-west-1/orders", tags: { team: "orders", tier: "critical" } },
  "cdn-prod": { dir: "aws/prod/us-east-1/cdn", tags: { team: "web" } },
  "network-staging": { dir: "aws/staging/eu-west-1/network", tags: { team: "platform" } },
  "search-staging": { dir: "aws/staging/eu-west-1/search", tags: { team: "web" } },
  "analytics-dev": { dir: "aws/dev/eu-central-1/analytics", tags: { team: "data" } },
  dns: { dir: "global/dns", tags: { team: "platform", tier: "critical" } },
  "storefront-prod": { dir: "kubernetes/prod/storefront", tags: { team: "web", tier: "critical" } },
  "storefront-staging": { dir: "kubernetes/staging/storefront", tags: { team: "web" } },
};

/** Workspace IDs by name. */
export type Workspaces = Record<keyof typeof STACKS, string>;

export async function createWorkspaces(
  admin: Api,
  repoUrl: string,
  tool: Workspace["tool"],
): Promise<Workspaces> {
  const clusters = await data(admin.GET("/api/v1/clusters"));
  const cluster = clusters.items.find(({ name }) => name === "local");
  if (!cluster)
    throw new Error("the example cluster 'local' is not registered in the business unit 'default'");

  function target(dir: string): Omit<Schemas["NewWorkspace"], "name" | "repo_url"> {
    const [platform, environment = "", region] = dir.split("/");
    if (platform === "kubernetes") return { environment, kind: "helm", cluster_id: cluster?.id };
    if (platform === "aws") return { environment, tool, region, aws_account_id: ACCOUNTS[environment] };
    return { environment: "shared", tool };
  }

  const created = Object.entries(STACKS).map(async ([name, { dir, tags }]) => {
    const body = { name, tags, repo_url: repoUrl, tf_working_dir: dir, ...target(dir) };
    return [name, (await createWorkspace(admin, body)).id] as const;
  });
  return Object.fromEntries(await Promise.all(created)) as Workspaces;
}

/** Sets variables at every level, so that `orders-prod` inherits some values and overrides another. */
export async function createVariables(admin: Api, workspaces: Workspaces): Promise<void> {
  await admin.POST("/api/v1/variables", {
    body: {
      key: "AWS_MAX_ATTEMPTS",
      value: "10",
      category: "env",
      description: "Retries of throttled requests",
    },
  });

  const set = await data(
    admin.POST("/api/v1/variable-sets", {
      body: { name: "production-defaults", description: "Defaults for production services" },
    }),
  );
  for (const body of [
    { key: "log_level", value: "warn" },
    { key: "api_replicas", value: "2", is_hcl: true },
  ]) {
    await admin.POST("/api/v1/variable-sets/{id}/variables", { ...byId(set.id), body });
  }
  await admin.PUT("/api/v1/variable-sets/{id}/workspaces/{workspace_id}", {
    params: { path: { id: set.id, workspace_id: workspaces["orders-prod"] } },
  });

  for (const body of [
    { key: "api_replicas", value: "4", is_hcl: true, description: "Sized for the evening peak" },
    { key: "database_password", value: randomBytes(18).toString("hex"), is_secret: true },
  ]) {
    await admin.POST("/api/v1/workspaces/{id}/variables", { ...byId(workspaces["orders-prod"]), body });
  }
}
