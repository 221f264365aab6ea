import { Fragment, type ReactNode, useEffect } from "react";
import { Link } from "./Link";
import styles from "./Page.module.css";

interface Heading {
  title: string;
  /** Shown beside the title. */
  status?: ReactNode;
  description?: ReactNode;
  actions?: ReactNode;
  children?: ReactNode;
}

interface PageProps extends Heading {
  /** The pages above this one, as labels and paths. */
  crumbs?: [label: string, href: string][];
  /** The pages that share this page's navigation entry, including itself. */
  peers?: [label: string, href: string][];
}

export function Page({
  title,
  crumbs,
  peers = [[title, ""]],
  status,
  description,
  actions,
  children,
}: PageProps): ReactNode {
  useDocumentTitle(title);
  return (
    <div className={styles.page}>
      <div className={styles.header}>
        <div className="stack tight">
          {crumbs && (
            <nav className={styles.crumbs} aria-label="Breadcrumbs">
              {crumbs.map(([label, href]) => (
                <Link key={href} href={href}>
                  {label}
                </Link>
              ))}
            </nav>
          )}
          <div className="row">
            <div className={styles.titles}>
              {peers.map(([label, href]) =>
                label === title ? (
                  <h1 key={href}>{title}</h1>
                ) : (
                  <Link key={href} href={href}>
                    {label}
                  </Link>
                ),
              )}
            </div>
            {status}
          </div>
          {description && <div className={styles.description}>{description}</div>}
        </div>
        {actions && <div className="row">{actions}</div>}
      </div>
      {children}
    </div>
  );
}

export function Section({ title, status, description, actions, children }: Heading): ReactNode {
  return (
    <section className={styles.section} aria-label={title}>
      <div className={styles.header}>
        <div className="stack tight">
          <div className="row">
            <h2>{title}</h2>
            {status}
          </div>
          {description && <p className={styles.description}>{description}</p>}
        </div>
        {actions && <div className="row">{actions}</div>}
      </div>
      {children}
    </section>
  );
}

/** One setting of a section, as a row with its value and its button. */
export function Setting({ title, description, actions, children }: Heading): ReactNode {
  return (
    <section className={styles.setting} aria-label={title}>
      <div>
        <h3>{title}</h3>
        {description && <p className="muted small">{description}</p>}
      </div>
      <div className="stack tight">{children}</div>
      <div>{actions}</div>
    </section>
  );
}

/** Labels and values. A value that is null, undefined, false or empty is left out with its label. */
export function Facts({ items }: { items: [label: string, value: ReactNode][] }): ReactNode {
  return (
    <dl className={styles.facts}>
      {items
        .filter(([, value]) => value || value === 0)
        .map(([label, value]) => (
          <Fragment key={label}>
            <dt>{label}</dt>
            <dd>{value}</dd>
          </Fragment>
        ))}
    </dl>
  );
}

export function useDocumentTitle(title: string): void {
  useEffect(() => {
    document.title = `${title} · Plumbline`;
  }, [title]);
}
