import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { SelectField } from "@/components/Fields";

export type User = Schema<"UserView">;
export type UnitRef = Pick<Schema<"BusinessUnitView">, "id" | "name" | "slug">;

export const ROLES: Record<Schema<"Role">, string> = {
  viewer: "Viewer: sees workspaces, runs and plans",
  operator: "Operator: also plans, applies and approves",
  admin: "Admin: also manages settings and members",
};

export function RoleField({ role = "viewer", hint }: { role?: Schema<"Role">; hint?: ReactNode }): ReactNode {
  return (
    <SelectField name="role" label="Role" hint={hint} options={Object.entries(ROLES)} defaultValue={role} />
  );
}

export function nameOf(user: User): string {
  return user.display_name ?? user.email;
}

export function membershipIn(user: User, unit: UnitRef): Schema<"MembershipView"> | undefined {
  return user.memberships.find((membership) => membership.business_unit_id === unit.id);
}
