import type { ReactNode } from "react";
import { useUnit } from "@/app/user";
import { Page } from "@/components/Page";
import { Tabs } from "@/components/Tabs";
import { AutoApplyRules } from "@/features/automation/AutoApplyRules";
import { RepairRules } from "@/features/drift/RepairRules";
import { ApprovalRules } from "@/features/policies/ApprovalRules";
import { PolicyList } from "@/features/policies/PolicyList";
import { IntegrationSection } from "@/features/settings/IntegrationSection";
import { UnitExceptions } from "./Exceptions";
import { Overview } from "./Overview";

export default function RulesPage(): ReactNode {
  return (
    <Page
      title="Rules"
      description="What a change must pass, who must approve it and when, and what is applied automatically."
    >
      <Tabs
        label="Rules"
        tabs={[
          { id: "overview", label: "Overview", content: <Overview /> },
          useUnit().can("read_integrations") && {
            id: "gates",
            label: "Gates",
            content: (
              <div className="stack loose">
                <IntegrationSection name="checkov" />
                <IntegrationSection name="opa" />
                <IntegrationSection name="budget" />
              </div>
            ),
          },
          { id: "policies", label: "Policies", content: <PolicyList /> },
          { id: "approval-rules", label: "Approval rules", content: <ApprovalRules /> },
          { id: "auto-apply", label: "Auto-apply", content: <AutoApplyRules /> },
          { id: "repair", label: "Drift repair", content: <RepairRules /> },
          { id: "exceptions", formerId: "waivers", label: "Exceptions", content: <UnitExceptions /> },
        ]}
      />
    </Page>
  );
}
