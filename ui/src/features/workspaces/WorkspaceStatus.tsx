import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { Message } from "@/components/Message";
import { Status } from "@/components/Status";
import { STATUSES } from "./statuses";
import styles from "./Workspaces.module.css";

type Props = Pick<Schema<"Workspace">, "status"> & { locked?: Schema<"Locked"> | null };

/** A table cell with the status, its reason and the lock. */
export function WorkspaceStatus({ status: { code, reason }, locked }: Props): ReactNode {
  const { label, ...look } = STATUSES[code];
  return (
    <>
      <div className={`row ${styles.marks}`}>
        <Status {...look}>{label}</Status>
        {locked && <Status icon="lock">Locked</Status>}
      </div>
      <div className={`muted small ${styles.reason}`} title={reason}>
        <Message text={reason} />
      </div>
      {locked && (
        <div className={`muted small ${styles.reason}`} title={locked.reason}>
          Locked by {locked.who}: {locked.reason}
        </div>
      )}
    </>
  );
}
