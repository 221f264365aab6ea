import { type ReactNode, useState } from "react";
import { hasStatus, invalidField } from "@/api/errors";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { Checkbox, SelectField, TextField } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { Notice } from "@/components/Status";
import { Invitation } from "./Invitation";
import { NewMembershipFields } from "./MembershipDialogs";
import { membershipIn, RoleField, type UnitRef } from "./roles";
import { TemporaryPasswordField } from "./UserActions";

/** Adds a member to the unit. Without a unit, a superadmin creates a user with any access. */
export function AddUserButton({ unit }: { unit?: UnitRef }): ReactNode {
  return (
    <DialogButton label={unit ? "Add member" : "Add user"} variant="primary" icon="plus">
      {(close) => <AddUser unit={unit} onClose={close} />}
    </DialogButton>
  );
}

function AddUser({ unit, onClose }: { unit?: UnitRef; onClose(): void }): ReactNode {
  const api = useApi();
  const [method, setMethod] = useState("invitation");

  async function add(values: FormValues): Promise<ReactNode> {
    const email = values.text("email");
    const unitId = unit?.id ?? values.optional("business_unit_id");
    const memberships = unitId
      ? [{ business_unit_id: unitId, role: values.text<Schema<"Role">>("role") }]
      : [];

    const [existing] = (await api.get("/api/v1/users", { query: { email } })).items;
    if (existing) {
      if (!unit) throw invalidField("email", "A user with this address exists.");
      if (membershipIn(existing, unit)) throw invalidField("email", "This user is already a member.");
      await api.patch("/api/v1/users/{id}", {
        path: { id: existing.id },
        body: { add_memberships: memberships },
      });
      return (
        <Notice tone="good">
          {existing.email} already had an account and is now a member. Their name and password are unchanged.
        </Notice>
      );
    }

    const body = {
      email,
      memberships,
      display_name: values.optional("display_name"),
      password: values.raw("password") || undefined,
      is_superadmin: values.flag("is_superadmin"),
    };
    const user = await api.post("/api/v1/users", { body }).catch((error: unknown) => {
      if (!hasStatus(error, 409) || error.slug !== "user-exists") throw error;
      throw invalidField(
        "email",
        "This user has an account outside your business units. Ask a superadmin to add them.",
      );
    });
    if (body.password)
      return <Notice tone="good">{user.email} can sign in, and must then change the password.</Notice>;
    const invite = await api.post("/api/v1/users/{id}/invite", { path: { id: user.id } });
    return <Invitation invite={invite} email={user.email} />;
  }

  return (
    <FormDialog
      title={unit ? `Add a member to ${unit.name}` : "Add a user"}
      submit="Add"
      onSubmit={add}
      result={(outcome) => outcome}
      onClose={onClose}
    >
      <TextField name="email" label="Email" inputMode="email" required autoFocus />
      <TextField name="display_name" label="Name" />
      {unit ? (
        <RoleField />
      ) : (
        <>
          <NewMembershipFields label="Business unit" />
          <Checkbox
            name="is_superadmin"
            label="Superadmin"
            hint="Has full access to every business unit and to the installation."
          />
        </>
      )}
      <SelectField
        name="method"
        label="First sign-in"
        options={[
          ["invitation", "With an invitation link"],
          ["password", "With a temporary password"],
        ]}
        value={method}
        onChange={(event) => setMethod(event.target.value)}
      />
      {method === "password" && <TemporaryPasswordField />}
    </FormDialog>
  );
}
