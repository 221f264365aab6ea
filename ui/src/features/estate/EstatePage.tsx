import { lazy, type ReactNode } from "react";
import { usePeers } from "@/app/navigation";
import { Page } from "@/components/Page";
import { Tabs } from "@/components/Tabs";

const DependenciesTab = lazy(() => import("./DependenciesTab"));
const TrendsTab = lazy(() => import("./TrendsTab"));

export default function EstatePage(): ReactNode {
  return (
    <Page title="Estate" peers={usePeers("estate")}>
      <Tabs
        label="Estate"
        tabs={[
          { id: "dependencies", label: "Dependencies", content: <DependenciesTab /> },
          { id: "trends", label: "Trends", content: <TrendsTab /> },
        ]}
      />
    </Page>
  );
}
