import { useQuery } from "@tanstack/react-query";
import { useLocation } from "@tanstack/react-router";
import { lazy, type ReactNode, Suspense, useEffect, useRef, useState } from "react";
import { Button as AriaButton } from "react-aria-components";
import { UnitSlug } from "@/api/queries";
import { Button } from "@/components/Button";
import { CommandUnit } from "@/components/commands";
import { LostFailureDialog } from "@/components/Dialog";
import { Icon, PlumbBob } from "@/components/Icon";
import { Link } from "@/components/Link";
import { Menu } from "@/components/Menu";
import { SignOutDialog } from "@/features/signin/SignOutDialog";
import { ApprovalsLink } from "./ApprovalsLink";
import { useParam } from "./location";
import { isCurrent, navigationOf, sectionOf } from "./navigation";
import { Presence } from "./Presence";
import styles from "./Shell.module.css";
import { UnitGate, unitQuery, usePreferredUnit } from "./UnitGate";
import { unitPath, useUser } from "./user";

const JumpDialog = lazy(() => import("./JumpDialog"));

/** The sidebar around every page that needs a session. */
export function Shell({ children }: { children: ReactNode }): ReactNode {
  const pageUnit = useParam("unit") || undefined;
  const preferredUnit = usePreferredUnit();
  const unit = useQuery(unitQuery(pageUnit));
  const path = useLocation({ select: ({ pathname }) => pathname });
  const [menuOpenAt, setMenuOpenAt] = useState<string>();
  const hasSeveralUnits = useUser().units.length > 1;
  const isMenuOpen = menuOpenAt === path;

  // A page load puts keyboard and screen reader users at the top; a change of page has to do that itself.
  const main = useRef<HTMLElement>(null);
  const shownPath = useRef(path);
  useEffect(() => {
    if (shownPath.current !== path) main.current?.focus({ preventScroll: true });
    shownPath.current = path;
  }, [path]);

  return (
    <div className={styles.shell}>
      <button className={styles.skip} onClick={() => main.current?.focus()}>
        Skip to content
      </button>
      <header className={styles.sidebar}>
        <div className={styles.top}>
          <Link href="/" className={styles.brand}>
            <PlumbBob size={18} /> Plumbline
          </Link>
          <Button
            icon="menu"
            aria-expanded={isMenuOpen}
            onPress={() => setMenuOpenAt(isMenuOpen ? undefined : path)}
          >
            Menu
          </Button>
        </div>
        <div className={styles.panel} data-open={isMenuOpen || undefined}>
          <Sidebar slug={unit.isError ? preferredUnit : (pageUnit ?? preferredUnit)} path={path} />
        </div>
      </header>
      <main ref={main} className={styles.main} tabIndex={-1}>
        <UnitSlug value={pageUnit}>
          <CommandUnit value={hasSeveralUnits ? pageUnit : undefined}>
            {pageUnit ? <UnitGate query={unit}>{children}</UnitGate> : children}
          </CommandUnit>
        </UnitSlug>
      </main>
      <LostFailureDialog />
    </div>
  );
}

function Sidebar({ slug, path }: { slug?: string; path: string }): ReactNode {
  const { me, units } = useUser();
  const unitName = units.find((unit) => unit.slug === slug)?.name ?? slug;
  const userName = me.display_name ?? me.email;
  const link = (label: string, href: string, isCurrent: boolean) => (
    <li key={href}>
      <Link href={href} aria-current={isCurrent ? "page" : undefined}>
        {label}
      </Link>
    </li>
  );
  return (
    <UnitSlug value={slug}>
      {slug && (
        <>
          <Menu
            label="Business units"
            button={<Picker label={`Business unit: ${unitName}`}>{unitName}</Picker>}
            // An object of this unit does not exist in another, so only the section is kept.
            entries={units.map((unit) => ({
              label: unit.name,
              note: unit.slug,
              href: unitPath(unit.slug, sectionOf(path)),
            }))}
          />
          <Jump slug={slug} />
        </>
      )}
      <nav aria-label="Main">
        {navigationOf(me.is_superadmin, Boolean(slug)).map((group, index) => (
          <ul key={index}>
            {group.map((entry) => {
              const { label, page } = entry;
              return page === "/approvals" ? (
                <li key={page}>
                  <ApprovalsLink isCurrent={isCurrent(entry, path)} />
                </li>
              ) : (
                link(label, page.startsWith("/") ? page : unitPath(slug ?? "", page), isCurrent(entry, path))
              );
            })}
          </ul>
        ))}
        <ul>
          {link("Manual", "/manual", path.startsWith("/manual"))}
          {link("API reference", "/api-reference", false)}
        </ul>
      </nav>
      {slug && <Presence slug={slug} />}
      <Menu
        label="User menu"
        button={<Picker label={`Signed in as ${userName}`}>{userName}</Picker>}
        entries={[
          { label: "Account", href: "/account" },
          { label: "Install the CLI", href: "/manual/reference/cli#install" },
          { label: "Sign out", dialog: (close) => <SignOutDialog onClose={close} /> },
        ]}
      />
    </UnitSlug>
  );
}

function Picker({ label, children }: { label: string; children: ReactNode }): ReactNode {
  return (
    <AriaButton className={styles.picker} aria-label={label}>
      <span>{children}</span>
      <Icon name="down" />
    </AriaButton>
  );
}

function Jump({ slug }: { slug: string }): ReactNode {
  const [isOpen, setOpen] = useState(false);
  useEffect(() => {
    function open(event: KeyboardEvent): void {
      if (event.key !== "k" || !(event.ctrlKey || event.metaKey)) return;
      event.preventDefault();
      setOpen(true);
    }
    addEventListener("keydown", open);
    return () => removeEventListener("keydown", open);
  }, []);
  return (
    <>
      <AriaButton className={styles.picker} onPress={() => setOpen(true)}>
        <Icon name="search" />
        <span className="muted">Jump to</span>
        <kbd>Ctrl K</kbd>
      </AriaButton>
      <Suspense>{isOpen && <JumpDialog slug={slug} onClose={() => setOpen(false)} />}</Suspense>
    </>
  );
}
