import type { ReactNode } from "react";
import { Icon, type IconName } from "./Icon";
import styles from "./Status.module.css";

export type Tone = "neutral" | "info" | "good" | "warning" | "danger";

const ICONS: Record<Tone, IconName> = {
  neutral: "circle",
  info: "info",
  good: "check",
  warning: "warning",
  danger: "cross",
};

interface Props {
  tone?: Tone;
  icon?: IconName;
  children?: ReactNode;
}

/** A status as a symbol and a word. */
export function Status({ tone = "neutral", icon = ICONS[tone], children }: Props): ReactNode {
  return (
    <span className={styles.status} data-tone={tone}>
      <Icon name={icon} />
      {children}
    </span>
  );
}

export function Tag({ tone = "neutral", children }: Omit<Props, "icon">): ReactNode {
  return (
    <span className={styles.tag} data-tone={tone}>
      {children}
    </span>
  );
}

interface NoticeProps extends Props {
  title?: ReactNode;
  actions?: ReactNode;
  /** Set it if the notice appears in response to something, so that screen readers announce it. */
  role?: "alert" | "status";
}

export function Notice({ tone = "info", icon, title, actions, role, children }: NoticeProps): ReactNode {
  return (
    <div className={styles.notice} data-tone={tone} role={role}>
      <Icon name={icon ?? (tone === "danger" ? "warning" : ICONS[tone])} />
      <div className="stack tight">
        {title && <strong>{title}</strong>}
        {children && <div>{children}</div>}
      </div>
      {actions && <div className="row">{actions}</div>}
    </div>
  );
}
