import { lazy, type ReactNode, Suspense } from "react";
import { useAll } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { DialogButton } from "@/components/Dialog";
import { Notice } from "@/components/Status";
import { useRequirements } from "@/features/variables/useDeclarations";
import { backendClouds, missingAccounts } from "./accountNeeds";

const SelectAccountDialog = lazy(() => import("./SelectAccountDialog"));

/** Warns if the code or its kept backend uses a cloud for which the workspace has no credentials. */
export function MissingAccounts({ workspace }: { workspace: Schema<"Workspace"> }): ReactNode {
  const { code, effective } = useRequirements(workspace.id);
  const environment = (effective ?? []).filter(({ category }) => category === "env").map(({ key }) => key);
  const kept = workspace.state_mode === "external" ? code.data?.backend?.kind : undefined;
  const clouds = [...(code.data?.clouds ?? []), ...backendClouds(kept, environment)];
  const { data: aws } = useAll("/api/v1/aws-accounts", {}, { enabled: clouds.length > 0 });
  if (!aws || !effective) return null;
  const registered = aws.map(({ account_id }) => account_id);
  const missing = missingAccounts(clouds, workspace, registered, environment);
  const cloud = clouds.find((one) => missingAccounts([one], workspace, registered, environment).length > 0);
  return (
    cloud && (
      <Notice
        tone="warning"
        title={`No credentials for the ${missing.join(" and the ")}`}
        actions={<SelectAccountButton id={workspace.id} need={{ cloud, account_id: null }} />}
      >
        The code needs them to plan. An admin selects or registers the account.
      </Notice>
    )
  );
}

export function SelectAccountButton({
  id,
  need,
  onLinked,
}: {
  id: string;
  need: Schema<"NeededAccount">;
  onLinked?(): void;
}): ReactNode {
  return (
    useUnit().can("administer_workspaces") && (
      <DialogButton label="Select an account" small>
        {(close) => (
          <Suspense>
            <SelectAccountDialog
              {...{ id, need }}
              onClose={(isLinked) => {
                close();
                if (isLinked) onLinked?.();
              }}
            />
          </Suspense>
        )}
      </DialogButton>
    )
  );
}
