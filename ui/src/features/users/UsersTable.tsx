import type { ReactNode } from "react";
import { usePages } from "@/api/queries";
import { useSearch } from "@/app/location";
import { useUser } from "@/app/user";
import { Empty } from "@/components/Await";
import { SearchFilter } from "@/components/Filters";
import { NameCell } from "@/components/NameCell";
import { Status, Tag } from "@/components/Status";
import { PagedTable } from "@/components/Table";
import { None, Time } from "@/components/Time";
import { words } from "@/text/format";
import { membershipIn, nameOf, type UnitRef, type User } from "./roles";
import { UserActions } from "./UserActions";

/** The members of the unit, or without a unit all users, with their actions. The URL's `q` filters them. */
export function UsersTable({ unit, actions }: { unit?: UnitRef; actions?: ReactNode }): ReactNode {
  const { me } = useUser();
  const q = useSearch()[0].q?.trim() || undefined;
  const users = usePages("/api/v1/users", { query: { business_unit_id: unit?.id, q } });
  return (
    <>
      <div className="row spread">
        <SearchFilter label="Search users" />
        {actions}
      </div>
      <PagedTable
        label={unit ? "Members" : "Users"}
        query={users}
        stacked
        rowKey={({ id }) => id}
        empty={
          q ? (
            <Empty title="No user’s name or email address contains this text" />
          ) : (
            <Empty title="No members">A member can open this business unit.</Empty>
          )
        }
        columns={[
          {
            header: "User",
            cell: (user) => (
              <NameCell note={user.display_name && user.email}>
                {nameOf(user)} {user.id === me.id && <span className="muted">(you)</span>}
              </NameCell>
            ),
          },
          { header: unit ? "Role" : "Access", cell: (user) => <Access {...{ user, unit }} /> },
          { header: "Status", cell: (user) => <UserStatus user={user} /> },
          { header: "Sign-in", secondary: true, cell: signInOf },
          { header: "Created", secondary: true, cell: (user) => <Time at={user.created_at} /> },
          { header: "", cell: (user) => <UserActions {...{ user, unit }} /> },
        ]}
      />
    </>
  );
}

function Access({ user, unit }: { user: User; unit?: UnitRef }): ReactNode {
  const membership = unit && membershipIn(user, unit);
  return (
    <div className="row">
      {membership && words(membership.role)}
      {membership?.source === "oidc" && <Tag>From a group</Tag>}
      {user.is_superadmin && <Tag tone="info">Superadmin</Tag>}
      {!unit &&
        user.memberships.map(({ slug, role }) => (
          <Tag key={slug}>
            {slug}: {role}
          </Tag>
        ))}
      {!user.is_superadmin && user.memberships.length === 0 && <span className="muted">None</span>}
    </div>
  );
}

function signInOf({ has_password, auth_provider }: User): ReactNode {
  return (
    [auth_provider === "oidc" && "Single sign-on", has_password && "Password"].filter(Boolean).join(", ") || (
      <None />
    )
  );
}

function UserStatus({ user }: { user: User }): ReactNode {
  const { disabled_at, invite_expires_at: expiry } = user;
  if (user.is_suspended) return <Status icon="blocked">Suspended until the next sign-on</Status>;
  if (disabled_at) return <Status icon="blocked">Disabled</Status>;
  const hasLink = Boolean(expiry && Date.parse(expiry) > Date.now());
  const canSignIn = user.has_password || user.auth_provider === "oidc";
  const note = hasLink ? (
    <>
      Link expires <Time at={expiry} />
    </>
  ) : (
    user.must_change_password && "Temporary password"
  );
  return (
    <>
      {canSignIn ? (
        <Status tone="good">Active</Status>
      ) : hasLink ? (
        <Status tone="info" icon="clock">
          Invited
        </Status>
      ) : (
        <Status tone="warning">Needs a link</Status>
      )}
      {note && <div className="muted small">{note}</div>}
    </>
  );
}
