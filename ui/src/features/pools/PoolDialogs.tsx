import { type ReactNode, useState } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { Command, OneTimeSecret } from "@/components/Code";
import { FormDialog } from "@/components/Dialog";
import { Checkbox, TextField } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { count, sentence } from "@/text/format";
import { onlineWith } from "./pools";

interface Props {
  pool: Schema<"Pool">;
  onClose(): void;
}

export function CreatePool({ onClose }: Pick<Props, "onClose">): ReactNode {
  const api = useApi();
  return (
    <FormDialog
      title="Create an agent pool"
      submit="Create pool"
      onClose={onClose}
      onSubmit={(values) => api.post("/api/v1/pools", { body: settingsOf(values) })}
      result={({ token }: Schema<"CreatedPool">) => token && showToken(token)}
    >
      <Fields />
    </FormDialog>
  );
}

export function EditPool({ pool, onClose }: Props): ReactNode {
  const api = useApi();
  const [opened] = useState(pool);
  // A pool has no version, so sending an untouched field would undo another admin's change.
  function save(values: FormValues): Promise<unknown> {
    const { name, allow_forks, allow_uploads } = settingsOf(values);
    const body = {
      ...(name !== opened.name && { name }),
      ...(allow_forks !== opened.allow_forks && { allow_forks }),
      ...(allow_uploads !== opened.allow_uploads && { allow_uploads }),
    };
    return api.patch("/api/v1/pools/{id}", { path: { id: pool.id }, body });
  }
  return (
    <FormDialog title={`Edit ${pool.name}`} submit="Save pool" onClose={onClose} onSubmit={save}>
      <Fields pool={opened} />
    </FormDialog>
  );
}

export function DeletePool({ pool: { id, name }, onClose }: Props): ReactNode {
  const api = useApi();
  return (
    <FormDialog
      title={`Delete ${name}`}
      submit="Delete pool"
      danger
      onClose={onClose}
      onSubmit={() => api.delete("/api/v1/pools/{id}", { path: { id } })}
    >
      <p>Its tokens stop working immediately. A pool that a workspace or run uses cannot be deleted.</p>
    </FormDialog>
  );
}

export function CreateToken({ pool: { id, name }, onClose }: Props): ReactNode {
  const api = useApi();
  return (
    <FormDialog
      title={`Create a token for ${name}`}
      submit="Create token"
      onClose={onClose}
      onSubmit={() => api.post("/api/v1/pools/{id}/tokens", { path: { id } })}
      result={showToken}
    >
      <p>Existing tokens stay valid until you revoke them.</p>
    </FormDialog>
  );
}

export function RevokeToken({
  pool: { id, name, agents },
  tokenId,
  onClose,
}: Props & { tokenId: string }): ReactNode {
  const api = useApi();
  return (
    <FormDialog
      title={`Revoke a token of ${name}`}
      submit="Revoke token"
      danger
      onClose={onClose}
      onSubmit={() => api.delete("/api/v1/pools/{id}/tokens/{token_id}", { path: { id, token_id: tokenId } })}
    >
      <p>
        The token is used by {count(onlineWith(agents, tokenId), "online agent")}. Agents get no more runs
        with it. Running applies can still save their state.
      </p>
      <p>If the token has leaked, also rotate the secrets and Git credentials of the pool's workspaces.</p>
    </FormDialog>
  );
}

export function ConfirmStopped({ pool, agent, onClose }: Props & { agent: Schema<"PoolAgent"> }): ReactNode {
  const api = useApi();
  const path = { id: pool.id, agent_id: agent.id };
  return (
    <FormDialog
      title={`Confirm that ${agent.name} has stopped`}
      submit="Confirm stopped"
      danger
      confirmText={agent.name}
      onClose={onClose}
      onSubmit={() => api.post("/api/v1/pools/{id}/agents/{agent_id}/confirm-stopped", { path })}
    >
      <p>
        This fails the agent's unfinished applies. First check that its executors have stopped: an apply on a
        host that is only disconnected keeps changing resources.
      </p>
    </FormDialog>
  );
}

function Fields({ pool }: { pool?: Schema<"Pool"> }): ReactNode {
  return (
    <>
      <TextField
        name="name"
        label="Name"
        hint="Lowercase letters, digits and hyphens."
        defaultValue={pool?.name}
        required
        autoFocus
      />
      <Checkbox
        name="allow_forks"
        label="Allow plans of forks"
        hint="Code from outside your repository then reaches the pool's network."
        defaultChecked={pool?.allow_forks}
      />
      <Checkbox
        name="allow_uploads"
        label="Allow uncommitted code"
        hint="Code from a user's machine then reaches the pool's network."
        defaultChecked={pool?.allow_uploads}
      />
    </>
  );
}

const settingsOf = (values: FormValues) => ({
  name: values.text("name"),
  allow_forks: values.flag("allow_forks"),
  allow_uploads: values.flag("allow_uploads"),
});

function showToken({ secret, warning }: Schema<"IssuedPoolToken">): ReactNode {
  return (
    <>
      <OneTimeSecret name="token" value={secret} />
      <p>{sentence(warning)}</p>
      <p className="muted">Save it in a file that only root can read, and start an agent:</p>
      <Command text={`plumbline-server agent --server ${window.location.origin} --token-file FILE`} />
    </>
  );
}
