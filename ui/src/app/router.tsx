import {
  createRootRoute,
  createRoute,
  createRouter,
  lazyRouteComponent,
  Outlet,
} from "@tanstack/react-router";
import type { ReactNode } from "react";
import { RouterProvider as AriaRouterProvider } from "react-aria-components";
import { queryClient } from "@/api/queries";
import { useSignal } from "@/api/signal";
import { isReachable } from "@/api/transport";
import { ErrorNotice, Loading } from "@/components/Await";
import { Notice } from "@/components/Status";
import { queryString } from "@/text/urls";
import { type PageRoute, type Search, useGoTo } from "./location";
import { NotFound } from "./NotFound";
import { meQuery, SessionGate } from "./SessionGate";
import { Shell } from "./Shell";
import styles from "./Shell.module.css";
import { unitQuery } from "./UnitGate";

const root = createRootRoute({ component: Root });
const session = createRoute({
  getParentRoute: () => root,
  id: "session",
  component: SignedIn,
  beforeLoad: ({ cause, params: { unit } }: { cause: string; params: Search }) => {
    if (cause !== "enter") return;
    void queryClient.prefetchQuery(meQuery);
    if (unit) void queryClient.prefetchQuery(unitQuery(unit));
  },
});

const pages = Object.values(
  import.meta.glob<PageRoute[]>("../features/*/routes.ts", { eager: true, import: "default" }),
).flat();

function routesOf(parent: typeof root | typeof session, scopes: PageRoute["scope"][]) {
  return pages
    .filter(({ scope }) => scopes.includes(scope))
    .map(({ scope, path, load, prefetch }) =>
      createRoute({
        getParentRoute: () => parent,
        path: scope === "unit" ? `/u/$unit/${path}` : path,
        // Reloads the tab once if a deployment has replaced the page's file.
        component: lazyRouteComponent(load as () => Promise<{ default: () => ReactNode }>),
        beforeLoad: ({ cause, params }) => {
          if (cause === "enter") prefetch?.(params);
        },
        remountDeps: ({ params }) => params,
      }),
    );
}

export const router = createRouter({
  routeTree: root.addChildren([
    ...routesOf(root, ["public"]),
    session.addChildren([
      ...routesOf(session, ["unit", "user"]),
      createRoute({ getParentRoute: () => session, path: "$", component: NotFound }),
    ]),
  ]),
  // The default would parse values as JSON, and turn a search for "1.10" into 1.1.
  parseSearch: (text) => Object.fromEntries(new URLSearchParams(text)),
  stringifySearch: queryString,
  defaultPendingComponent: Loading,
  defaultPendingMinMs: 0,
  defaultErrorComponent: ({ error }) => (
    <ErrorNotice error={error} title="This page could not be shown" onRetry={() => location.reload()} />
  ),
  scrollRestoration: true,
});

function Root(): ReactNode {
  const goTo = useGoTo();
  return (
    <AriaRouterProvider navigate={(href) => goTo(href)}>
      {!useSignal(isReachable) && (
        <div className={styles.outage}>
          <Notice role="alert" tone="danger">
            <strong>Plumbline is unavailable.</strong> This page may be out of date. Reconnecting…
          </Notice>
        </div>
      )}
      <Outlet />
    </AriaRouterProvider>
  );
}

function SignedIn(): ReactNode {
  return (
    <SessionGate>
      <Shell>
        <Outlet />
      </Shell>
    </SessionGate>
  );
}
