import { useLocation, useParams, useRouter } from "@tanstack/react-router";
import { type ComponentType, useCallback } from "react";

/** A page, as a feature's `routes.ts` declares it. */
export interface PageRoute {
  /** `unit` pages are below `/u/{unit}`, `user` pages need a session, and `public` pages need nothing. */
  scope: "unit" | "user" | "public";
  /** `$name` is a parameter. */
  path: string;
  load(): Promise<{ default: ComponentType }>;
  /** Starts the page's first requests while its code and the session still load. */
  prefetch?(params: Search): unknown;
}

export type Search = Partial<Record<string, string>>;
type SetSearch = (changes: Search, options?: { clear?: boolean; push?: boolean }) => Promise<void>;

/** The URL's query parameters. Setting one to an empty value removes it. */
export function useSearch(): [Search, SetSearch] {
  const router = useRouter();
  const search = useLocation({ select: (location) => location.search as Search });
  const setSearch = useCallback<SetSearch>(
    (changes, { clear = false, push = false } = {}) =>
      router.navigate({
        to: ".",
        search: (current: Search) => ({ ...(clear ? {} : current), ...changes }),
        replace: !push,
        resetScroll: false,
      }),
    [router],
  );
  return [search, setSearch];
}

export function useParam(name: string): string {
  return useParams({ strict: false, select: (params: Search) => params[name] ?? "" });
}

export function useGoTo(): (href: string, options?: { replace?: boolean }) => void {
  const { history } = useRouter();
  return useCallback(
    (href, options) => (options?.replace ? history.replace(href) : history.push(href)),
    [history],
  );
}
