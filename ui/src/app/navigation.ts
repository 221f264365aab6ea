import { useUnit } from "./user";

interface Entry {
  label: string;
  /** Below the business unit, unless it starts with a slash. */
  page: string;
  /** Further pages, which are linked beside the title. */
  peers?: Entry[];
  /** Further pages, which the entry's own page links to. */
  owns?: string[];
}

const UNIT_ENTRIES: Entry[][] = [
  [
    { label: "Home", page: "" },
    { label: "Approvals", page: "/approvals" },
    { label: "Runs", page: "runs" },
  ],
  [
    { label: "Workspaces", page: "workspaces", peers: [{ label: "Estate", page: "estate" }] },
    { label: "Drift", page: "drift", peers: [{ label: "Inventory", page: "inventory" }] },
    { label: "Repositories", page: "repositories", peers: [{ label: "Modules", page: "modules" }] },
    { label: "Services", page: "services" },
  ],
  [
    { label: "Rules", page: "rules", owns: ["policies"] },
    { label: "Settings", page: "settings", owns: ["audit"] },
  ],
];

/** The groups of the sidebar, above the manual and the API reference. */
export function navigationOf(isSuperadmin: boolean, hasUnit = true): Entry[][] {
  return [
    ...(hasUnit ? UNIT_ENTRIES : []),
    ...(isSuperadmin ? [[{ label: "Administration", page: "/admin" }]] : []),
  ];
}

/** The page of a business unit that a path belongs to. */
export const sectionOf = (path: string): string | undefined =>
  path.startsWith("/u/") ? (path.split("/")[3] ?? "") : undefined;

export function isCurrent({ page, peers = [], owns = [] }: Entry, path: string): boolean {
  return [page, ...peers.map((peer) => peer.page), ...owns].includes(sectionOf(path) ?? path);
}

/** The pages that share a page's entry, including itself. */
export function usePeers(page: string): [label: string, href: string][] | undefined {
  const { path } = useUnit();
  const entry = UNIT_ENTRIES.flat().find((entry) => isCurrent(entry, path(page)));
  return entry?.peers && [entry, ...entry.peers].map(({ label, page }) => [label, path(page)]);
}
