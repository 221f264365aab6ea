import type { ReactNode } from "react";
import type { Pages } from "@/api/queries";
import type { Schema } from "@/api/types";
import { type Search, useSearch } from "@/app/location";
import { unitPath } from "@/app/user";
import { Link } from "@/components/Link";
import { Tag } from "@/components/Status";
import { PagedTable } from "@/components/Table";
import { None, Time } from "@/components/Time";
import { StatusAction, StatusLink } from "@/features/remedies/Remedy";
import { COMMANDS } from "@/features/runs/labels";
import { StartRunButton } from "@/features/runs/StartRunButton";
import { number } from "@/text/format";
import { queryString } from "@/text/urls";
import { RowCheckbox, type Selection } from "./bulk/selection";
import { KINDS, TOOLS } from "./WorkspaceFields";
import styles from "./Workspaces.module.css";
import { WorkspaceStatus } from "./WorkspaceStatus";

type Workspace = Schema<"Workspace">;

const TAGS_MAX = 3;
const ORDERS = ["name", "status", "last_run", "newest"] as const;
type Order = (typeof ORDERS)[number];

export const orderOf = (search: Search): Order => ORDERS.find((order) => order === search.order) ?? "name";

interface Props {
  query: Pages<Workspace>;
  unitOf(workspace: Workspace): { slug: string; name: string } | undefined;
  /** The list spans business units. It then has no dialogs, which act in the current unit. */
  showUnit?: boolean;
  /** Leaves out the location, the tags and the resource count, to fit beside the tree. */
  compact?: boolean;
  selection?: Selection;
  empty: ReactNode;
}

export function WorkspacesTable({
  query,
  unitOf,
  showUnit = false,
  compact = false,
  selection,
  empty,
}: Props): ReactNode {
  // A unit that is newer than the list of units is found through the workspace's own link.
  const path = (row: Workspace, page?: string, search?: Search) => {
    const unit = unitOf(row);
    return unit ? unitPath(unit.slug, page, search) : `/${page}${queryString(search ?? {})}`;
  };
  const [search, setSearch] = useSearch();
  const sort = (by: Order, order: "ascending" | "descending" = "ascending") => ({
    order: orderOf(search) === by ? order : undefined,
    onSort: () => void setSearch({ order: by === "name" ? "" : by }),
  });
  return (
    <PagedTable
      label="Workspaces"
      stacked
      query={query}
      rowKey={({ id }) => id}
      empty={empty}
      columns={[
        {
          header: "Workspace",
          sort: sort("name"),
          cell: (row) => (
            <div className={styles.selectable}>
              {selection && <RowCheckbox {...{ row, selection }} />}
              <Name workspace={row} href={path(row, `workspaces/${row.id}`)} />
            </div>
          ),
        },
        { header: "Status", wide: true, sort: sort("status"), cell: (row) => <WorkspaceStatus {...row} /> },
        showUnit && {
          header: "Business unit",
          cell: (row) => {
            const unit = unitOf(row);
            if (!unit) return <None />;
            // Names need not be unique.
            return (
              <>
                <Link href={unitPath(unit.slug, "workspaces")}>{unit.name}</Link>{" "}
                <span className="muted">{unit.slug}</span>
              </>
            );
          },
        },
        {
          header: "Environment",
          secondary: true,
          cell: (row) => (row.environment_guessed ? `${row.environment} (guess)` : row.environment),
        },
        !compact &&
          !showUnit && {
            header: "Location",
            secondary: true,
            cell: ({ region, aws_account_id: account }) => (
              <>
                <span className="nowrap">{region}</span>
                {account !== "global" && <div className="muted small">{account}</div>}
              </>
            ),
          },
        !compact && { header: "Tags", secondary: true, cell: (row) => <Tags tags={row.tags} /> },
        {
          header: "Last run",
          secondary: true,
          sort: sort("last_run", "descending"),
          cell: (row) => <LastRun run={row.last_run} path={(page) => path(row, page)} />,
        },
        !compact && {
          header: "Resources",
          secondary: true,
          align: "end",
          cell: ({ resource_count: amount }) => (typeof amount === "number" ? number(amount) : <None />),
        },
        {
          header: "",
          cell: (row) => {
            if (showUnit) return <StatusLink {...row} path={(...to) => path(row, ...to)} />;
            if (row.status.action) return <StatusAction workspace={row} />;
            return <StartRunButton workspace={row} variant="quiet" small />;
          },
        },
      ]}
    />
  );
}

function Name({ workspace, href }: { workspace: Workspace; href: string }): ReactNode {
  const { name, kind, tool, tf_working_dir } = workspace;
  return (
    <div className={styles.name}>
      <Link href={href}>{name}</Link>
      <div className="muted small">
        {kind === "helm" ? KINDS.helm : TOOLS[tool]}
        {tf_working_dir !== "." && ` · ${tf_working_dir}`}
      </div>
    </div>
  );
}

function Tags({ tags }: { tags: Workspace["tags"] }): ReactNode {
  const all = Object.entries(tags).map(([key, value]) => `${key}=${value}`);
  if (all.length === 0) return <None />;
  return (
    <div className={styles.tags}>
      {all.slice(0, TAGS_MAX).map((tag) => (
        <Tag key={tag}>{tag}</Tag>
      ))}
      {all.length > TAGS_MAX && (
        <span className="muted small" title={all.slice(TAGS_MAX).join("\n")}>
          +{all.length - TAGS_MAX} more
        </span>
      )}
    </div>
  );
}

function LastRun({ run, path }: { run: Workspace["last_run"]; path(page: string): string }): ReactNode {
  if (!run) return <span className="muted nowrap">Never run</span>;
  return (
    <>
      <Link href={path(`runs/${run.id}`)}>
        <Time at={run.created_at} />
      </Link>
      <div className="muted small nowrap">{COMMANDS[run.command]}</div>
    </>
  );
}
