import { type ReactNode, useState } from "react";
import { useAll, useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { SelectField } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { Link } from "@/components/Link";
import { Facts, Setting } from "@/components/Page";
import { Notice } from "@/components/Status";
import { NO_POOL, NO_POOL_LABEL } from "@/features/pools/pools";
import { sentence } from "@/text/format";

export function AgentPool({
  workspace: { id, version, pool },
}: {
  workspace: Schema<"Workspace">;
}): ReactNode {
  const api = useApi();
  const { can, path } = useUnit();
  const [warnings, setWarnings] = useState<string[]>([]);
  const pools = useAll("/api/v1/pools", {}).data ?? [];
  if (!pool && pools.length === 0) return null;
  async function save(values: FormValues): Promise<void> {
    const body = { pool: values.text("pool") };
    const saved = await api.put("/api/v1/workspaces/{id}", { path: { id }, body, version: values.version });
    setWarnings(saved.warnings ?? []);
  }
  return (
    <Setting
      title="Agent pool"
      description="Where this workspace's runs and drift checks are executed."
      actions={
        can("administer_workspaces") && (
          <DialogButton label="Change pool">
            {(close) => (
              <FormDialog
                title="Change agent pool"
                submit="Save pool"
                version={version}
                onSubmit={save}
                onClose={close}
              >
                <SelectField
                  name="pool"
                  label="Pool"
                  options={[[NO_POOL, NO_POOL_LABEL], ...pools.map(({ name }) => name)]}
                  defaultValue={pool ?? NO_POOL}
                  hint="The pool's agents get this workspace's secrets, state and credentials. Existing runs keep their pool."
                />
              </FormDialog>
            )}
          </DialogButton>
        )
      }
    >
      {warnings.map((warning) => (
        <Notice key={warning} role="status" tone="warning">
          {sentence(warning)}
        </Notice>
      ))}
      <Facts
        items={[
          ["Pool", pool ? <Link href={path("settings/pools")}>{pool}</Link> : NO_POOL_LABEL],
          ["Agents online", pools.find(({ name }) => name === pool)?.agents_online],
        ]}
      />
    </Setting>
  );
}
