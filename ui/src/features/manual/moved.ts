// Pages that earlier releases had. Bookmarks, alert rules and messages still name them.

import { anchorsOf } from "./markdown";
import { loadPage } from "./pages";

const MOVED = new Map([
  ["guides/adopt-existing-state", "guides/state-location#adopt-existing-state"],
  ["guides/change-detection", "guides/pull-requests"],
  ["guides/ci-authentication", "guides/access#authenticate-ci-jobs"],
  ["guides/cloud-block", "guides/local-code#use-a-cloud-block"],
  ["guides/cost-estimates", "guides/gates#cost-estimates"],
  ["guides/drift-and-inventory", "guides/drift"],
  ["guides/drift-repair", "guides/drift#repair-drift-automatically"],
  ["guides/estate", "guides/related-workspaces"],
  ["guides/executor-profiles", "operations/executor-profiles"],
  ["guides/git-workflow", "guides/pull-requests"],
  ["guides/keep-your-backend", "guides/state-location#keep-your-backend"],
  ["guides/local-kubernetes", "guides/helm-workspaces#local-kubernetes"],
  ["guides/policies-from-other-products", "guides/policies#policies-from-other-products"],
  ["guides/private-repositories", "guides/forges#private-repositories"],
  ["guides/promotions", "guides/related-workspaces#promote-to-the-next-environment"],
  ["guides/run-existing-terraform", "guides/import-a-repository#how-existing-code-runs"],
  ["guides/runs-and-approvals", "guides/runs"],
  ["guides/shared-outputs", "guides/related-workspaces#share-outputs"],
  ["guides/single-sign-on", "guides/access#single-sign-on"],
  ["guides/state-buckets", "guides/state-location#state-buckets"],
  ["guides/state-encryption", "guides/state-location#state-encryption"],
  ["guides/teams-and-grants", "guides/access#grant-access-to-some-workspaces"],
  ["guides/uncommitted-code", "guides/local-code#upload-a-directory"],
  ["guides/users-and-business-units", "guides/access"],
  ["guides/web-console", "guides/console"],
  ["guides/workload-identity", "guides/cloud-credentials#workload-identity"],
  ["operations/audit-log", "operations/security#audit-log"],
  ["operations/faults", "operations/runbook#lost-apply"],
  ["operations/maintenance", "operations/runbook#pause-the-installation"],
  ["operations/root-key-rotation", "operations/backup-and-restore#rotate-the-root-key"],
  ["operations/self-test", "operations/runbook#self-test"],
  ["reference/benchmarks", "what-is-tested"],
  ["reference/permissions", "reference/roles"],
  ["reference/remote-runs", "reference/hcp-terraform-api#runs"],
  ["reference/uploads", "reference/hcp-terraform-api#uploads"],
  ["reference/yaml", "reference/files#yaml-rules"],
  ["runbook/alerts", "operations/alerts"],
]);

/** The page and anchor that replace a moved page. The link keeps its own anchor if the new page has it. */
export async function movedTo(page: string, anchor: string): Promise<string | undefined> {
  const slug = /^problems\/(.+)/.exec(page)?.[1];
  const target = slug ? `reference/errors#${slug}` : MOVED.get(page);
  if (!target) return undefined;
  const [name = ""] = target.split("#");
  return anchorsOf(await loadPage(name)).includes(anchor) ? `${name}#${anchor}` : target;
}
