import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Link } from "@/components/Link";
import { Notice } from "@/components/Status";
import { count } from "@/text/format";

/** A summary lists no more stale scopes or unreadable states than this. */
const PROBLEMS_MAX = 50;

/** Why the inventory may be outdated or incomplete. */
export function Caveats({ summary }: { summary: Schema<"InventorySummary"> }): ReactNode {
  const unit = useUnit();
  const { stale_scopes: stale, unscanned_scopes: unscanned, unreadable_states: unreadable } = summary;
  const scans = <Link href={unit.path("inventory", { tab: "scans" })}>View the scans</Link>;
  if (!summary.is_stale && unscanned === 0) return null;
  return (
    <Notice tone="warning" title="The inventory may be outdated or incomplete">
      {stale.length > 0 ? (
        <p>
          {stale.length >= PROBLEMS_MAX && "At least "}
          {count(stale.length, "scope has", "scopes have")} a failed or overdue scan. {scans}
        </p>
      ) : (
        unscanned > 0 && (
          <p>
            {count(unscanned, "scope has", "scopes have")} no complete scan yet. {scans}
          </p>
        )
      )}
      {unreadable.map(({ workspace_id: id, workspace_name: name, reason }) => (
        <p key={id}>
          The state of <Link href={unit.path(`workspaces/${id}`, { tab: "state" })}>{name}</Link> is
          unreadable: {reason}
        </p>
      ))}
      {unreadable.length >= PROBLEMS_MAX && (
        <p>Only the first {PROBLEMS_MAX} unreadable states are listed.</p>
      )}
    </Notice>
  );
}

/** Importing a resource that another backend's state contains would make two states manage it. */
export function UnadoptedStates({ summary }: { summary: Schema<"InventorySummary"> }): ReactNode {
  if (summary.workspaces_without_state === 0 || summary.counts.unmanaged === 0) return null;
  return (
    <Notice>
      {count(summary.workspaces_without_state, "workspace has", "workspaces have")} no state in Plumbline.
      Resources in another backend appear as unmanaged. Before you import any, plan the workspaces that keep
      their backend, and adopt the states of the others.
    </Notice>
  );
}
