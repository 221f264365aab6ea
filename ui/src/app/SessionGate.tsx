import { useQuery } from "@tanstack/react-query";
import { lazy, type ReactNode, Suspense } from "react";
import { loadQuery, useAll } from "@/api/queries";
import { sessionStatus } from "@/api/session";
import { useSignal } from "@/api/signal";
import { Await } from "@/components/Await";
import { queryString } from "@/text/urls";
import { Redirect } from "./Redirect";
import styles from "./Shell.module.css";
import { UserContext } from "./user";

const ForcedPasswordChange = lazy(() => import("@/features/signin/ForcedPasswordChange"));
const SignInAgain = lazy(() => import("@/features/signin/SignInAgain"));

export const meQuery = loadQuery(undefined, ["me"], (api) => api.get("/api/v1/me"));

/** Renders its children for a signed-in user, and sends anyone else to the sign-in page and back. */
export function SessionGate({ children }: { children: ReactNode }): ReactNode {
  const status = useSignal(sessionStatus);
  if (status !== "signed-out") return <CurrentUser>{children}</CurrentUser>;
  const next = location.pathname + location.search + location.hash;
  return <Redirect to={`/login${queryString({ next: next === "/" ? undefined : next })}`} />;
}

function CurrentUser({ children }: { children: ReactNode }): ReactNode {
  const isExpired = useSignal(sessionStatus) === "expired";
  const user = useQuery(meQuery);
  const me = user.data;
  const seesAll = Boolean(me?.is_superadmin && !me.must_change_password);
  const allUnits = useAll("/api/v1/business-units", {}, { enabled: seesAll });
  const units = seesAll ? allUnits.data : me?.memberships;
  return (
    <>
      {me?.must_change_password ? (
        <ForcedPasswordChange />
      ) : me && units ? (
        <UserContext value={{ me, units }}>{children}</UserContext>
      ) : (
        <main className={styles.main}>
          <Await<unknown> query={me ? allUnits : user}>{() => null}</Await>
        </main>
      )}
      <Suspense>{isExpired && <SignInAgain email={me?.email} />}</Suspense>
    </>
  );
}
