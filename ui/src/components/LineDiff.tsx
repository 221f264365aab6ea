import { type ReactNode, useMemo, useState } from "react";
import { diffLines, revealHidden } from "@/text/diff";
import { count } from "@/text/format";
import { Button } from "./Button";
import styles from "./LineDiff.module.css";

const LINES_AT_A_TIME = 300;
const SIGNS: Partial<Record<string, [sign: string, tone: string]>> = {
  "+": ["+", "good"],
  "-": ["−", "danger"],
};

export function LineDiff({ before, after }: { before: string; after: string }): ReactNode {
  const lines = useMemo(() => diffLines(before, after), [before, after]);
  return lines.length > 0 ? <DiffLines lines={lines} /> : <p className="muted">No differences.</p>;
}

/** Lines that start with `+ `, `- ` or two spaces. One that starts with `…` marks a gap. */
export function DiffLines({ lines }: { lines: string[] }): ReactNode {
  const [limit, setLimit] = useState(LINES_AT_A_TIME);
  return (
    <div className={styles.diff}>
      {lines.slice(0, limit).map((line, index) => {
        const [sign, tone] = SIGNS[line.charAt(0)] ?? [];
        const isGap = line.startsWith("…");
        return (
          <div key={index} className={styles.line} data-tone={tone} data-gap={isGap || undefined}>
            <span>{sign}</span>
            <span>{revealHidden(isGap ? line : line.slice(2))}</span>
          </div>
        );
      })}
      {lines.length > limit && (
        <Button variant="quiet" small onPress={() => setLimit(limit + LINES_AT_A_TIME)}>
          Show more ({count(lines.length - limit, "line")} left)
        </Button>
      )}
    </div>
  );
}
