import type { ReactNode } from "react";
import { useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { type Box, Diagram, Label } from "@/components/Diagram";
import { ClearFilters, SelectFilter } from "@/components/Filters";
import { IconShape } from "@/components/Icon";
import { Link } from "@/components/Link";
import { Notice } from "@/components/Status";
import { Table } from "@/components/Table";
import { None } from "@/components/Time";
import { StatusLink } from "@/features/remedies/Remedy";
import { STATUS_OPTIONS, type StatusCode, STATUSES } from "@/features/workspaces/statuses";
import { WorkspaceLink } from "@/features/workspaces/WorkspaceLink";
import { WorkspaceFilter } from "@/features/workspaces/WorkspacePicker";
import { WorkspaceStatus } from "@/features/workspaces/WorkspaceStatus";
import { count, number } from "@/text/format";

type Graph = Schema<"EstateGraph">;
type Node = Schema<"EstateNode">;

const POLL_MS = 60_000;
/** The characters that fit into a node's lines. */
const NAME_LENGTH = 26;
const STATUS_LENGTH = 27;

export default function DependenciesTab(): ReactNode {
  const [{ workspace, environment, status, health, view }] = useSearch();
  const query = useRead(
    "/api/v1/estate/graph",
    {
      query: {
        workspace_id: workspace,
        environment,
        status: status as StatusCode | undefined,
        health: health as Node["health"]["status"] | undefined,
      },
    },
    { poll: POLL_MS },
  );
  const environments = useRead("/api/v1/workspaces/facets", {}).data?.environments ?? [];
  const isFiltered = Boolean(workspace ?? environment ?? status ?? health);
  const View = view === "table" ? DependencyTable : WorkspaceDiagram;
  return (
    <>
      <div className="row">
        <WorkspaceFilter />
        <SelectFilter
          name="environment"
          label="Environment"
          options={environments.map(({ value }) => value)}
        />
        <SelectFilter name="status" label="Status" options={STATUS_OPTIONS} />
        <SelectFilter name="view" label="View" any="Diagram" options={[["table", "Table"]]} />
        {isFiltered && <ClearFilters keep={["tab", "view"]} />}
      </div>
      <Await query={query}>
        {(graph) =>
          graph.matching > 0 ? (
            <>
              <Extent graph={graph} />
              <View graph={graph} />
            </>
          ) : (
            <Empty title={isFiltered ? "No workspace matches these filters" : "No workspaces yet"}>
              The graph shows the status of each workspace, and the workspaces that it depends on.
            </Empty>
          )
        }
      </Await>
    </>
  );
}

function Extent({ graph: { nodes, matching, truncated } }: { graph: Graph }): ReactNode {
  const [{ workspace }] = useSearch();
  const focused = nodes.find(({ id }) => id === workspace);
  return (
    <>
      <p className="muted" role="status">
        {nodes.length < matching && `${number(nodes.length)} of `}
        {count(matching, "workspace")}
        {focused && (
          <>
            : <WorkspaceLink id={focused.id} name={focused.name} /> and those upstream or downstream of it
          </>
        )}
      </p>
      {truncated && (
        <Notice tone="warning">
          Some workspaces or dependencies are left out to keep the graph readable.{" "}
          {focused ? "The nearest come first." : "They can include workspaces that need attention."} Choose a
          workspace or a filter to see others.
        </Notice>
      )}
    </>
  );
}

function useFocusLink(): (id: string) => string {
  const { path } = useUnit();
  const [{ view }] = useSearch();
  return (workspace) => path("estate", { workspace, view });
}

function WorkspaceDiagram({ graph: { nodes, edges } }: { graph: Graph }): ReactNode {
  const focusLink = useFocusLink();
  const hasOmitted = nodes.some(({ omitted_edges }) => omitted_edges > 0);
  return (
    <Diagram
      label="Workspace dependencies"
      nodes={nodes}
      edges={edges}
      box={(node) => boxOf(node, focusLink(node.id))}
      isDashed={({ is_ordered }) => !is_ordered}
      caption={[
        edges.length > 0 && "Arrows lead to dependent workspaces. Select a workspace to focus on it.",
        edges.some(({ is_ordered }) => !is_ordered) && "Dashed arrows: shared outputs only.",
        hasOmitted && "A number after + counts dependencies that are not shown.",
        edges.length === 0 &&
          !hasOmitted &&
          "No dependencies. They come from a workspace's Git settings and from shared outputs.",
      ]
        .filter(Boolean)
        .join(" ")}
    />
  );
}

function boxOf({ name, environment, status: { code }, omitted_edges: omitted }: Node, href: string): Box {
  const { label: status, tone, icon } = STATUSES[code];
  const more = omitted > 0 ? ` +${number(omitted)}` : "";
  const notShown = omitted > 0 ? `, ${count(omitted, "dependency", "dependencies")} not shown` : "";
  return {
    title: `${name} (${environment}): ${status}${notShown}`,
    href,
    tone,
    isHollow: code === "unknown",
    content: (
      <>
        <Label kind="name" line={1} length={NAME_LENGTH - more.length} text={name} />
        {more && <Label kind="note" line={1} x="end" text={more} />}
        <IconShape name={icon} x={9} y={25} />
        <Label kind="status" line={2} x={27} text={status} />
        <Label kind="note" line={2} x="end" length={STATUS_LENGTH - status.length} text={environment} />
      </>
    ),
  };
}

function DependencyTable({ graph: { nodes, edges } }: { graph: Graph }): ReactNode {
  const focusLink = useFocusLink();
  const { path } = useUnit();
  const byId = new Map(nodes.map((node) => [node.id, node]));
  function related({ id }: Node, own: "from" | "to", other: "from" | "to"): ReactNode {
    const found = edges.filter((edge) => edge[own] === id);
    if (found.length === 0) return <None />;
    return found.map((edge) => (
      <div key={edge[other]}>
        {byId.get(edge[other])?.name}{" "}
        <span className="muted small">
          {byId.get(edge[other])?.environment}
          {!edge.is_ordered && " · shared outputs only"}
        </span>
      </div>
    ));
  }
  return (
    <Table
      label="Workspace dependencies"
      rows={nodes}
      rowKey={({ id }) => id}
      columns={[
        {
          header: "Workspace",
          cell: ({ id, name, environment }) => (
            <>
              <WorkspaceLink id={id} name={name} />
              <div className="muted small">{environment}</div>
            </>
          ),
        },
        {
          header: "Status",
          cell: ({ id, status }) => (
            <>
              <WorkspaceStatus status={status} />
              <StatusLink {...{ id, status, path }} />
            </>
          ),
        },
        { header: "Depends on", cell: (node) => related(node, "from", "to") },
        { header: "Needed by", secondary: true, cell: (node) => related(node, "to", "from") },
        {
          header: "",
          cell: ({ id, name, omitted_edges: omitted }) => (
            <>
              <Link href={focusLink(id)} aria-label={`Focus on ${name}`}>
                Focus
              </Link>
              {omitted > 0 && (
                <div className="muted small">{count(omitted, "dependency", "dependencies")} not shown</div>
              )}
            </>
          ),
        },
      ]}
    />
  );
}
