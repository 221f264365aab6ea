import type { ReactNode } from "react";
import { useUnit } from "@/app/user";
import { Page } from "@/components/Page";
import { Tabs } from "@/components/Tabs";
import { IntegrationSection } from "@/features/settings/IntegrationSection";
import { ApprovalRules } from "./ApprovalRules";
import { PolicyList } from "./PolicyList";
import { Waivers } from "./Waivers";

export default function PoliciesPage(): ReactNode {
  const unit = useUnit();
  return (
    <Page
      title="Policies"
      description="What a plan must pass, and who must approve it, before it is applied."
    >
      <Tabs
        label="Policy settings"
        tabs={[
          { id: "policies", label: "Policies", content: <PolicyList /> },
          { id: "waivers", label: "Waivers", content: <Waivers /> },
          { id: "approval-rules", label: "Approval rules", content: <ApprovalRules /> },
          unit.can("read_integrations") && {
            id: "gates",
            label: "Gates",
            content: (
              <div className="stack loose">
                <IntegrationSection name="opa" />
                <IntegrationSection name="checkov" />
                <IntegrationSection name="budget" />
              </div>
            ),
          },
        ]}
      />
    </Page>
  );
}
