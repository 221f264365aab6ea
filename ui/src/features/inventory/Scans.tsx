import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Empty } from "@/components/Await";
import { LinkButton } from "@/components/Button";
import { ActionButton } from "@/components/Dialog";
import { Link } from "@/components/Link";
import { Section } from "@/components/Page";
import { Status, Tag } from "@/components/Status";
import { Table } from "@/components/Table";
import { None, Time } from "@/components/Time";
import { number, sentence } from "@/text/format";
import { PROVIDERS, SOURCES } from "./labels";

type Scope = Schema<"InventoryScope">;

export function Scans({ scopes }: { scopes: Scope[] }): ReactNode {
  const unit = useUnit();
  if (scopes.length === 0) return <NothingScanned />;
  const assets = ({ account_id, region }: Scope) =>
    unit.path("inventory", { tab: "assets", account_id, region: region === "all" ? undefined : region });
  return (
    <Section
      title="Scopes"
      description="A scan lists one account, or with the AWS Tagging API one of its regions. If it fails, the previous listing stays."
    >
      <Table
        label="Scopes"
        rows={scopes}
        rowKey={(scope) => scope.id}
        columns={[
          {
            header: "Scope",
            cell: (scope) => (
              <>
                <Link className="nowrap" href={assets(scope)}>
                  {scope.region === "all" ? "All regions" : scope.region}
                </Link>{" "}
                {scope.is_keyless && <Tag>Keyless</Tag>}
                <p className="muted small">
                  {PROVIDERS[scope.provider]}&nbsp;{scope.account_id}
                </p>
              </>
            ),
          },
          {
            header: "Status",
            cell: (scope) => (
              <>
                <ScopeStatus scope={scope} />
                {scope.stale_reason && <p className="muted small prose">{sentence(scope.stale_reason)}</p>}
              </>
            ),
          },
          { header: "Source", secondary: true, cell: (scope) => SOURCES[scope.source] },
          {
            header: "Assets",
            align: "end",
            secondary: true,
            cell: ({ asset_count: assets }) => (typeof assets === "number" ? number(assets) : <None />),
          },
          { header: "Last success", secondary: true, cell: (scope) => <Time at={scope.scanned_at} /> },
          { header: "Last attempt", secondary: true, cell: (scope) => <Time at={scope.attempted_at} /> },
          unit.can("plan_runs") && { header: "", cell: (scope) => <ScanButton account={scope.account_id} /> },
        ]}
      />
    </Section>
  );
}

function ScopeStatus({ scope }: { scope: Scope }): ReactNode {
  if (scope.is_scanning) {
    return (
      <Status tone="info" icon="running">
        Scanning
      </Status>
    );
  }
  if (scope.stale_reason) return <Status tone="warning">Stale</Status>;
  return scope.scanned_at ? <Status tone="good">Current</Status> : <Status icon="dash">Not scanned</Status>;
}

/** Scans one account, or all of them. */
export function ScanButton({ account }: { account?: string }): ReactNode {
  const api = useApi();
  async function scan(): Promise<void> {
    const { items } = await api.post("/api/v1/inventory/scans", { body: { account_id: account } });
    if (items.length === 0)
      throw new Error("There is no cloud account to scan. Register one in the settings.");
  }
  return account ? (
    <ActionButton
      label="Scan account"
      aria-label={`Scan account ${account}`}
      variant="quiet"
      onAction={scan}
    />
  ) : (
    <ActionButton label="Scan now" onAction={scan} />
  );
}

export function NothingScanned(): ReactNode {
  const unit = useUnit();
  return (
    <Empty
      title="No cloud account has been scanned"
      action={
        unit.can("administer_cloud_accounts") && (
          <LinkButton href={unit.path("settings/accounts")}>Go to cloud accounts</LinkButton>
        )
      }
    >
      Once an admin has registered a cloud account, a scan lists its resources and finds those that no
      workspace manages. It changes nothing in the cloud.
    </Empty>
  );
}
