import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import { useUser } from "@/app/user";
import { FormDialog, type FormDialogProps } from "@/components/Dialog";
import { TextField } from "@/components/Fields";
import { Menu, type MenuEntry } from "@/components/Menu";
import { Notice } from "@/components/Status";
import { Invitation } from "./Invitation";
import { ChangeRole, EditMemberships, RemoveMember } from "./MembershipDialogs";
import { nameOf, type UnitRef, type User } from "./roles";

export function TemporaryPasswordField(): ReactNode {
  return (
    <TextField
      name="password"
      label="Temporary password"
      hint="At least 12 characters. The user must change it at the next sign-in."
      type="password"
      autoComplete="new-password"
      required
    />
  );
}

/** The actions on a member of the unit, or without a unit on any user. */
export function UserActions({ user, unit }: { user: User; unit?: UnitRef }): ReactNode {
  const api = useApi();
  const { me } = useUser();
  if (user.is_superadmin && !me.is_superadmin) return null;
  const path = { id: user.id };
  const name = nameOf(user);
  const isOther = user.id !== me.id;
  const isEnabled = !user.disabled_at;

  function entry<T>(
    label: string,
    form: Omit<FormDialogProps<T>, "title" | "submit" | "onClose">,
  ): MenuEntry {
    return {
      label,
      dialog: (close) => <FormDialog title={`${label}: ${name}`} submit={label} onClose={close} {...form} />,
    };
  }
  const done = (text: string) => () => <Notice tone="good">{text}</Notice>;

  const entries: (MenuEntry | false)[] = [
    unit
      ? { label: "Change role", dialog: (close) => <ChangeRole {...{ user, unit }} onClose={close} /> }
      : { label: "Edit memberships", dialog: (close) => <EditMemberships user={user} onClose={close} /> },
    !unit &&
      entry(user.is_superadmin ? "Revoke superadmin" : "Grant superadmin", {
        danger: true,
        onSubmit: () =>
          api.patch("/api/v1/users/{id}", { path, body: { is_superadmin: !user.is_superadmin } }),
        children: (
          <p>
            {user.is_superadmin
              ? "The user keeps only the access that their memberships give."
              : "The user gets full access to every business unit, every user and the installation's settings."}
          </p>
        ),
      }),
    entry("Rename", {
      onSubmit: (values) =>
        api.patch("/api/v1/users/{id}", {
          path,
          body: { display_name: values.optional("display_name") ?? null },
        }),
      children: (
        <TextField name="display_name" label="Name" defaultValue={user.display_name ?? ""} autoFocus />
      ),
    }),
    isOther &&
      isEnabled &&
      entry(user.has_password ? "Reset password by link" : "Create invitation link", {
        onSubmit: () => api.post("/api/v1/users/{id}/invite", { path }),
        result: (invite) => <Invitation invite={invite} email={user.email} />,
        children: (
          <p>Creates a link with which the user chooses a password. Any earlier link stops working.</p>
        ),
      }),
    Boolean(user.invite_expires_at) &&
      entry("Revoke link", {
        danger: true,
        onSubmit: () => api.delete("/api/v1/users/{id}/invite", { path }),
        children: <p>The user's invitation link stops working.</p>,
      }),
    isOther &&
      isEnabled &&
      entry("Set temporary password", {
        onSubmit: (values) =>
          api.put("/api/v1/users/{id}/password", { path, body: { password: values.raw("password") } }),
        result: done("The password is set, and the user's sessions have ended."),
        children: (
          <>
            <p>Replaces the user's password and signs them out everywhere.</p>
            <TemporaryPasswordField />
          </>
        ),
      }),
    isOther &&
      isEnabled &&
      entry("End sessions", {
        onSubmit: () => api.delete("/api/v1/users/{id}/sessions", { path }),
        result: done("The user's sessions have ended."),
        children: <p>Signs the user out of every browser and CLI. Their API keys keep working.</p>,
      }),
    me.is_superadmin &&
      user.auth_provider === "oidc" &&
      entry("Unlink identity", {
        danger: true,
        onSubmit: () => api.delete("/api/v1/users/{id}/sign-on", { path }),
        children: (
          <p>
            Ends the user's sessions. The next single sign-on as {user.email} gets this account, with its
            roles, grants and API keys.
          </p>
        ),
      }),
    isOther &&
      (isEnabled || user.is_suspended) &&
      entry("Disable", {
        danger: true,
        onSubmit: () => api.post("/api/v1/users/{id}/disable", { path }),
        children: (
          <p>
            The user cannot sign in until they are enabled again. Their sessions, API keys and invitation are
            revoked permanently.
          </p>
        ),
      }),
    !isEnabled &&
      entry("Enable", {
        onSubmit: () => api.post("/api/v1/users/{id}/enable", { path }),
        children: <p>The user can sign in again, with the roles that they had.</p>,
      }),
    unit !== undefined && {
      label: "Remove from business unit",
      dialog: (close) => <RemoveMember {...{ user, unit }} onClose={close} />,
    },
    isOther &&
      entry("Delete account", {
        danger: true,
        confirmText: user.email,
        onSubmit: () => api.delete("/api/v1/users/{id}", { path }),
        children: (
          <p>
            Deletes the account with its memberships, sessions and API keys. Runs and audit entries keep the
            user's ID.
          </p>
        ),
      }),
  ];
  return <Menu label={`Actions for ${user.email}`} entries={entries} />;
}
