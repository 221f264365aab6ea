import { type ReactNode, use, useEffect, useRef } from "react";
import styles from "./Folded.module.css";
import { FieldError } from "./Form";

interface Props {
  title: string;
  /** Whether it starts unfolded. */
  open?: boolean;
  children: ReactNode;
}

/** Content that few users need. It unfolds when one of its fields is invalid. */
export function Folded({ title, open, children }: Props): ReactNode {
  const details = useRef<HTMLDetailsElement>(null);
  const error = use(FieldError);
  useEffect(() => {
    if (error && details.current?.querySelector("[aria-invalid=true]")) details.current.open = true;
  }, [error]);
  return (
    <details
      ref={details}
      className={styles.folded}
      open={open}
      onInvalid={({ currentTarget }) => (currentTarget.open = true)}
    >
      <summary>{title}</summary>
      <div className="stack">{children}</div>
    </details>
  );
}

/** Fields side by side, where there is room. */
export function FieldRow({ children }: { children: ReactNode }): ReactNode {
  return <div className={styles.fieldRow}>{children}</div>;
}
