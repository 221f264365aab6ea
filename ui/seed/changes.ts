import { setScanMode } from "./governance";
import { byId, data } from "./lib/api";
import type { Repository } from "./lib/git";
import type { Installation } from "./lib/installation";
import { patchObject } from "./lib/kubernetes";
import { advance, approve, getRun, type RunRequest, startRun, waitForRun } from "./lib/runs";
import type { Team } from "./lib/users";
import { waitFor, waitForTask } from "./lib/wait";
import { sourceFiles } from "./sources";
import type { Workspaces } from "./workspaces";

type Estate = { installation: Installation; team: Team; repository: Repository; workspaces: Workspaces };

/** Pushes a directory of `estate/changes/`. */
function push({ installation, repository }: Estate, change: string, subject: string) {
  repository.push(subject, sourceFiles(installation, `changes/${change}`));
}

/** Starts an apply and waits for its checkout, so that the next push does not become the run's commit. */
async function start({ team, workspaces }: Estate, name: keyof Workspaces, request?: RunRequest) {
  const { id } = await startRun(team.operator.api, workspaces[name], request);
  await waitFor(`the checkout of ${name}`, async () => {
    const run = await getRun(team.operator.api, id);
    return run.commit_sha ?? run.completed_at;
  });
  return id;
}

async function startByPush(estate: Estate) {
  const { api } = estate.team.admin;
  const workspace_id = estate.workspaces["network-staging"];
  const body = { url: estate.repository.url, forge: "none" as const, workspace_ids: [workspace_id] };
  const { repository, task_id } = await data(api.POST("/api/v1/repositories", { body }));
  await waitForTask(api, task_id);
  push(estate, "second-zone", "Add a second availability zone to staging");
  await api.POST("/api/v1/repositories/{id}/sync", byId(repository.id));
  const run = await waitFor("the push run", async () => {
    const { items } = await data(api.GET("/api/v1/runs", { params: { query: { workspace_id } } }));
    return items.find(({ trigger_source }) => trigger_source === "push");
  });
  return run.id;
}

async function detectDrift({ installation, team, workspaces }: Estate) {
  const deployment = "/apis/apps/v1/namespaces/shop-staging/deployments/storefront";
  await patchObject(installation, deployment, { spec: { replicas: 5 } });
  const { api } = team.operator;
  const run = await data(api.POST("/api/v1/drift/{id}/scan", byId(workspaces["storefront-staging"])));
  return (await waitForRun(api, run.id, "planned")).id;
}

async function review({ team: { operator, reviewer } }: Estate, id: string) {
  await waitForRun(operator.api, id, "awaiting_approval");
  for (const [{ api }, text] of [
    [reviewer, "This replaces the database. Is there a recent snapshot?"],
    [operator, "Yes, from this morning. Restoring it in staging took 11 minutes."],
  ] as const) {
    await api.POST("/api/v1/runs/{id}/comments", { ...byId(id), body: { text } });
  }
  await approve(reviewer.api, id, "Checked the snapshot and the rollback steps.");
}

/** Changes the applied estate so that there is a run for each outcome, and returns the run IDs. */
export async function runChanges(estate: Estate) {
  const { admin, operator, reviewer } = estate.team;
  const pushed = await startByPush(estate);
  push(estate, "search-upgrade", "Upgrade search to 2.19 and add a node");
  const applied = await start(estate, "search-staging", { message: "Prepare for the catalog reindex" });
  push(estate, "cdn-alias", "Serve images.example.com from the CDN");
  const failed = await start(estate, "cdn-prod");
  push(estate, "storefront-release", "Release storefront 3.9.0 with a larger volume");
  const helm = await start(estate, "storefront-prod", { allow_destroy: true });
  const policyBlocked = await start(estate, "analytics-dev", { message: "Create the reporting stack" });

  // Checkov is slow, so only the last run is scanned.
  await setScanMode(admin.api, "warn");
  push(estate, "orders-upgrade", "Upgrade orders to PostgreSQL 17 and add a read replica");
  const flagship = await start(estate, "orders-prod", {
    allow_destroy: true,
    message: "Planned for the Tuesday maintenance window",
  });

  const [drift] = await Promise.all([
    detectDrift(estate),
    advance(reviewer.api, pushed, "applied"),
    advance(reviewer.api, applied, "applied"),
    waitForRun(operator.api, failed, "failed"),
    waitForRun(operator.api, policyBlocked, "failed"),
    waitForRun(operator.api, helm, "awaiting_approval"),
    review(estate, flagship),
  ]);
  return { flagship, helm, failed, policyBlocked, applied, pushed, drift };
}
