// What an API key may do: its capability and its workspaces.

import { type ReactNode, useState } from "react";
import { invalidField } from "@/api/errors";
import { useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { ErrorNotice } from "@/components/Await";
import { Checkbox, SelectField, TextField } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { WorkspaceLink } from "@/features/workspaces/WorkspaceLink";
import { count, words } from "@/text/format";
import styles from "../Settings.module.css";

type Capability = Schema<"Capability">;
type Access = Pick<Schema<"ApiKeyView">, "capability" | "workspace_ids"> & {
  manages_access?: boolean;
  reads_setup?: boolean;
  reads_audit?: boolean;
};

const MATCHES_MAX = 12;
const NAMES_SHOWN_MAX = 3;

const CAPABILITIES: Record<Capability, string> = {
  read: "Read: see workspaces and runs",
  plan: "Plan: also start plans and read logs",
  apply: "Apply: also apply, approve and use state",
  admin: "Admin: everything but users and keys",
};

export function AccessFields({ capability }: { capability: Capability }): ReactNode {
  const [scope, setScope] = useState("all");
  const [level, setLevel] = useState<string>(capability);
  return (
    <>
      <SelectField
        name="capability"
        label="Access"
        options={Object.entries(CAPABILITIES)}
        value={level}
        onChange={(event) => setLevel(event.target.value)}
      />
      <SelectField
        name="scope"
        label="Scope"
        options={[
          ["all", "The whole business unit"],
          ["selected", "Selected workspaces"],
        ]}
        value={scope}
        onChange={(event) => setScope(event.target.value)}
      />
      {scope === "selected" && <WorkspaceChoices />}
      {scope === "all" && (
        <Checkbox
          name="reads_setup"
          label="Compare setup files"
          hint="The key can see teams, grants and all other settings in a diff, but no secrets."
        />
      )}
      {scope === "all" && (
        <Checkbox
          name="reads_audit"
          label="Read the audit log"
          hint="The key can list, export and verify this business unit's audit log, with client addresses and all other details."
        />
      )}
      {scope === "all" && level === "admin" && (
        <Checkbox
          name="manages_access"
          label="Manage teams and grants"
          hint="The key can let any member of this business unit apply, approve and read state."
        />
      )}
    </>
  );
}

export function accessOf(values: FormValues): Access {
  const capability = values.text<Capability>("capability");
  if (values.text("scope") === "all") {
    return {
      capability,
      manages_access: values.flag("manages_access"),
      reads_setup: values.flag("reads_setup"),
      reads_audit: values.flag("reads_audit"),
    };
  }
  const workspace_ids = values.all("workspace");
  if (workspace_ids.length === 0) throw invalidField("workspace_ids", "Select at least one workspace.");
  return { capability, workspace_ids };
}

function WorkspaceChoices(): ReactNode {
  const [text, setText] = useState("");
  const [chosen, setChosen] = useState<Schema<"Workspace">[]>([]);
  const q = text.trim() || undefined;
  const { data, error } = useRead("/api/v1/workspaces", { query: { q, order: "name", limit: MATCHES_MAX } });
  const matches = data?.items ?? [];
  const others = chosen.filter(({ id }) => !matches.some((match) => match.id === id));
  return (
    <div className="stack tight">
      <TextField
        name="workspace_ids"
        label="Find workspaces"
        value={text}
        onChange={(event) => setText(event.target.value)}
        onKeyDown={(event) => event.key === "Enter" && event.preventDefault()}
      />
      <div className={styles.choices} role="group" aria-label="Workspaces">
        {[...others, ...matches].map((workspace) => (
          <label key={workspace.id}>
            <input
              type="checkbox"
              name="workspace"
              value={workspace.id}
              checked={chosen.some(({ id }) => id === workspace.id)}
              onChange={({ target }) =>
                setChosen(
                  target.checked ? [...chosen, workspace] : chosen.filter(({ id }) => id !== workspace.id),
                )
              }
            />
            <span>{workspace.name}</span>
          </label>
        ))}
      </div>
      <p className="muted small">
        {chosen.length} selected. {data?.next_cursor && "More match; type more of the name."}
        {data?.items.length === 0 && "No workspace matches."}
      </p>
      <ErrorNotice error={error} />
    </div>
  );
}

export function AccessCell({
  capability,
  workspace_ids: ids,
  manages_access,
  reads_setup,
  reads_audit,
}: Access): ReactNode {
  const links = ids?.map((id) => (
    <div key={id}>
      <WorkspaceLink id={id} />
    </div>
  ));
  return (
    <>
      {words(capability)}
      {manages_access && <div className="small nowrap">Manages teams and grants</div>}
      {reads_setup && <div className="small nowrap">Compares setup files</div>}
      {reads_audit && <div className="small nowrap">Reads the audit log</div>}
      {!links ? (
        <div className="muted small nowrap">All workspaces</div>
      ) : links.length > NAMES_SHOWN_MAX ? (
        <details>
          <summary>{count(links.length, "workspace")}</summary>
          {links}
        </details>
      ) : (
        links
      )}
    </>
  );
}
