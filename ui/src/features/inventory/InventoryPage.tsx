import type { ReactNode } from "react";
import { POLL_ACTIVE_MS, POLL_LIST_MS, useLoad } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { usePeers } from "@/app/navigation";
import { Redirect } from "@/app/Redirect";
import { useUnit } from "@/app/user";
import { Await } from "@/components/Await";
import { LinkButton } from "@/components/Button";
import { Page } from "@/components/Page";
import { Status } from "@/components/Status";
import { Tabs } from "@/components/Tabs";
import { IntegrationSection } from "@/features/settings/IntegrationSection";
import { Assets } from "./Assets";
import { Coverage } from "./Coverage";
import { ResourceSearch } from "./ResourceSearch";
import { ScanButton, Scans } from "./Scans";

interface Inventory {
  scopes: Schema<"InventoryScope">[];
  summary: Schema<"InventorySummary">;
}

export default function InventoryPage(): ReactNode {
  const unit = useUnit();
  const query = useLoad<Inventory>(
    ["inventory"],
    // In this order, the summary is never older than a scan that has finished.
    async (api, signal) => ({
      scopes: (await api.get("/api/v1/inventory/scans", { signal })).items,
      summary: await api.get("/api/v1/inventory/summary", { signal }),
    }),
    { poll: (inventory) => (activityOf(inventory) ? POLL_ACTIVE_MS : POLL_LIST_MS) },
  );
  const peers = usePeers("inventory");
  const [{ tab }] = useSearch();
  const ignoreRules = unit.path("rules", { tab: "exceptions", kind: "ignore_rule" });
  if (tab === "rules") return <Redirect to={ignoreRules} />;
  const activity = activityOf(query.data);
  const failed = query.data?.scopes.filter((scope) => scope.stale_reason).length;
  const loaded = (view: (inventory: Inventory) => ReactNode) => <Await query={query}>{view}</Await>;
  return (
    <Page
      title="Inventory"
      peers={peers}
      description="What exists in your cloud accounts, and how much of it the workspaces manage."
      status={
        <span role="status">
          {activity && (
            <Status tone="info" icon="running">
              {activity}
            </Status>
          )}
        </span>
      }
      actions={
        <>
          <LinkButton href={ignoreRules}>Ignore rules</LinkButton>
          {unit.can("plan_runs") && <ScanButton />}
        </>
      }
    >
      <Tabs
        label="Inventory"
        tabs={[
          {
            id: "coverage",
            label: "Coverage",
            content: loaded(({ summary }) => <Coverage summary={summary} />),
          },
          { id: "assets", label: "Assets", content: loaded(({ summary }) => <Assets summary={summary} />) },
          { id: "resources", label: "State resources", content: <ResourceSearch /> },
          {
            id: "scans",
            label: "Scans",
            badge: failed && `${failed} stale`,
            content: loaded(({ scopes }) => <Scans scopes={scopes} />),
          },
          unit.can("read_integrations") && {
            id: "settings",
            label: "Settings",
            content: <IntegrationSection name="inventory" />,
          },
        ]}
      />
    </Page>
  );
}

function activityOf(inventory?: Inventory): string | undefined {
  if (inventory?.scopes.some((scope) => scope.is_scanning)) return "Scanning";
  return inventory?.summary.is_classifying ? "Classifying" : undefined;
}
