import { useQuery } from "@tanstack/react-query";
import { type ReactNode, useState } from "react";
import { Autocomplete, Input, Menu, MenuItem, TextField } from "react-aria-components";
import { useRead } from "@/api/queries";
import { ErrorNotice } from "@/components/Await";
import { Dialog } from "@/components/Dialog";
import menuStyles from "@/components/Dialog.module.css";
import formStyles from "@/components/Form.module.css";
import { useSettled } from "@/components/useSettled";
import { branchLabel, COMMANDS } from "@/features/runs/labels";
import { STATUSES } from "@/features/workspaces/statuses";
import { count, shortSha, words } from "@/text/format";
import { findPages } from "./destinations";
import { unitQuery } from "./UnitGate";
import { unitPath, useUser } from "./user";

const LABEL = "Page, workspace, resource or commit";
const WORKSPACES_MAX = 8;
const MATCHES_MAX = 5;
const RESOURCE_CHARS_MIN = 3;
const UUID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/;
const SHORT_ID = /^[\da-f]{6,12}$/;
const COMMIT = /^[\da-f]{6,64}$/;

interface Target {
  label: string;
  note: string;
  href: string;
}

export default function JumpDialog({ slug, onClose }: { slug: string; onClose(): void }): ReactNode {
  const { me, units } = useUser();
  const unit = useQuery(unitQuery(slug)).data;
  const [text, setText] = useState("");
  const q = text.trim().toLowerCase();
  const found = useObjects(slug, q);
  const targets: Target[] = [
    ...findPages(q, (needs) => unit?.can(needs) ?? false, me.is_superadmin).map(({ page, ...rest }) => ({
      ...rest,
      href: page.startsWith("/") ? page : unitPath(slug, page),
    })),
    ...units
      .filter((other) => q && other.slug !== slug && other.name.toLowerCase().includes(q))
      .map((other) => ({ label: other.name, note: "Business unit", href: unitPath(other.slug) })),
    ...(UUID.test(q) ? [{ label: q, note: "Run", href: `/runs/${q}` }] : []),
    ...found.targets,
  ];
  return (
    <Dialog title="Jump to" onClose={onClose}>
      <Autocomplete inputValue={text} onInputChange={setText}>
        <TextField aria-label={LABEL} className={formStyles.field} maxLength={200} autoFocus>
          <Input className={formStyles.control} placeholder={LABEL} />
        </TextField>
        <Menu
          aria-label="Results"
          className={menuStyles.menu}
          items={targets.map((target) => ({ id: target.href, ...target }))}
          onAction={onClose}
          renderEmptyState={() => (
            <span className="muted">
              {found.isSearching ? "Searching…" : found.error ? "The search failed." : "Nothing matches."}
            </span>
          )}
        >
          {({ href, label, note }) => (
            <MenuItem className={menuStyles.item} href={href} textValue={label}>
              {label}
              <span className="muted small">{note}</span>
            </MenuItem>
          )}
        </Menu>
      </Autocomplete>
      <ErrorNotice error={found.error} />
      {found.unsearched > 0 && targets.length === 0 && (
        <p className="muted small">
          The resources of {count(found.unsearched, "workspace")} were not fully searched.
        </p>
      )}
    </Dialog>
  );
}

/** The workspaces, the runs of a commit or short ID, and the resources that match. */
function useObjects(slug: string, q: string) {
  // These searches cost more than that of workspaces, so they wait for a pause.
  const settled = useSettled(q);
  const query = { q, limit: MATCHES_MAX };
  const runs = useRead("/api/v1/runs", { query }, { enabled: settled === q && COMMIT.test(q) });
  const shortIds = useRead(
    "/api/v1/short-ids",
    { query: { suffix: q } },
    { enabled: settled === q && SHORT_ID.test(q) },
  );
  const resources = useRead(
    "/api/v1/resources",
    { query },
    { enabled: settled === q && q.length >= RESOURCE_CHARS_MIN },
  );
  const workspaces = useRead(
    "/api/v1/workspaces",
    { query: { q, order: "name", limit: WORKSPACES_MAX } },
    { enabled: q !== "" },
  );
  const more = (cursor: unknown, noun: string, page: string, tab?: string): Target[] =>
    cursor ? [{ label: `All matching ${noun}`, note: "Page", href: unitPath(slug, page, { tab, q }) }] : [];
  const targets: Target[] = [
    ...(workspaces.data?.items ?? []).map(({ id, name, environment, status }) => ({
      label: name,
      note: `Workspace · ${environment} · ${STATUSES[status.code].label}`,
      href: unitPath(slug, `workspaces/${id}`),
    })),
    ...more(workspaces.data?.next_cursor, "workspaces", "workspaces"),
    ...(shortIds.data?.items ?? [])
      .filter(({ kind }) => kind === "run")
      .map(({ id, description }) => ({ label: description, note: "Run", href: `/runs/${id}` })),
    ...(runs.data?.items ?? []).map((run) => ({
      label: `${COMMANDS[run.command]} of ${run.workspace_name}`,
      note: `Run · ${words(run.status)} · ${run.commit_sha ? shortSha(run.commit_sha) : branchLabel(run)}`,
      href: unitPath(slug, `runs/${run.id}`),
    })),
    ...more(runs.data?.next_cursor, "runs", "runs"),
    ...(resources.data?.items ?? []).map(({ address, workspace_id, workspace_name }) => ({
      label: address,
      note: `Resource · ${workspace_name}`,
      href: unitPath(slug, `workspaces/${workspace_id}/resource`, { address }),
    })),
    ...more(resources.data?.next_cursor, "resources", "inventory", "resources"),
  ];
  const all = [workspaces, shortIds, runs, resources];
  return {
    targets,
    isSearching: settled !== q || all.some(({ isFetching }) => isFetching),
    error: all.find(({ error }) => error)?.error,
    unsearched: resources.data?.unsearched_workspaces ?? 0,
  };
}
