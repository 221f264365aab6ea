import type { ReactNode } from "react";
import { getAll, useLoad } from "@/api/queries";
import { useUnit, useUser } from "@/app/user";

/** Names by user ID. Only admins can list the members; other roles get the names on recent runs. */
export function useUserNames(): Map<string, string> {
  const { me } = useUser();
  const unit = useUnit();
  const canList = unit.can("administer_users");
  const { data = [] } = useLoad(
    ["user-names", canList],
    async (api, signal): Promise<(string | null | undefined)[][]> => {
      if (canList) {
        const users = await getAll(api, "/api/v1/users", { query: { business_unit_id: unit.id }, signal });
        return users.map((user) => [user.id, user.display_name ?? user.email]);
      }
      const { items } = await api.get("/api/v1/runs", { query: { limit: 100 }, signal });
      return items.flatMap((run) => [
        [run.triggered_by, run.triggered_by_name],
        [run.approved_by, run.approved_by_name],
      ]);
    },
  );
  const names = new Map([[me.id, me.display_name ?? me.email]]);
  for (const [id, name] of data) if (id && name) names.set(id, name);
  return names;
}

/** `names` comes from `useUserNames`. */
export function UserName({ id, names }: { id?: string | null; names: Map<string, string> }): ReactNode {
  if (!id) return <span className="muted">Plumbline</span>;
  // The start of an ID is its creation time, so only the end tells users apart.
  return names.get(id) ?? <span title={id}>User …{id.slice(-8)}</span>;
}
