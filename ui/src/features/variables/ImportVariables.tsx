import { lazy, type ReactNode, Suspense } from "react";
import { DialogButton } from "@/components/Dialog";
import type { Scope } from "./scopes";

const ImportDialog = lazy(() => import("./ImportDialog"));

export function ImportVariablesButton(props: { scope: Scope }): ReactNode {
  return (
    <DialogButton label="Import file">
      {(close) => (
        <Suspense>
          <ImportDialog {...props} onClose={close} />
        </Suspense>
      )}
    </DialogButton>
  );
}
