import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { ExternalLink } from "@/components/Link";
import { Message } from "@/components/Message";
import { Notice } from "@/components/Status";
import { LongText } from "@/components/Value";
import { RemedyText, RunRemedyButton } from "@/features/remedies/Remedy";
import { buttonOf } from "@/features/remedies/rules";
import { revealHidden } from "@/text/diff";
import { capitalize, count, number } from "@/text/format";
import { AllowDestroyButton } from "./decision/RunDialogs";
import styles from "./NoticeList.module.css";
import type { Run } from "./queries";

/** In a longer list, the details of warnings start folded. */
const SHORT_LIST = 3;

/** The run's errors and warnings, in the server's order. */
export function NoticeList({ run }: { run: Run }): ReactNode {
  const { notices, notices_omitted: omitted } = run;
  if (notices.length === 0) return null;
  return (
    <ul className={styles.list} aria-label="Errors and warnings">
      {notices.map((notice, index) => (
        <li key={index}>
          <Entry
            notice={notice}
            run={run}
            isFolded={
              notice.severity === "warning" && notice.code !== "check_failed" && notices.length > SHORT_LIST
            }
          />
        </li>
      ))}
      {omitted > 0 && <li className="muted">{count(omitted, "more warning")} not shown. See the logs.</li>}
    </ul>
  );
}

interface EntryProps {
  notice: Schema<"Notice">;
  run: Run;
  isFolded: boolean;
}

function Entry({ notice, run, isFolded }: EntryProps): ReactNode {
  const { severity, summary, detail, address, file, line, remedy, count: repeats } = notice;
  const isRepeatable = notice.action?.kind === "allow_destroy" && run.actions?.repeat.allowed;
  const place = file && (line ? `${file}:${line}` : file);
  const location = (place || address) && (
    <code className="muted">
      {place && <ExternalLink href={run.code.file_urls[place]}>{revealHidden(place)}</ExternalLink>}
      {place && address && ", "}
      {address && revealHidden(address)}
    </code>
  );
  return (
    <Notice
      tone={severity === "error" ? "danger" : "warning"}
      actions={
        isRepeatable ? (
          <AllowDestroyButton run={run} />
        ) : (
          buttonOf(notice) && <RunRemedyButton problem={notice} run={run} />
        )
      }
      title={
        <>
          {notice.code === "unadopted_state" ? "State not adopted" : capitalize(severity)}
          {repeats > 1 && ` (${number(repeats)} times)`}: <Message text={summary} />
        </>
      }
    >
      {(location || detail || remedy) && (
        <div className="stack tight">
          {location}
          {detail &&
            (isFolded ? (
              <details>
                <summary>Details</summary>
                <LongText text={detail} />
              </details>
            ) : (
              <LongText text={detail} />
            ))}
          {remedy && <p>{isRepeatable ? notice.advice : <RemedyText problem={notice} run={run} />}</p>}
        </div>
      )}
    </Notice>
  );
}
