import type { ReactNode } from "react";
import { useUnit } from "@/app/user";
import { Page } from "@/components/Page";
import { Notice } from "@/components/Status";
import { PolicyEditor } from "./PolicyEditor";

export default function NewPolicyPage(): ReactNode {
  const unit = useUnit();
  return (
    <Page title="New policy" crumbs={[["Policies", unit.path("rules", { tab: "policies" })]]}>
      {unit.can("administer_gates") ? (
        <PolicyEditor />
      ) : (
        <Notice tone="warning" icon="lock">
          Only admins can create policies.
        </Notice>
      )}
    </Page>
  );
}
