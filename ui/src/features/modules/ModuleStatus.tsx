import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { Status } from "@/components/Status";
import { count } from "@/text/format";

export function ModuleStatus({ module }: { module: Schema<"RegistryModule"> }): ReactNode {
  if (module.syncing)
    return (
      <Status tone="info" icon="running">
        Syncing
      </Status>
    );
  if (module.sync_error) return <Status tone="danger">Sync failed</Status>;
  if (module.problem_count > 0)
    return <Status tone="warning">{count(module.problem_count, "tag problem", "tag problems")}</Status>;
  return module.version_count > 0 ? <Status tone="good">Synced</Status> : <Status>No versions</Status>;
}
