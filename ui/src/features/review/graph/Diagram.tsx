import { type PointerEvent, type ReactNode, useId, useLayoutEffect, useMemo, useRef, useState } from "react";
import { Button } from "@/components/Button";
import { Link } from "@/components/Link";
import styles from "./Graph.module.css";
import { draw, type Drawing, NODE } from "./layout";
import { actionOf, type Selection } from "./select";

const ZOOMS = [0.25, 0.5, 0.75, 1, 1.5];
/** The characters that fit into a node's first and second line. */
const SCOPE_LENGTH = 29;
const NAME_LENGTH = 26;

interface Props {
  selection: Selection;
  linkTo(address: string): string;
}

export function Diagram({ selection, linkTo }: Props): ReactNode {
  const arrow = useId();
  const canvas = useRef<HTMLDivElement>(null);
  const [room, setRoom] = useState<number>();
  const [zoom, setZoom] = useState(1);
  const [active, setActive] = useState<string>();
  useLayoutEffect(() => setRoom(canvas.current?.clientWidth), []);
  const drawing = useMemo(() => (room === undefined ? undefined : draw(selection, room)), [selection, room]);
  const [smaller, larger] = [ZOOMS.findLast((step) => step < zoom), ZOOMS.find((step) => step > zoom)];

  function fit(): void {
    if (drawing && canvas.current) setZoom(Math.min(1, canvas.current.clientWidth / drawing.width));
  }
  function pan({ pointerType, buttons, movementX, movementY }: PointerEvent): void {
    if (pointerType === "mouse" && buttons === 1) canvas.current?.scrollBy(-movementX, -movementY);
  }

  return (
    <div className={styles.diagram}>
      <div ref={canvas} className={styles.canvas} role="group" aria-label="Dependency graph" tabIndex={0}>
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
            {drawing.edges.map(({ from, to, kind, path }) => (
              <path
                key={path}
                className={styles.edge}
                d={path}
                strokeDasharray={kind === "module_in" ? "4 3" : undefined}
                markerEnd={`url(#${arrow})`}
                data-active={from === active || to === active || undefined}
              />
            ))}
            {drawing.nodes.map((node) => (
              <g
                key={node.id}
                onPointerEnter={() => setActive(node.id)}
                onPointerLeave={() => setActive(undefined)}
                onFocus={() => setActive(node.id)}
                onBlur={() => setActive(undefined)}
              >
                {node.change === "no_op" ? (
                  <Box node={node} />
                ) : (
                  <Link href={linkTo(node.address)} aria-label={`${actionOf(node).word} ${node.id}`}>
                    <Box node={node} />
                  </Link>
                )}
              </g>
            ))}
          </svg>
        )}
      </div>
      <div className="row spread">
        <span className="muted">
          {selection.edges.length > 0
            ? "Arrows lead to dependent resources."
            : "The plan lists no dependencies for these resources."}
          {selection.edges.some(({ kind }) => kind === "module_in") &&
            " Dashed: through an output of the module."}
        </span>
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

function Box({ node }: { node: Drawing["nodes"][number] }): ReactNode {
  const { label: action, tone } = actionOf(node);
  const typeEnd = node.id.indexOf(node.type, node.module?.length) + node.type.length;
  // Public modules name most resources `this`, so the innermost module says more than the outer ones.
  const module = node.module?.split(/(?:^|\.)module\./).at(-1);
  const name = [module, node.id.slice(typeEnd + 1)].filter(Boolean).join(".");
  return (
    <g
      className={styles.node}
      transform={`translate(${node.x} ${node.y})`}
      data-tone={tone}
      data-action={node.change}
    >
      <title>{node.id}</title>
      <rect {...NODE} rx="3" />
      <text className={styles.scope} x="10" y="18">
        {shorten(node.type, SCOPE_LENGTH)}
      </text>
      <text className={styles.name} x="10" y="36">
        {shorten(name, NAME_LENGTH - action.length)}
      </text>
      <text className={styles.action} x={NODE.width - 10} y="36">
        {action}
      </text>
    </g>
  );
}

/** Both ends stay, because similar addresses differ in their module or their index. */
function shorten(text: string, length: number): string {
  const half = Math.floor(length / 2);
  return text.length > length ? `${text.slice(0, length - half - 1)}…${text.slice(-half)}` : text;
}
