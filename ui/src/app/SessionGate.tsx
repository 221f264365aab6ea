import { lazy, type ReactNode } from "react";
import { useAll, useRead } from "@/api/queries";
import { sessionStatus } from "@/api/session";
import { useSignal } from "@/api/signal";
import { Await } from "@/components/Await";
import { queryString } from "@/text/urls";
import { Redirect } from "./Redirect";
import styles from "./Shell.module.css";
import { UserContext } from "./user";

const ForcedPasswordChange = lazy(() => import("@/features/signin/ForcedPasswordChange"));

/** Renders its children for a signed-in user, and sends anyone else to the sign-in page and back. */
export function SessionGate({ children }: { children: ReactNode }): ReactNode {
  const status = useSignal(sessionStatus);
  if (status === "active" || status === "unknown") return <CurrentUser>{children}</CurrentUser>;
  const next = location.pathname + location.search + location.hash;
  return <Redirect to={`/login${queryString({ next: next === "/" ? undefined : next })}`} />;
}

function CurrentUser({ children }: { children: ReactNode }): ReactNode {
  const user = useRead("/api/v1/me", {});
  const me = user.data;
  const seesAll = Boolean(me?.is_superadmin && !me.must_change_password);
  const allUnits = useAll("/api/v1/business-units", {}, { enabled: seesAll });
  if (me?.must_change_password) return <ForcedPasswordChange />;
  const units = seesAll ? allUnits.data?.filter((unit) => !unit.archived_at) : me?.memberships;
  if (me && units) return <UserContext value={{ me, units }}>{children}</UserContext>;
  return (
    <main className={styles.main}>
      <Await<unknown> query={me ? allUnits : user}>{() => null}</Await>
    </main>
  );
}
