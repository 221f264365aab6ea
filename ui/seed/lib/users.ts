import { randomBytes } from "node:crypto";
import { type Api, apiAs, byId, connect, type Credentials, data, type Schemas } from "./api";

export type User = Credentials & { id: string; name: string };

type NewUser = { email: string; name: string; memberships: Schemas["NewMembership"][] };

/** Creates a user with a generated password. It is set through an invitation, so it need not be changed. */
export async function createUser(
  url: string,
  admin: Api,
  { email, name, memberships }: NewUser,
): Promise<User> {
  const { id } = await data(
    admin.POST("/api/v1/users", { body: { email, display_name: name, memberships } }),
  );
  const { token } = await data(admin.POST("/api/v1/users/{id}/invite", byId(id)));
  const password = randomBytes(18).toString("base64url");
  await connect(url).POST("/api/v1/auth/accept-invite", { body: { token, password } });
  return { id, name, email, password };
}

/** A user with a client for one business unit. */
export type Member = User & { api: Api };
/** `reviewer` is a second operator. */
export type Team<T = Member> = Record<"admin" | "operator" | "reviewer" | "viewer", T>;

/** Creates a user for each role in a business unit, such as `operator@DOMAIN`, and signs them in. */
export async function createTeam(
  url: string,
  superadmin: Api,
  unit: { id: string; slug: string },
  domain: string,
): Promise<Team> {
  async function member(title: string, role: Schemas["Role"]) {
    const user = await createUser(url, superadmin, {
      email: `${title.toLowerCase()}@${domain}`,
      name: `Example ${title}`,
      memberships: [{ business_unit_id: unit.id, role }],
    });
    return { ...user, api: await apiAs(url, user, unit.slug) };
  }
  const [admin, operator, reviewer, viewer] = await Promise.all([
    member("Admin", "admin"),
    member("Operator", "operator"),
    member("Reviewer", "operator"),
    member("Viewer", "viewer"),
  ]);
  return { admin, operator, reviewer, viewer };
}
