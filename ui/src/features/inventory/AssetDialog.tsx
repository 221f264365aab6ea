import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Command } from "@/components/Code";
import { Dialog } from "@/components/Dialog";
import { Link } from "@/components/Link";
import { Facts } from "@/components/Page";
import { Notice, Status, Tag } from "@/components/Status";
import { Time } from "@/components/Time";
import { WorkspaceLink } from "@/features/workspaces/WorkspaceLink";
import { CLASSES, PROVIDERS, SOURCES } from "./labels";

type Asset = Schema<"CloudAsset">;

export function AssetClass({ asset }: { asset: Asset }): ReactNode {
  const { label, tone, icon } = CLASSES[asset.iac_status];
  return (
    <span className="row">
      <Status tone={tone} icon={icon}>
        {label}
      </Status>
      {asset.stale_reason && <Tag>Stale</Tag>}
      {asset.other_workspace_ids.length > 0 && <Tag tone="warning">In several states</Tag>}
    </span>
  );
}

export function AssetDialog({ asset, onClose }: { asset: Asset; onClose(): void }): ReactNode {
  const unit = useUnit();
  const { workspace_id: workspaceId, other_workspace_ids: others } = asset;
  const tags = Object.entries(asset.tags).map(([key, value]) => <Tag key={key}>{`${key}=${value}`}</Tag>);
  const hasDrift = asset.iac_status === "drifted" || asset.iac_status === "ghost";
  return (
    <Dialog title={asset.tags.Name || "Asset"} onClose={onClose}>
      <Command text={asset.asset_id} label="Copy ID" />
      {asset.stale_reason && (
        <Notice tone="warning" title="This entry may be outdated">
          {asset.stale_reason}
        </Notice>
      )}
      <Facts
        items={[
          ["Class", <AssetClass asset={asset} />],
          ["Reason", asset.reason],
          ["Type", asset.asset_type],
          ["Account", `${PROVIDERS[asset.provider]} ${asset.account_id ?? ""}`],
          ["Region", asset.region],
          ["Workspace", workspaceId && <WorkspaceLink id={workspaceId} name={asset.workspace_name} />],
          [
            "Also in the state of",
            others.length > 0 && (
              <span className="row">
                {others.map((id) => (
                  <WorkspaceLink key={id} id={id} />
                ))}
              </span>
            ),
          ],
          ["Address", asset.address && <code>{asset.address}</code>],
          [
            "Drift",
            hasDrift && workspaceId && (
              <Link href={unit.path(`workspaces/${workspaceId}`, { tab: "drift" })}>
                {asset.drift_summary ?? "View the report"}
              </Link>
            ),
          ],
          ["Tags", tags.length > 0 && <span className="row">{tags}</span>],
          ["Source", asset.source ? SOURCES[asset.source] : "A state only"],
          ["First seen", <Time at={asset.first_seen} />],
          ["Last listed", asset.last_seen && <Time at={asset.last_seen} />],
        ]}
      />
    </Dialog>
  );
}
