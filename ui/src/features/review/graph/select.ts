import type { Schema } from "@/api/types";
import type { Tone } from "@/components/Status";
import { ACTIONS } from "../changes/looks";

type Node = Schema<"GraphNode">;

/** More is unreadable, and takes seconds to lay out. */
const NODES_MAX = 120;
const EDGES_MAX = 300;
/** The changes that are left out last come first. */
const PRIORITY: Schema<"PlanAction">[] = [
  "delete",
  "replace",
  "unknown",
  "create_and_forget",
  "forget",
  "update",
  "create",
  "read",
];

export interface Selection {
  nodes: Node[];
  edges: Schema<"GraphEdge">[];
  /** How many changed resources match, and how many of them are in `nodes`. */
  matching: number;
  shown: number;
  isComplete: boolean;
}

/** In the graph, `no_op` also stands for the resources that the plan does not touch. */
export function actionOf({ change }: Node): { label: string; word: string; tone: Tone } {
  const [sign, word, tone] = change === "no_op" ? ["", "No change", "neutral" as const] : ACTIONS[change];
  return { label: `${sign} ${word}`.trim(), word, tone };
}

/** The changed resources whose address contains the query, each followed by its direct neighbours. */
export function selectChanges(graph: Schema<"PlanGraph">, query: string): Selection {
  const changed = graph.nodes
    .filter(
      ({ change, address }) => change !== "no_op" && address.toLowerCase().includes(query.toLowerCase()),
    )
    .sort((a, b) => PRIORITY.indexOf(a.change) - PRIORITY.indexOf(b.change));
  const neighbours = new Map(graph.nodes.map(({ id }) => [id, [] as string[]]));
  for (const { from, to } of graph.edges) {
    neighbours.get(from)?.push(to);
    neighbours.get(to)?.push(from);
  }
  // Changes get at least half of the room, so that one resource's neighbours cannot displace them.
  const first = changed.slice(0, NODES_MAX / 2).map(({ id }) => id);
  const wanted = new Set([...first, ...changed.flatMap(({ id }) => [id, ...(neighbours.get(id) ?? [])])]);
  const ids = new Set([...wanted].slice(0, NODES_MAX));
  const inside = graph.edges.filter(({ from, to }) => ids.has(from) && ids.has(to));
  // The API lists a pair once for each way in which the dependency is declared.
  const edges = [...new Map(inside.map((edge) => [JSON.stringify([edge.from, edge.to]), edge])).values()];
  return {
    nodes: graph.nodes.filter(({ id }) => ids.has(id)),
    edges: edges.slice(0, EDGES_MAX),
    matching: changed.length,
    shown: changed.filter(({ id }) => ids.has(id)).length,
    isComplete: wanted.size <= NODES_MAX && edges.length <= EDGES_MAX,
  };
}
