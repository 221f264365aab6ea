import type { ReactNode } from "react";
import { endSession } from "@/api/session";
import { Button } from "@/components/Button";
import { Dialog } from "@/components/Dialog";
import { Methods } from "./Methods";

/** Opens over the page, so that unsaved input survives. Another user must not inherit that page's data. */
export default function SignInAgain({ email }: { email?: string }): ReactNode {
  return (
    <Dialog title="Your session has ended">
      <Methods next={location.pathname + location.search} email={email} />
      <div className="row">
        <Button variant="quiet" onPress={endSession}>
          Sign in as another user
        </Button>
      </div>
    </Dialog>
  );
}
