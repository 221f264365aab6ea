import { lazy, type ReactNode, Suspense } from "react";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import type { Appearance } from "@/components/Button";
import { DialogButton } from "@/components/Dialog";

const StartRunDialog = lazy(async () => ({ default: (await import("./StartRunDialog")).StartRunDialog }));

interface Props extends Pick<Appearance, "variant"> {
  workspace?: Schema<"Workspace">;
  command?: Schema<"RunCommand">;
}

/** Shown only to users who can start a run. */
export function StartRunButton({ variant, workspace, command }: Props): ReactNode {
  if (!useUnit().can("plan_runs")) return null;
  return (
    <DialogButton
      label="Start run"
      aria-label={workspace && `Start run in ${workspace.name}`}
      variant={variant}
    >
      {(close) => (
        <Suspense>
          <StartRunDialog workspace={workspace} command={command} onClose={close} />
        </Suspense>
      )}
    </DialogButton>
  );
}
