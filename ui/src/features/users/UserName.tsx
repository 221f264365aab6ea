import type { ReactNode } from "react";
import { useAll } from "@/api/queries";
import type { Schema } from "@/api/types";

/** The unit's members and the superadmins. All callers share one request. */
export function useUserNames(): Schema<"UserName">[] | undefined {
  return useAll("/api/v1/user-names", { query: { limit: 200 } }).data;
}

export function UserName({ id }: { id: string | null | undefined }): ReactNode {
  const users = useUserNames();
  if (!id) return "Plumbline";
  const name = users?.find((user) => user.id === id)?.name;
  return (
    name ?? (
      <span className="muted" title={id}>
        {users ? "Former member" : "…"}
      </span>
    )
  );
}
