import { type ReactNode, useState } from "react";
import { useApi, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Await } from "@/components/Await";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { Checkbox, SelectField, TextArea } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { Link } from "@/components/Link";
import { Facts, Setting } from "@/components/Page";
import { Notice, Status } from "@/components/Status";
import { APPLY_MODES } from "@/features/repositories/repositories";
import { WorkspaceList } from "./WorkspaceList";

type Git = Schema<"WorkspaceGit">;

const ROUTE = "/api/v1/workspaces/{id}/git";

export function GitSettings({ id }: { id: string }): ReactNode {
  const api = useApi();
  const { can, path } = useUnit();
  const query = useRead(ROUTE, { path: { id } });
  const loaded = query.data;
  async function changeDependencies(edit: (ids: string[]) => string[]): Promise<object> {
    const { depends_on } = await api.get(ROUTE, { path: { id } });
    await api.patch(ROUTE, { path: { id }, body: { depends_on: edit(depends_on) } });
    // Its warnings are about the opt-in, and the section shows them.
    return {};
  }
  return (
    <Setting
      title="Git triggers"
      description="A change to the directory, its local modules or charts, or a trigger path starts a run."
      actions={
        loaded &&
        can("apply_runs") && (
          <DialogButton label="Edit triggers">
            {(close) => <GitDialog git={loaded} onClose={close} />}
          </DialogButton>
        )
      }
    >
      <Await query={query}>
        {(git) => (
          <>
            {git.warnings.map((warning) => (
              <Notice key={warning} tone="warning">
                {warning}
              </Notice>
            ))}
            <Facts
              items={[
                [
                  "Runs from Git",
                  git.webhook_enabled ? <Status tone="good">On</Status> : <Status icon="dash">Off</Status>,
                ],
                ["Apply mode", APPLY_MODES[git.apply_mode]],
                [
                  "Trigger paths",
                  git.trigger_paths.length > 0 ? (
                    <code className="prose">{git.trigger_paths.join("\n")}</code>
                  ) : (
                    "None"
                  ),
                ],
                [
                  "Latest push",
                  git.push_run_id && <Link href={path(`runs/${git.push_run_id}`)}>View run</Link>,
                ],
                [
                  "Held by",
                  git.held_by_pull_request_id && (
                    <Link href={path(`repositories/pull-requests/${git.held_by_pull_request_id}`)}>
                      A pull request that was applied before its merge
                    </Link>
                  ),
                ],
                [
                  "Depends on",
                  <WorkspaceList
                    items={git.depends_on.map((id) => ({ id }))}
                    field="depends_on"
                    add="Add dependency"
                    none="None"
                    removal="Runs that Git starts here no longer wait for it to apply."
                    onChange={can("administer_workspaces") ? changeDependencies : undefined}
                  />,
                ],
              ]}
            />
          </>
        )}
      </Await>
    </Setting>
  );
}

function GitDialog({ git, onClose }: { git: Git; onClose(): void }): ReactNode {
  const api = useApi();
  const isAdmin = useUnit().can("administer_workspaces");
  // These settings have no version, so only the fields that the user changed are sent.
  const [initial] = useState(git);
  const changed = <T,>(value: T, before: T) =>
    JSON.stringify(value) === JSON.stringify(before) ? undefined : value;
  function save(values: FormValues): Promise<unknown> {
    const body = {
      webhook_enabled: changed(values.flag("webhook_enabled"), initial.webhook_enabled),
      ...(isAdmin && {
        apply_mode: changed(values.text<Git["apply_mode"]>("apply_mode"), initial.apply_mode),
        trigger_paths: changed(values.lines("trigger_paths"), initial.trigger_paths),
      }),
    };
    return api.patch(ROUTE, { path: { id: git.workspace_id }, body });
  }
  return (
    <FormDialog title="Edit Git triggers" submit="Save triggers" onSubmit={save} onClose={onClose}>
      <Checkbox
        name="webhook_enabled"
        label="Runs from Git: start runs on pushes and pull requests"
        defaultChecked={initial.webhook_enabled}
        hint="A plan runs a pull request's code with this workspace's variables and credentials, before any review."
      />
      {isAdmin && (
        <>
          <SelectField
            name="apply_mode"
            label="Apply mode"
            options={Object.entries(APPLY_MODES)}
            defaultValue={initial.apply_mode}
          />
          <TextArea
            name="trigger_paths"
            label="Trigger paths"
            mono
            defaultValue={initial.trigger_paths.join("\n")}
            hint="One glob per line, relative to the repository root, such as config/**/*.yaml."
          />
        </>
      )}
    </FormDialog>
  );
}
