import { memo, type ReactNode, useState } from "react";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Icon } from "@/components/Icon";
import { Link } from "@/components/Link";
import { Tag } from "@/components/Status";
import { LongText } from "@/components/Value";
import { revealHidden } from "@/text/diff";
import { count } from "@/text/format";
import { ChangeStatus } from "../apply";
import { AttributeDiff } from "../AttributeDiff";
import { FindingLine } from "../checks/FindingLine";
import { arrange } from "./attributes";
import styles from "./Changes.module.css";
import { dangersOf, isDangerous, lookOf, notesOf } from "./looks";

const FINDINGS_MAX = 3;
/** The attributes of a destroyed resource only identify it. */
const DESTROYED_ATTRIBUTES_MAX = 3;

const rank = ({ severity, waived }: Schema<"Finding">): number =>
  waived ? 3 : { block: 0, warn: 1, info: 2 }[severity];

export type Findings = Map<string, Schema<"Finding">[]>;

interface Props {
  runId: string;
  change: Schema<"PlanChange">;
  /** The change of the monthly cost. */
  price?: string;
  /** Those of the whole plan, by resource. */
  findings?: Findings;
  /** Set once the apply has started. */
  progress?: Schema<"ChangeProgress">;
  /** Whether the whole apply has succeeded. */
  isApplied: boolean;
  /** Whether the user can read attribute values. */
  showsValues: boolean;
  /** Undefined opens the rows that a reviewer must not miss. */
  startsOpen?: boolean;
}

export const ChangeRow = memo(function ChangeRow({
  runId,
  change,
  price,
  findings: allFindings,
  progress,
  isApplied,
  showsValues,
  startsOpen,
}: Props): ReactNode {
  const { path } = useUnit();
  const { address, kind, action, attributes = [], attributes_left_out: leftOut = 0 } = change;
  const [chosen, setOpen] = useState<boolean>();
  const isOpen = chosen ?? startsOpen ?? (isDangerous(change) || kind === "output" || kind === "drift");
  const [sign, word, tone] = lookOf(change);
  const isResource = kind === "resource";
  // A scan names a resource without its instance keys.
  const names = isResource ? new Set([address, address.replaceAll(/\[("(\\.|[^"\\])*"|\d+)\]/g, "")]) : [];
  const findings = [...names]
    .flatMap((name) => allFindings?.get(name) ?? [])
    .filter(({ waived }) => !waived || waived.waiver_id)
    .sort((a, b) => rank(a) - rank(b));
  const notes = notesOf(change);
  const { shown, folded } = arrange(change);
  const changed = [
    ...shown.map(({ path }) => path),
    ...(leftOut > 0 && showsValues ? [`${leftOut} more`] : []),
  ];
  const heading = (
    <>
      <span className={styles.action}>
        <span aria-hidden>{sign}</span> {word}
      </span>{" "}
      <code>{revealHidden(address)}</code>
    </>
  );
  return (
    <li className={styles.row} data-tone={tone} data-dangerous={isDangerous(change) || undefined}>
      <div className={styles.head}>
        {attributes.length > 0 ? (
          <button className={styles.name} aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
            <Icon name={isOpen ? "down" : "right"} />
            {heading}
          </button>
        ) : (
          <div className={styles.name}>
            <span />
            {heading}
          </div>
        )}
        <div className={styles.aside}>
          {dangersOf(change).map((danger) => (
            <Tag key={danger} tone="danger">
              <Icon name="warning" /> {danger}
            </Tag>
          ))}
          {price && <span className="nowrap">{price}</span>}
          {progress && <ChangeStatus status={progress.status} />}
        </div>
        <Link
          className={styles.link}
          href={path(`runs/${runId}`, { tab: "changes", address })}
          aria-label={`Link to ${address}`}
        >
          <Icon name="link" />
        </Link>
      </div>
      <div className={styles.body}>
        {progress && <Result {...progress} />}
        {notes.length > 0 && <p className="muted">{revealHidden(notes.join(" · "))}</p>}
        {!isOpen && action === "update" && changed.length > 0 && (
          <p className={styles.preview}>{revealHidden(changed.join(", "))}</p>
        )}
        {findings.slice(0, FINDINGS_MAX).map((finding, index) => (
          <FindingLine key={index} finding={finding} />
        ))}
        {findings.length > FINDINGS_MAX && (
          <p>
            <Link href={path(`runs/${runId}`, { tab: "checks" })}>
              {count(findings.length - FINDINGS_MAX, "more finding")}
            </Link>
          </p>
        )}
        {isOpen && attributes.length > 0 && (
          <AttributeDiff
            attributes={shown}
            folded={folded}
            isApplied={isApplied || progress?.status === "done"}
            limit={action === "delete" ? DESTROYED_ATTRIBUTES_MAX : undefined}
          />
        )}
        {leftOut > 0 && showsValues && (isOpen || attributes.length === 0) && (
          <p className="muted">
            {count(leftOut, "more attribute")} omitted. The plan text has the full change.
          </p>
        )}
      </div>
    </li>
  );
});

function Result({
  status,
  resource_id: id,
  note,
  error,
  error_detail: detail,
}: Schema<"ChangeProgress">): ReactNode {
  return (
    <>
      {error && (
        <strong className="toned" data-tone="danger">
          {error}
        </strong>
      )}
      {detail && <LongText text={detail} />}
      {note && <p>{note}</p>}
      {id && status !== "not_started" && (
        <p>
          <span className="muted">ID</span> <code>{revealHidden(id)}</code>
        </p>
      )}
    </>
  );
}
