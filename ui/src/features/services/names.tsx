// Names for the IDs that the catalog routes return.

import type { UseQueryResult } from "@tanstack/react-query";
import type { ReactNode } from "react";
import { POLL_LIST_MS, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUser } from "@/app/user";
import { Link } from "@/components/Link";
import { None } from "@/components/Time";

const PAGE_SIZE_MAX = 200;

/** The newest ready instances, in one request that all callers share. Use it across business units. */
export function useReadyInstances(): UseQueryResult<Schema<"Page_Instance">> {
  return useRead(
    "/api/v1/instances",
    { query: { status: "ready", limit: PAGE_SIZE_MAX } },
    { poll: POLL_LIST_MS },
  );
}

/** A link to an instance of any business unit. A release name ends with the last eight digits of the ID. */
export function FleetInstanceLink({ id }: { id: string }): ReactNode {
  const instance = useReadyInstances().data?.items.find((instance) => instance.id === id);
  return <Link href={`/instances/${id}`}>{instance?.release_name ?? `…${id.slice(-8)}`}</Link>;
}

/** Needs `administer_users`, except for the signed-in user. */
export function UserName({ id }: { id: string | null | undefined }): ReactNode {
  const { me } = useUser();
  const enabled = Boolean(id) && id !== me.id;
  const other = useRead("/api/v1/users/{id}", { path: { id: id ?? "" } }, { enabled, immutable: true });
  const user = id === me.id ? me : other.data;
  if (user) return user.display_name ?? user.email;
  return other.isError ? <span className="muted">Unknown user</span> : <None />;
}
