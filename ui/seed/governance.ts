import { anyVersion, type Api, byId, data, type Schemas } from "./lib/api";
import type { Installation } from "./lib/installation";
import { waitFor } from "./lib/wait";
import { sourceFile } from "./sources";
import type { Workspaces } from "./workspaces";

/** Saves the policies and returns their IDs. `backups` has two versions. */
export async function createPolicies(installation: Installation, admin: Api) {
  const rego = (name: string) => sourceFile(installation, `policies/${name}.rego`);

  async function validated({ id }: { id: string }) {
    return waitFor(`the validation of policy ${id}`, async () => {
      const { name, check } = await data(admin.GET("/api/v1/policies/{id}", byId(id)));
      if (check.status === "refused") throw new Error(`policy ${name} is invalid: ${check.reason}`);
      return check.status === "passed" && id;
    });
  }
  async function create(name: string, fields: Partial<Schemas["NewPolicy"]>) {
    return validated(
      await data(admin.POST("/api/v1/policies", { body: { name, rego: rego(name), ...fields } })),
    );
  }

  const [backups, publicAccess, memoryLimits] = await Promise.all([
    create("backups", {
      severity: "warn",
      description: "Databases keep their backups long enough",
      rego: rego("backups").replace("days_min := 14", "days_min := 7"),
      tests_rego: rego("backups_test"),
    }),
    create("public-access", { severity: "block", description: "Nothing is public without a waiver" }),
    create("memory-limits", { severity: "warn", description: "Containers have a memory limit" }),
  ]);
  const params = { path: { id: backups }, header: anyVersion };
  await validated(
    await data(admin.PUT("/api/v1/policies/{id}", { params, body: { rego: rego("backups") } })),
  );
  return { backups, publicAccess, memoryLimits };
}

export async function setScanMode(admin: Api, mode: Schemas["CheckovChange"]["mode"]): Promise<void> {
  await admin.PUT("/api/v1/integrations/checkov", { params: { header: anyVersion }, body: { mode } });
}

/** Enforces the policies, with one waiver, and requires two approvers for destructive changes in production. */
export async function enforceRules(admin: Api, workspaces: Workspaces): Promise<void> {
  await admin.PUT("/api/v1/integrations/opa", { params: { header: anyVersion }, body: { mode: "enforce" } });
  await admin.POST("/api/v1/gate-waivers", {
    body: {
      gate: "policy",
      rule: "public-access/*",
      resource: "terraform_data.load_balancer",
      workspace_id: workspaces["orders-prod"],
      reason: "Serves the public orders API",
      days: 90,
    },
  });
  await admin.POST("/api/v1/approval-rules", {
    body: {
      name: "production-destroy",
      environment: "prod",
      risk_min: "replace",
      approvers_min: 2,
      not_author: true,
    },
  });
}
