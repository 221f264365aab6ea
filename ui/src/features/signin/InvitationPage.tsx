import type { ReactNode } from "react";
import { publicApi } from "@/api/transport";
import { useGoTo } from "@/app/location";
import { Form } from "@/components/Form";
import type { FormValues } from "@/components/formValues";
import { Notice } from "@/components/Status";
import { Entrance } from "./Entrance";
import { useSecretFragment } from "./fragment";
import { newPassword, NewPasswordFields } from "./PasswordForms";

export default function InvitationPage(): ReactNode {
  const token = useSecretFragment().get("token") ?? "";
  const goTo = useGoTo();
  async function accept(values: FormValues): Promise<void> {
    await publicApi.post("/api/v1/auth/accept-invite", {
      body: { token, password: newPassword(values, "password") },
    });
    goTo("/login?invited=1", { replace: true });
  }
  return (
    <Entrance title="Accept your invitation">
      {token ? (
        <Form submit="Set password" onSubmit={accept}>
          <NewPasswordFields name="password" />
        </Form>
      ) : (
        <Notice tone="warning">
          This address has no invitation token. Open the whole link from your invitation again.
        </Notice>
      )}
    </Entrance>
  );
}
