import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { Notice } from "@/components/Status";
import { isUnadopted } from "@/features/workspaces/statuses";
import { AdoptStateButton } from "./AdoptStateButton";

export function UnadoptedState({ workspace }: { workspace: Schema<"Workspace"> }): ReactNode {
  if (!isUnadopted(workspace)) return null;
  return (
    <Notice tone="warning" title="State not adopted" actions={<AdoptStateButton workspace={workspace} />}>
      The code keeps its state outside Plumbline. Nothing is applied until an admin uploads that state, keeps
      the backend or starts empty.
    </Notice>
  );
}
