import type { ReactNode } from "react";
import { useRead } from "@/api/queries";
import { useUnit, useUser } from "@/app/user";

/** A user's name. Only admins can list users, so others see no name but their own. */
export function UserName({ id }: { id: string | null | undefined }): ReactNode {
  const { me } = useUser();
  const unit = useUnit();
  const members = useRead(
    "/api/v1/users",
    { query: { business_unit_id: unit.id, limit: 200 } },
    { enabled: Boolean(id) && id !== me.id && unit.can("administer_users") },
  );
  if (!id) return "Plumbline";
  const user = id === me.id ? me : members.data?.items.find((member) => member.id === id);
  return user ? (user.display_name ?? user.email) : <span className="muted" title={id}>Another user</span>;
}
