import type { ReactNode } from "react";
import { useUnit } from "@/app/user";
import { Page } from "@/components/Page";
import { ExportButton } from "./Export";
import { Log } from "./Log";
import { VerifyButton } from "./Verification";

export default function AuditPage(): ReactNode {
  const { can, path } = useUnit();
  const canAdminister = can("read_audit");
  return (
    <Page
      title="Audit log"
      crumbs={[["Settings", path("settings")]]}
      description={`Who did what in this business unit, newest first.${canAdminister ? "" : " Admins see more details."}`}
      actions={
        canAdminister && (
          <>
            <ExportButton />
            <VerifyButton />
          </>
        )
      }
    >
      <Log />
    </Page>
  );
}
