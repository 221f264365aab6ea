import { type ReactNode, use, useState } from "react";
import { useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { UnitContext, useUnit } from "@/app/user";
import { LinkButton } from "@/components/Button";
import { Icon } from "@/components/Icon";
import { Link } from "@/components/Link";
import { Facts } from "@/components/Page";
import tableStyles from "@/components/Table.module.css";
import { Time } from "@/components/Time";
import { UserName } from "@/features/users/UserName";
import { WorkspaceLink } from "@/features/workspaces/WorkspaceLink";
import { dateTime, words } from "@/text/format";
import { queryString } from "@/text/urls";
import { actionLabel } from "./actions";
import styles from "./Audit.module.css";
import { factsOf, isRecord } from "./details";

type Entry = Schema<"EntryView">;

/** The pages of the resource types that have no column. */
const PAGES: Partial<Record<string, string>> = { policy: "policies", instance: "services/instances" };

const NAMED_KEYS_MAX = 100;

export function Entries({ entries }: { entries: Entry[] }): ReactNode {
  // The installation's log is outside any business unit, and has no workspaces or runs.
  const unit = use(UnitContext);
  const ids = [...new Set(entries.flatMap((entry) => apiKeyOf(entry) ?? []))]
    .slice(0, NAMED_KEYS_MAX)
    .join(",");
  const keys = useRead("/api/v1/names", { query: { ids } }, { enabled: Boolean(unit && ids) }).data?.items;
  return (
    <table className={`${tableStyles.table} ${styles.log}`} aria-label="Audit log" data-stacked>
      <thead>
        <tr>
          <th scope="col">Event</th>
          <th scope="col">User</th>
          {unit && (
            <>
              <th scope="col" data-secondary>
                Workspace
              </th>
              <th scope="col" data-secondary>
                Run
              </th>
            </>
          )}
          <th scope="col" data-align="end">
            Time
          </th>
        </tr>
      </thead>
      <tbody>
        {entries.map((entry) => (
          <Row
            key={entry.sequence}
            entry={entry}
            keyName={keys?.find(({ id }) => id === apiKeyOf(entry))?.name}
          />
        ))}
      </tbody>
    </table>
  );
}

function apiKeyOf({ details }: Entry): string | undefined {
  return isRecord(details) && typeof details.api_key_id === "string" ? details.api_key_id : undefined;
}

function Row({ entry, keyName }: { entry: Entry; keyName?: string }): ReactNode {
  const apiKey = apiKeyOf(entry);
  const unit = use(UnitContext);
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <tr data-open={isOpen || undefined}>
        <td>
          <button
            type="button"
            className={styles.event}
            aria-expanded={isOpen}
            onClick={() => setOpen(!isOpen)}
          >
            <Icon name={isOpen ? "down" : "right"} />
            <span>
              {actionLabel(entry.action)} <span className="muted">{subjectOf(entry)}</span>
            </span>
          </button>
        </td>
        <td>
          <UserName
            id={entry.user_id}
            fallback={!entry.user_id && entry.action.endsWith(".login_failed") ? "Not signed in" : undefined}
          />
          {apiKey && <div className="muted small">with API key {keyName ?? `…${apiKey.slice(-8)}`}</div>}
        </td>
        {unit && (
          <>
            <td data-secondary>{entry.workspace_id && <WorkspaceLink id={entry.workspace_id} />}</td>
            <td data-secondary>{entry.run_id && <RunLink id={entry.run_id} />}</td>
          </>
        )}
        <td data-align="end">
          <Time at={entry.created_at} />
        </td>
      </tr>
      {isOpen && (
        <tr data-open>
          <td colSpan={unit ? 5 : 3}>
            <Details entry={entry} />
          </td>
        </tr>
      )}
    </>
  );
}

function RunLink({ id }: { id: string }): ReactNode {
  return (
    <Link href={useUnit().path(`runs/${id}`)} className="nowrap">
      Run …{id.slice(-8)}
    </Link>
  );
}

function Details({ entry }: { entry: Entry }): ReactNode {
  const unit = use(UnitContext);
  const { action, resource_type, resource_id, workspace_id, run_id, user_id, hash } = entry;
  const page = PAGES[resource_type];
  const filter = run_id ? { run_id } : { resource_id };
  const facts = factsOf(entry.details);
  const object = <code>{resource_id}</code>;
  return (
    <div className={styles.details}>
      {facts.length > 0 && <Facts items={facts} />}
      <div className="stack">
        <Facts
          items={[
            ["Time", dateTime(entry.created_at)],
            ["Action", <code>{action}</code>],
            ["User ID", user_id && <code>{user_id}</code>],
            ["Workspace", unit && workspace_id && <WorkspaceLink id={workspace_id} />],
            ["Run", unit && run_id && <RunLink id={run_id} />],
            [
              words(resource_type),
              ![run_id, workspace_id].includes(resource_id) &&
                (unit && page ? (
                  <Link href={unit.path(`${page}/${encodeURIComponent(resource_id)}`)}>{object}</Link>
                ) : (
                  object
                )),
            ],
            ["Entry", entry.sequence],
            // The hash is all zeros for users who do not see every detail.
            ["Hash", /[^0]/.test(hash) && <code>{hash}</code>],
          ]}
        />
        <div className="row">
          <LinkButton
            small
            href={unit ? unit.path("audit", filter) : `/admin${queryString({ tab: "audit", ...filter })}`}
          >
            All entries of this {run_id ? "run" : "object"}
          </LinkButton>
        </div>
      </div>
    </div>
  );
}

/** The few words that tell an entry from others with the same action. */
function subjectOf({ action, details, resource_type, resource_id }: Entry): ReactNode {
  if (resource_type === "config") return resource_id;
  if (!isRecord(details)) return undefined;
  if (action === "run.end" && typeof details.to === "string") return `as ${details.to}`;
  if (resource_type === "membership" && typeof details.user_id === "string")
    return <UserName id={details.user_id} />;
  return [
    details.name,
    details.key,
    details.rule,
    details.team,
    details.email,
    details.command,
    details.service_type,
  ].find((value) => typeof value === "string");
}
