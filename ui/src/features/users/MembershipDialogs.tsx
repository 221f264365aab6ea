import { type ReactNode, useState } from "react";
import { useAll, useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUser } from "@/app/user";
import { Await } from "@/components/Await";
import { FormDialog } from "@/components/Dialog";
import { SelectField } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { Notice } from "@/components/Status";
import { membershipIn, nameOf, RoleField, ROLES, type UnitRef, type User } from "./roles";

type Role = Schema<"Role">;

interface Props {
  user: User;
  onClose(): void;
}

const FROM_GROUP =
  "This role comes from an identity provider group. If you set it here, the group no longer controls it.";

export function ChangeRole({ user, unit, onClose }: Props & { unit: UnitRef }): ReactNode {
  const api = useApi();
  const { me } = useUser();
  const membership = membershipIn(user, unit);
  return (
    <FormDialog
      title={`Change the role of ${nameOf(user)}`}
      submit="Save"
      onClose={onClose}
      onSubmit={(values) =>
        api.patch("/api/v1/users/{id}", {
          path: { id: user.id },
          body: { add_memberships: [{ business_unit_id: unit.id, role: values.text<Role>("role") }] },
        })
      }
    >
      {user.id === me.id && !me.is_superadmin && (
        <Notice tone="warning">
          With another role you lose access to this page and cannot change it back.
        </Notice>
      )}
      <RoleField role={membership?.role} hint={membership?.source === "oidc" && FROM_GROUP} />
    </FormDialog>
  );
}

export function RemoveMember({ user, unit, onClose }: Props & { unit: UnitRef }): ReactNode {
  const api = useApi();
  const { me } = useUser();
  return (
    <FormDialog
      title={`Remove ${nameOf(user)} from ${unit.name}`}
      submit="Remove"
      danger
      onClose={onClose}
      onSubmit={() =>
        api.patch("/api/v1/users/{id}", { path: { id: user.id }, body: { remove_memberships: [unit.id] } })
      }
    >
      <p>
        {user.is_superadmin
          ? "As a superadmin, the user keeps access to this business unit."
          : "The user loses access immediately, and their API keys in this business unit are revoked."}
        {!me.is_superadmin &&
          user.memberships.length === 1 &&
          " The account remains, and only a superadmin can add it again."}
        {membershipIn(user, unit)?.source === "oidc" &&
          " Their identity provider group grants the role again at the next sign-in."}
      </p>
    </FormDialog>
  );
}

/** For superadmins: the user's role in every business unit. */
export function EditMemberships({ user, onClose }: Props): ReactNode {
  const api = useApi();
  // Users have no version, so only what was changed in this form is sent.
  const [{ memberships }] = useState(user);
  function save(values: FormValues): Promise<unknown> {
    const changed = memberships
      .filter(({ business_unit_id: id, role }) => values.text(id) !== role)
      .map(({ business_unit_id }) => ({ business_unit_id, role: values.text<Role>(business_unit_id) }));
    const added = values.optional("business_unit_id");
    if (added) changed.push({ business_unit_id: added, role: values.text<Role>("role") });
    const body = {
      add_memberships: changed.filter(({ role }) => role),
      remove_memberships: changed.filter(({ role }) => !role).map(({ business_unit_id }) => business_unit_id),
    };
    return api.patch("/api/v1/users/{id}", { path: { id: user.id }, body });
  }
  return (
    <FormDialog title={`Memberships of ${nameOf(user)}`} submit="Save" onSubmit={save} onClose={onClose}>
      {memberships.map(({ business_unit_id: id, name, slug, role, source }) => (
        <SelectField
          key={id}
          name={id}
          label={`${name} (${slug})`}
          hint={source === "oidc" && FROM_GROUP}
          options={[...Object.entries(ROLES), ["", "No access: also revokes their API keys there"]]}
          defaultValue={role}
        />
      ))}
      <NewMembershipFields
        label="Add to a business unit"
        except={memberships.map(({ business_unit_id }) => business_unit_id)}
      />
    </FormDialog>
  );
}

/** The fields `business_unit_id`, which can be empty, and `role`. */
export function NewMembershipFields({ label, except = [] }: { label: string; except?: string[] }): ReactNode {
  const units = useAll("/api/v1/business-units", {});
  const [chosen, setChosen] = useState("");
  return (
    <Await query={units}>
      {(all) => (
        <>
          <SelectField
            name="business_unit_id"
            label={label}
            options={[
              ["", "None"],
              ...all
                .filter(({ id }) => !except.includes(id))
                .map(({ id, name, slug }) => [id, `${name} (${slug})`] as const),
            ]}
            value={chosen}
            onChange={(event) => setChosen(event.target.value)}
          />
          {chosen && <RoleField />}
        </>
      )}
    </Await>
  );
}
