import { randomBytes } from "node:crypto";
import { setScanMode } from "../../seed/governance";
import { ApiError, apiAs, byId, data, type Schemas } from "../../seed/lib/api";
import { createRepository, type Files, type Repository } from "../../seed/lib/git";
import type { Installation } from "../../seed/lib/installation";
import { advance, type Run, type RunRequest, startRun } from "../../seed/lib/runs";
import { createTeam } from "../../seed/lib/users";
import { createWorkspace, type Workspace } from "../../seed/lib/workspaces";
import { stacks } from "./stacks";

export type Unit = Awaited<ReturnType<typeof createUnit>>;

type WorkspaceOptions = Partial<Schemas["NewWorkspace"]> & { files?: Files; repository?: Repository };

const unique = (prefix: string) => `${prefix}-${randomBytes(4).toString("hex")}`;

/** Creates a business unit with a user for each role, for a test that changes things. */
export async function createUnit(installation: Installation, tool: Workspace["tool"]) {
  const slug = unique("test");
  const name = `Unit ${slug}`;
  const superadmin = await apiAs(installation.url, installation.superadmin, "default");
  const { id } = await data(superadmin.POST("/api/v1/business-units", { body: { slug, name } }));
  const team = await createTeam(installation.url, superadmin, { id, slug }, `${slug}.example.com`);
  const { api } = team.admin;
  await setScanMode(api, "off");

  const repository = (files = stacks.basic()) => createRepository(installation, unique(slug), files);

  let registered: Promise<Schemas["Cluster"]> | undefined;
  /** Registers the emulator's cluster once, with a namespace for this unit. */
  function cluster() {
    const body = { name: "local", kubeconfig: installation.kubeconfig, default_namespace: slug };
    return (registered ??= data(api.POST("/api/v1/clusters", { body })));
  }

  /** Creates a workspace, by default `app` in a new repository. `kind: "helm"` also links the cluster. */
  async function workspace({ files, repository: given, ...fields }: WorkspaceOptions = {}) {
    const isHelm = fields.kind === "helm";
    const source = given ?? repository(files ?? (isHelm ? stacks.chart() : stacks.basic()));
    const target = isHelm ? { cluster_id: (await cluster()).id } : { tool };
    const body = { name: "app", environment: "dev", repo_url: source.url, ...target, ...fields };
    return { ...(await createWorkspace(api, body)), repository: source };
  }

  /** Starts a run as the operator and takes it to the status; the reviewer approves. */
  async function run({ id }: { id: string }, status: Run["status"], request?: RunRequest) {
    const command = status === "planned" ? "plan" : "apply";
    const started = await startRun(team.operator.api, id, { command, ...request });
    return advance(team.reviewer.api, started.id, status);
  }

  /** The console path of a page of this unit. */
  const path = (page = "") => `/u/${slug}/${page}`;

  return { id, slug, name, ...team, path, repository, cluster, workspace, run };
}

/** Ends a unit's work, so that it does not slow down later tests. Archiving alone lets applies finish. */
export async function retireUnit(installation: Installation, { id, slug }: Unit): Promise<void> {
  const api = await apiAs(installation.url, installation.superadmin, slug);
  // A run may have just ended, and a test may have archived the unit or left a state locked.
  const ignoreConflict = (error: unknown) => {
    if (!(error instanceof ApiError && error.status === 409)) throw error;
  };
  const { items } = await data(api.GET("/api/v1/runs", { params: { query: { status: "applying" } } }));
  for (const run of items) {
    await api.POST("/api/v1/runs/{id}/cancel", { ...byId(run.id), body: {} }).catch(ignoreConflict);
  }
  const params = { path: { id }, header: { "X-Business-Unit": "all" } };
  await api.POST("/api/v1/business-units/{id}/archive", { params }).catch(ignoreConflict);
}
