import type { ReactNode } from "react";
import { apiOf } from "@/api/client";
import { endSession } from "@/api/session";
import { FormDialog } from "@/components/Dialog";
import { Checkbox } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";

export function SignOutDialog({ onClose }: { onClose(): void }): ReactNode {
  async function signOut(values: FormValues): Promise<void> {
    await apiOf().post(values.flag("everywhere") ? "/api/v1/auth/logout-all" : "/api/v1/auth/logout");
    endSession();
  }
  return (
    <FormDialog title="Sign out" submit="Sign out" onSubmit={signOut} onClose={onClose}>
      <Checkbox name="everywhere" label="Also sign out of other browsers, the CLI and Terraform" />
    </FormDialog>
  );
}
