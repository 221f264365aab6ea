import type { ReactNode } from "react";
import { useAll, useApi, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Await } from "@/components/Await";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { SelectField } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { Facts, Setting } from "@/components/Page";
import { Notice } from "@/components/Status";
import { offeredProfiles } from "@/features/pools/pools";

const DEFAULT = "default";

export function ExecutorProfile({ workspace }: { workspace: Schema<"Workspace"> }): ReactNode {
  const api = useApi();
  const isAdmin = useUnit().can("administer_workspaces");
  const query = useRead("/api/v1/executor-profiles", {});
  const current = workspace.executor_profile ?? DEFAULT;
  const pools = useAll("/api/v1/pools", {}, { enabled: Boolean(workspace.pool) });
  const pool = pools.data?.find(({ name }) => name === workspace.pool);
  const names = workspace.pool
    ? offeredProfiles(pool?.agents ?? [])
    : (query.data?.items.map(({ name }) => name) ?? []);
  // Most installations define no profile, so there is nothing to choose.
  if (current === DEFAULT && names.length === 0) return null;
  function save(values: FormValues): Promise<unknown> {
    return api.put("/api/v1/workspaces/{id}/executor-profile", {
      path: { id: workspace.id },
      body: { profile: values.text("profile") },
    });
  }
  return (
    <Setting
      title="Executor profile"
      description="The image, size and network of this workspace's runs and drift checks."
      actions={
        isAdmin && (
          <DialogButton label="Change profile">
            {(close) => (
              <FormDialog
                title="Change executor profile"
                submit="Save profile"
                onSubmit={save}
                onClose={close}
              >
                <SelectField
                  name="profile"
                  label="Profile"
                  options={[DEFAULT, ...names]}
                  defaultValue={current}
                  hint="Existing runs keep the profile that they were created with."
                />
              </FormDialog>
            )}
          </DialogButton>
        )
      }
    >
      <Await query={query}>
        {({ items }) => (
          <>
            {current !== DEFAULT && !names.includes(current) && (!workspace.pool || pool) && (
              <Notice tone="warning">
                {workspace.pool
                  ? "No agent of the pool offers this profile. Runs wait until one does."
                  : "This profile is no longer available to the business unit. Runs fail until an admin selects another one."}
              </Notice>
            )}
            <Facts
              items={[
                ["Profile", current],
                ["Description", !workspace.pool && items.find(({ name }) => name === current)?.description],
              ]}
            />
          </>
        )}
      </Await>
    </Setting>
  );
}
