import { type ReactNode, useRef, useState } from "react";
import { randomHex } from "@/api/client";
import { ApiError } from "@/api/errors";
import { useAll, useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { Await } from "@/components/Await";
import { Command, OneTimeSecret } from "@/components/Code";
import { FormDialog } from "@/components/Dialog";
import { Checkbox, SelectField, TextField } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { Facts } from "@/components/Page";
import { Notice } from "@/components/Status";
import { count, sentence } from "@/text/format";
import { type Forge, FORGES, isConnected, keyOf, type Repository, WEBHOOK_EVENTS } from "./repositories";
import { CredentialField } from "./SettingsDialog";
import { SyncOutcome } from "./SyncOutcome";

type Connection = Schema<"ConnectedRepository"> & { secret?: string };

export function ConnectDialog({
  repository,
  onClose,
}: {
  repository?: Repository;
  onClose(): void;
}): ReactNode {
  const api = useApi();
  const known = repository && isConnected(repository) ? repository : undefined;
  const [url, setUrl] = useState(repository?.url ?? "");
  // Connecting again must not opt in a workspace that was opted out on purpose.
  const [scope, setScope] = useState(known ? "selected" : "all");
  // Outlives a failed attempt, because the secret cannot be read back.
  const secret = useRef<string>(undefined);

  async function connect(values: FormValues): Promise<Connection> {
    const body = {
      url: values.text("url"),
      forge: values.optional<Forge>("forge"),
      api_credential_id: values.optional("api_credential_id"),
      poll_only: values.flag("poll_only"),
      workspace_ids: scope === "all" ? undefined : values.all("workspace"),
    };
    const send = async () => ({
      ...(await api.post("/api/v1/repositories", { body })),
      secret: secret.current,
    });
    try {
      return await send();
    } catch (error) {
      // The request is valid, but needs a webhook secret. An existing one signs the other repositories' webhooks.
      if (!(error instanceof ApiError && error.field === "poll_only")) throw error;
      const { data, etag } = await api.getWithEtag("/api/v1/integrations/webhook");
      if (data.secret.configured || !etag) throw error;
      const generated = randomHex();
      await api.put("/api/v1/integrations/webhook", { body: { secret: generated }, version: etag });
      secret.current = generated;
      return send();
    }
  }

  return (
    <FormDialog
      title="Connect repository"
      submit="Connect"
      onClose={onClose}
      onSubmit={connect}
      result={(connection) => <Connected {...connection} />}
    >
      <TextField
        name="url"
        label="Repository URL"
        required
        mono
        placeholder="https://github.com/acme/infra.git"
        value={url}
        onChange={({ target }) => setUrl(target.value)}
      />
      <SelectField
        name="forge"
        label="Git host"
        hint="Choose one for a self-hosted server. With plain Git, pushes start runs and there are no pull requests."
        options={[["", "Detect from the host"], ...Object.entries(FORGES)]}
        defaultValue={known?.forge}
      />
      <CredentialField current={known?.api_credential_id} canClear={false} />
      <Checkbox
        name="poll_only"
        label="Poll only, without a webhook"
        hint="For a Git host that cannot reach Plumbline. Changes are found within a minute."
      />
      <SelectField
        name="workspace_ids"
        label="Runs from Git"
        hint="Their plans run a pull request’s code with their variables and cloud credentials, before any review."
        options={[
          ["all", "All workspaces of this repository"],
          ["selected", "Only those that I select"],
        ]}
        value={scope}
        onChange={({ target }) => setScope(target.value)}
      />
      {scope === "selected" && <WorkspaceChoice url={url} />}
    </FormDialog>
  );
}

function WorkspaceChoice({ url }: { url: string }): ReactNode {
  const query = useAll("/api/v1/workspaces", { query: { order: "name", limit: 200 } });
  return (
    <Await query={query}>
      {(all) => {
        const workspaces = all.filter((workspace) => keyOf(workspace.repo_url) === keyOf(url));
        const optedIn = workspaces.filter((workspace) => workspace.webhook_enabled).length;
        return (
          <div className="stack tight" role="group" aria-label="Workspaces">
            {workspaces
              .filter((workspace) => !workspace.webhook_enabled)
              .map(({ id, name, environment }) => (
                <Checkbox key={id} name="workspace" value={id} label={`${name} (${environment})`} />
              ))}
            {workspaces.length === 0 && <p className="muted">No workspace uses this repository.</p>}
            {optedIn > 0 && (
              <p className="muted">Runs from Git is already on for {count(optedIn, "workspace")}.</p>
            )}
          </div>
        );
      }}
    </Await>
  );
}

function Connected({
  repository,
  secret,
  warnings,
  webhook_url: url,
  task_id: taskId,
  workspace_ids: ids,
}: Connection): ReactNode {
  const { forge } = repository;
  const isLoopback = /^https?:\/\/(127\.|localhost[:/]|\[::1\])/.test(url ?? "");
  return (
    <>
      <Facts
        items={[
          ["Repository", repository.key],
          ["Git host", FORGES[forge]],
          ["Runs from Git", ids.length > 0 && count(ids.length, "workspace")],
          ["Webhook", !url && "None. Changes are found by polling."],
        ]}
      />
      {url && (
        <div className="stack tight">
          <h3>Webhook URL</h3>
          <Command text={url} label="Copy webhook URL" />
          {isLoopback && (
            <p className="muted small">A Git host on another machine cannot reach this loopback address.</p>
          )}
          {!secret && <p className="muted small">It uses this business unit’s existing webhook secret.</p>}
        </div>
      )}
      {secret && <OneTimeSecret name="webhook secret" value={secret} />}
      {warnings.map((warning) => (
        <Notice key={warning} tone="warning">
          {sentence(warning)}
        </Notice>
      ))}
      <SyncOutcome
        taskId={taskId}
        explainsDiffs
        manualSetup={
          url &&
          forge !== "none" && (
            <p>
              Fix the cause and connect again, or add a JSON webhook with this URL and the secret yourself.
              Events: {WEBHOOK_EVENTS[forge].toLowerCase()}.
            </p>
          )
        }
      />
    </>
  );
}
