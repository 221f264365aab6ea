import type { ReactNode } from "react";
import { DialogButton } from "@/components/Dialog";
import { Entrance } from "./Entrance";
import { ChangePasswordForm } from "./PasswordForms";
import { SignOutDialog } from "./SignOutDialog";

export default function ForcedPasswordChange(): ReactNode {
  return (
    <Entrance title="Choose a new password">
      <p className="muted">Your current password is temporary. Change it to continue.</p>
      <ChangePasswordForm />
      <DialogButton label="Sign out" variant="quiet">
        {(close) => <SignOutDialog onClose={close} />}
      </DialogButton>
    </Entrance>
  );
}
