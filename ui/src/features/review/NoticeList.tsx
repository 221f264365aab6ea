import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { Message } from "@/components/Message";
import { Notice } from "@/components/Status";
import { LongText } from "@/components/Value";
import { revealHidden } from "@/text/diff";
import { capitalize, count, number, sentence } from "@/text/format";
import styles from "./NoticeList.module.css";
import type { Run } from "./queries";

/** In a longer list, the details of warnings start folded. */
const SHORT_LIST = 3;

/** The run's errors and warnings, in the server's order. */
export function NoticeList({ run: { notices, notices_omitted: omitted } }: { run: Run }): ReactNode {
  if (notices.length === 0) return null;
  return (
    <ul className={styles.list} aria-label="Errors and warnings">
      {notices.map((notice, index) => (
        <li key={index}>
          <Entry notice={notice} isFolded={notice.severity === "warning" && notices.length > SHORT_LIST} />
        </li>
      ))}
      {omitted > 0 && <li className="muted">{count(omitted, "more notice")} not shown. See the logs.</li>}
    </ul>
  );
}

function Entry({ notice, isFolded }: { notice: Schema<"Notice">; isFolded: boolean }): ReactNode {
  const { severity, summary, detail, address, file, line, remedy, count: repeats } = notice;
  const location = [file && (line ? `${file}:${line}` : file), address].filter(Boolean).join(", ");
  return (
    <Notice
      tone={severity === "error" ? "danger" : "warning"}
      title={
        <>
          {capitalize(severity)}
          {repeats > 1 && ` (${number(repeats)} times)`}: <Message text={summary} />
        </>
      }
    >
      {(location || detail || remedy) && (
        <div className="stack tight">
          {location && <code className="muted">{revealHidden(location)}</code>}
          {detail &&
            (isFolded ? (
              <details>
                <summary>Details</summary>
                <LongText text={detail} />
              </details>
            ) : (
              <LongText text={detail} />
            ))}
          {remedy && (
            <p>
              <Message text={sentence(remedy)} />
            </p>
          )}
        </div>
      )}
    </Notice>
  );
}
