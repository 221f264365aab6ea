import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { OneTimeSecret } from "@/components/Code";
import { Time } from "@/components/Time";

export function Invitation({ invite, email }: { invite: Schema<"Invite">; email: string }): ReactNode {
  return (
    <>
      <OneTimeSecret name="invitation link" value={invite.url} />
      <p>
        Send it to <strong>{email}</strong> over a trusted channel; Plumbline sends no email. Anyone who has
        the link can set the password. It works once and expires <Time at={invite.expires_at} />.
      </p>
    </>
  );
}
