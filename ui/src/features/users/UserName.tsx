import type { ReactNode } from "react";
import { useAll } from "@/api/queries";
import type { Schema } from "@/api/types";

/** The unit's members and the superadmins. All callers share one request. */
export function useUserNames(): Schema<"UserName">[] | undefined {
  return useAll("/api/v1/user-names", { query: { limit: 200 } }).data;
}

interface Props {
  id: string | null | undefined;
  /** A name that was recorded with the object, for when the user is not a member. */
  fallback?: string;
}

export function UserName({ id, fallback }: Props): ReactNode {
  const users = useUserNames();
  if (!id) return fallback ?? "Plumbline";
  const name = users?.find((user) => user.id === id)?.name ?? fallback;
  return (
    name ?? (
      <span className="muted" title={id}>
        {users ? "Former member" : "…"}
      </span>
    )
  );
}
