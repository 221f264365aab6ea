import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { DANGEROUS_RISKS } from "@/features/runs/labels";
import { revealHidden } from "@/text/diff";
import { number } from "@/text/format";
import { realName } from "./attributes";
import styles from "./Changes.module.css";
import { isDangerous, lookOf } from "./looks";

const NAMED_MAX = 3;

interface Props {
  plan?: Schema<"PlanView">;
  /** The loaded changes, unfiltered and highest risk first. */
  leading?: Schema<"PlanChange">[];
}

/** Names the most dangerous changes. */
export function Dangers({ plan, leading = [] }: Props): ReactNode {
  const named = leading.filter(isDangerous).slice(0, NAMED_MAX);
  if (!plan || named.length === 0) return null;
  const more = plan.changes.reduce(
    (sum, { risk, changes }) => sum + (DANGEROUS_RISKS.includes(risk) ? changes : 0),
    -named.length,
  );
  return (
    <ul className={styles.dangers} aria-label="Most dangerous changes">
      {named.map((change, index) => {
        const name = realName(change);
        return (
          <li key={index}>
            {lookOf(change)[1]} <code>{revealHidden(change.address)}</code>
            {name && <span className="muted"> ({revealHidden(name)})</span>}
            {change.reason?.startsWith("helm_hook") && " by a Helm hook"}
          </li>
        );
      })}
      {more > 0 && <li className="muted">and {number(more)} more</li>}
    </ul>
  );
}
