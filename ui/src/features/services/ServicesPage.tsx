import type { ReactNode } from "react";
import { UnitSlug } from "@/api/queries";
import { useUnit } from "@/app/user";
import { LinkButton } from "@/components/Button";
import { Page } from "@/components/Page";
import { Tabs } from "@/components/Tabs";
import { CatalogTab } from "./CatalogTab";
import { FleetTab } from "./FleetTab";
import { HistoryTab } from "./HistoryTab";
import { InstancesTab } from "./InstancesTab";
import { NamespacesTab } from "./NamespacesTab";
import { PreviewsTab } from "./PreviewsTab";

export default function ServicesPage(): ReactNode {
  const unit = useUnit();
  const ownsCatalog = unit.can("administer_platform");
  const acrossUnits = (id: string, label: string, content: ReactNode) =>
    ownsCatalog && { id, label, content: <UnitSlug value="all">{content}</UnitSlug> };
  return (
    <Page
      title="Services"
      description="Helm releases and Terraform modules that you can order. Plumbline installs and upgrades them."
      actions={ownsCatalog && <LinkButton href={unit.path("services/catalog")}>Edit catalog</LinkButton>}
    >
      <Tabs
        label="Services"
        tabs={[
          { id: "catalog", label: "Catalog", content: <CatalogTab /> },
          { id: "instances", label: "Instances", content: <InstancesTab /> },
          acrossUnits("fleet", "Fleet", <FleetTab />),
          acrossUnits("namespaces", "Namespaces", <NamespacesTab />),
          acrossUnits("previews", "Previews", <PreviewsTab />),
          acrossUnits("history", "History", <HistoryTab />),
        ]}
      />
    </Page>
  );
}
