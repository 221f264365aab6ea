import type { ReactNode } from "react";
import { hasStatus, invalidField } from "@/api/errors";
import { useApi } from "@/api/queries";
import { TextField } from "@/components/Fields";
import { Form } from "@/components/Form";
import type { FormValues } from "@/components/formValues";

export function NewPasswordFields({ name }: { name: string }): ReactNode {
  return (
    <>
      <TextField
        name={name}
        label="New password"
        hint="At least 12 characters."
        type="password"
        autoComplete="new-password"
        required
      />
      <TextField
        name="repeated"
        label="Repeat the new password"
        type="password"
        autoComplete="new-password"
        required
      />
    </>
  );
}

export function newPassword(values: FormValues, name: string): string {
  if (values.raw(name) !== values.raw("repeated")) throw invalidField("repeated", "The passwords differ.");
  return values.raw(name);
}

export function ChangePasswordForm(): ReactNode {
  const api = useApi();
  async function change(values: FormValues): Promise<void> {
    const body = {
      current_password: values.raw("current_password"),
      new_password: newPassword(values, "new_password"),
    };
    await api.put("/api/v1/me/password", { body }).catch((error: unknown) => {
      throw hasStatus(error, 403) && error.slug === "wrong-password"
        ? invalidField("current_password", error.message)
        : error;
    });
  }
  return (
    <Form submit="Change password" success="Password changed" reset onSubmit={change}>
      <TextField
        name="current_password"
        label="Current password"
        type="password"
        autoComplete="current-password"
        required
      />
      <NewPasswordFields name="new_password" />
    </Form>
  );
}
