import { type PointerEvent, type ReactNode, useId, useLayoutEffect, useMemo, useRef, useState } from "react";
import { Button } from "./Button";
import styles from "./Diagram.module.css";
import { draw, type Edge, NODE } from "./diagramLayout";
import { Link } from "./Link";
import type { Tone } from "./Status";

const ZOOMS = [0.25, 0.5, 0.75, 1, 1.5];

/** How a node is drawn. */
export interface Box {
  /** The tooltip, and the name of the link. */
  title: string;
  href?: string;
  tone: Tone;
  isHollow: boolean;
  /** SVG elements, relative to the top left corner. */
  content: ReactNode;
}

interface Props<N, E> {
  label: string;
  nodes: N[];
  edges: E[];
  box(node: N): Box;
  isDashed(edge: E): boolean;
  caption: ReactNode;
}

/** A dependency graph that can be panned and zoomed. Offer a table beside it. */
export function Diagram<N extends { id: string }, E extends Edge>({
  label,
  nodes,
  edges,
  box,
  isDashed,
  caption,
}: Props<N, E>): ReactNode {
  const arrow = useId();
  const canvas = useRef<HTMLDivElement>(null);
  const [room, setRoom] = useState<number>();
  const [zoom, setZoom] = useState(1);
  const [active, setActive] = useState<string>();
  useLayoutEffect(() => setRoom(canvas.current?.clientWidth), []);
  const drawing = useMemo(
    () => (room === undefined ? undefined : draw({ nodes, edges }, room)),
    [nodes, edges, room],
  );
  const [smaller, larger] = [ZOOMS.findLast((step) => step < zoom), ZOOMS.find((step) => step > zoom)];

  function fit(): void {
    if (drawing && canvas.current) setZoom(Math.min(1, canvas.current.clientWidth / drawing.width));
  }
  function pan({ pointerType, buttons, movementX, movementY }: PointerEvent): void {
    if (pointerType === "mouse" && buttons === 1) canvas.current?.scrollBy(-movementX, -movementY);
  }

  return (
    <div className={styles.diagram}>
      <div ref={canvas} className={styles.canvas} role="group" aria-label={label} tabIndex={0}>
        {drawing && (
          <svg
            width={drawing.width * zoom}
            height={drawing.height * zoom}
            viewBox={`0 0 ${drawing.width} ${drawing.height}`}
            onPointerMove={pan}
          >
            <marker
              id={arrow}
              viewBox="0 0 6 6"
              refX="6"
              refY="3"
              markerWidth="7"
              markerHeight="7"
              markerUnits="userSpaceOnUse"
            >
              <path d="M0 0 6 3 0 6Z" />
            </marker>
            {drawing.edges.map((edge) => (
              <path
                key={edge.path}
                className={styles.edge}
                d={edge.path}
                strokeDasharray={isDashed(edge) ? "4 3" : undefined}
                markerEnd={`url(#${arrow})`}
                data-active={edge.from === active || edge.to === active || undefined}
              />
            ))}
            {drawing.nodes.map((node) => (
              <g
                key={node.id}
                transform={`translate(${node.x} ${node.y})`}
                onPointerEnter={() => setActive(node.id)}
                onPointerLeave={() => setActive(undefined)}
                onFocus={() => setActive(node.id)}
                onBlur={() => setActive(undefined)}
              >
                <Node {...box(node)} />
              </g>
            ))}
          </svg>
        )}
      </div>
      <div className="row spread">
        <span className="muted">{caption}</span>
        <div className="row">
          <Button
            small
            icon="dash"
            aria-label="Zoom out"
            isDisabled={!smaller}
            onPress={() => setZoom(smaller ?? zoom)}
          />
          <span className="muted">{Math.round(zoom * 100)}%</span>
          <Button
            small
            icon="plus"
            aria-label="Zoom in"
            isDisabled={!larger}
            onPress={() => setZoom(larger ?? zoom)}
          />
          <Button small onPress={fit}>
            Fit
          </Button>
        </div>
      </div>
    </div>
  );
}

function Node({ title, href, tone, isHollow, content }: Box): ReactNode {
  const shape = (
    <g className={styles.node} data-tone={tone} data-hollow={isHollow || undefined}>
      <title>{title}</title>
      <rect {...NODE} rx="3" />
      {content}
    </g>
  );
  if (!href) return shape;
  return <Link href={href}>{shape}</Link>;
}

interface LabelProps {
  kind: "name" | "note" | "status";
  line: 1 | 2;
  /** The distance from the left edge, or "end" for the right edge. */
  x?: number | "end";
  /** The characters that fit. Both ends of a longer text stay, because similar names differ in either. */
  length?: number;
  text: string;
}

/** Text in a node. */
export function Label({ kind, line, x = 10, length = Infinity, text }: LabelProps): ReactNode {
  const half = Math.floor(length / 2);
  return (
    <text
      className={styles[kind]}
      x={x === "end" ? NODE.width - 10 : x}
      y={18 * line}
      textAnchor={x === "end" ? "end" : undefined}
    >
      {text.length > length ? `${text.slice(0, length - half - 1)}…${text.slice(-half)}` : text}
    </text>
  );
}
