import { useQuery } from "@tanstack/react-query";
import type { ReactNode } from "react";
import { loadQuery } from "@/api/queries";
import { Link } from "@/components/Link";
import { number } from "@/text/format";
import styles from "./Shell.module.css";

const POLL_MS = 60_000;

/** The numbers of runs that await approval in all of the user's business units. */
const approvalCountsQuery = loadQuery(
  undefined,
  ["approval-counts"],
  (api, signal) => api.get("/api/v1/approvals", { query: { limit: 1 }, signal }),
  { poll: POLL_MS },
);

export function ApprovalsLink({ isCurrent }: { isCurrent: boolean }): ReactNode {
  const waiting = useQuery(approvalCountsQuery).data?.for_me ?? 0;
  return (
    <Link
      href="/approvals"
      aria-current={isCurrent ? "page" : undefined}
      aria-label={waiting > 0 ? `Approvals ${number(waiting)} waiting for you` : undefined}
    >
      Approvals {waiting > 0 && <span className={styles.count}>{number(waiting)}</span>}
    </Link>
  );
}
