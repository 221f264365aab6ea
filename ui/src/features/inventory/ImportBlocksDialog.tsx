import type { ReactNode } from "react";
import { useLoad } from "@/api/queries";
import type { Schema } from "@/api/types";
import { Await } from "@/components/Await";
import { Button } from "@/components/Button";
import { Command } from "@/components/Code";
import { Dialog } from "@/components/Dialog";
import { downloadText } from "@/components/download";
import { Notice } from "@/components/Status";
import { count } from "@/text/format";
import { UnadoptedStates } from "./Caveats";
import styles from "./Inventory.module.css";

const GENERATE = `plumb tf WORKSPACE -- init
plumb tf WORKSPACE -- plan -lock=false -generate-config-out=generated.tf`;

interface Props {
  assets: Schema<"CloudAsset">[];
  summary: Schema<"InventorySummary">;
  onClose(): void;
}

export function ImportBlocksDialog({ assets, summary, onClose }: Props): ReactNode {
  const ids = assets.map(({ id }) => id);
  const query = useLoad(["import blocks", ids], (api) =>
    api.post("/api/v1/inventory/import-blocks", { body: { ids } }),
  );
  const accounts = new Set(assets.map((asset) => asset.account_id));
  const regions = new Set(
    assets.map((asset) => asset.region).filter((region) => region && region !== "global"),
  );
  return (
    <Dialog title="Import blocks" wide onClose={onClose}>
      <UnadoptedStates summary={summary} />
      {(accounts.size > 1 || regions.size > 1) && (
        <Notice tone="warning">
          These assets are in several accounts or regions. A workspace can import only those of its provider.
        </Notice>
      )}
      <Await query={query}>
        {({ hcl, imports, skipped }) => (
          <>
            {skipped.length > 0 && (
              <Notice tone="warning" title={`No block for ${count(skipped.length, "asset")}`}>
                <ul className={styles.list}>
                  {skipped.map(({ asset_id: id, reason }) => (
                    <li key={id}>
                      <code>{id}</code>: {reason}
                    </li>
                  ))}
                </ul>
              </Notice>
            )}
            {imports.length > 0 && (
              <>
                <div className="row spread">
                  <h3>{count(imports.length, "block")}</h3>
                  <Button variant="primary" icon="download" onPress={() => downloadText("imports.tf", [hcl])}>
                    Download imports.tf
                  </Button>
                </div>
                <Command text={hcl} label="Copy import blocks" />
                <p>
                  Save the file in the workspace’s directory, and generate the configuration with your own
                  cloud credentials. Then review both files and merge them through a pull request.
                </p>
                <Command text={GENERATE} />
              </>
            )}
          </>
        )}
      </Await>
    </Dialog>
  );
}
