import { lazy, type ReactNode, Suspense } from "react";
import type { Schema } from "@/api/types";
import { useAccess } from "@/app/access";
import { operationOf } from "@/app/operations";
import type { Appearance } from "@/components/Button";
import { DialogButton } from "@/components/Dialog";

const StartRunDialog = lazy(async () => ({ default: (await import("./StartRunDialog")).StartRunDialog }));

interface Props extends Pick<Appearance, "variant" | "small"> {
  label?: string;
  workspace?: Schema<"Workspace">;
  command?: Schema<"RunCommand">;
}

/** Shown only to users who can start the run, in the workspace or else in at least one. */
export function StartRunButton({ label = "Start run", workspace, command, ...appearance }: Props): ReactNode {
  if (!useAccess(workspace).may(operationOf(command ?? "plan"))) return null;
  return (
    <DialogButton label={label} aria-label={workspace && `${label} in ${workspace.name}`} {...appearance}>
      {(close) => (
        <Suspense>
          <StartRunDialog workspace={workspace} command={command} onClose={close} />
        </Suspense>
      )}
    </DialogButton>
  );
}
