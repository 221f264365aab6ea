// The loading, error, forbidden and empty states of anything that is loaded.

import type { ReactNode } from "react";
import { ApiError, hasStatus } from "@/api/errors";
import styles from "./Await.module.css";
import { Button } from "./Button";
import { Icon } from "./Icon";
import { Message } from "./Message";
import { Notice } from "./Status";

export interface Loadable<T> {
  data: T | undefined;
  error: unknown;
  failureReason: unknown;
  refetch(): unknown;
}

/** Renders the data once it is there. Data that is on screen stays there if a reload fails. */
export function Await<T>({
  query,
  children,
}: {
  query: Loadable<T>;
  children: (data: T) => ReactNode;
}): ReactNode {
  const { data, error, failureReason } = query;
  const notice = Boolean(error) && <ErrorNotice error={error} onRetry={() => query.refetch()} />;
  if (hasStatus(error, 403, 404)) return <ErrorNotice error={error} />;
  if (data !== undefined) {
    return (
      <>
        {notice}
        {children(data)}
      </>
    );
  }
  return notice || (failureReason ? <ErrorNotice error={failureReason} title="Retrying" /> : <Loading />);
}

export function Loading(): ReactNode {
  return (
    <p className={styles.loading} role="status">
      <Icon name="running" /> Loading…
    </p>
  );
}

export function ErrorNotice({
  error,
  title,
  onRetry,
}: {
  error: unknown;
  title?: string;
  onRetry?: () => void;
}): ReactNode {
  if (!error) return null;
  const { problem, requestId } =
    error instanceof ApiError ? error : { problem: undefined, requestId: undefined };
  const isForbidden = hasStatus(error, 403);
  return (
    <Notice
      role="alert"
      tone={isForbidden ? "warning" : "danger"}
      icon={isForbidden ? "lock" : undefined}
      title={title ?? (problem?.detail && problem.title)}
      actions={
        onRetry && (
          <Button small onPress={onRetry}>
            Try again
          </Button>
        )
      }
    >
      <p className="prose">
        <Message text={error instanceof Error ? error.message : String(error)} />
      </p>
      {requestId && <p className="muted small">Request ID {requestId}</p>}
    </Notice>
  );
}

interface EmptyProps {
  title: string;
  children?: ReactNode;
  action?: ReactNode;
}

export function Empty({ title, children, action }: EmptyProps): ReactNode {
  return (
    <div className={styles.empty}>
      <strong>{title}</strong>
      {children && <p className="muted">{children}</p>}
      {action}
    </div>
  );
}
