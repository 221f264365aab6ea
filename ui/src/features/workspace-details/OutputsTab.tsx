import { type ReactNode, useState } from "react";
import { POLL_LIST_MS, useApi, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useAccess } from "@/app/access";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { Button } from "@/components/Button";
import { CopyButton } from "@/components/Code";
import { ActionButton } from "@/components/Dialog";
import { Icon } from "@/components/Icon";
import { Link } from "@/components/Link";
import { Notice } from "@/components/Status";
import { Table } from "@/components/Table";
import { Value } from "@/components/Value";
import { AccessLink } from "@/features/access/AccessLink";
import { bytes } from "@/text/format";
import styles from "./OutputsTab.module.css";

type Output = Schema<"StateOutput">;

export function OutputsTab({ workspace }: { workspace: Schema<"Workspace"> }): ReactNode {
  const { path } = useUnit();
  const { id } = workspace;
  const mayReveal = useAccess(workspace).may("read_state");
  const query = useRead("/api/v1/workspaces/{id}/outputs", { path: { id } }, { poll: POLL_LIST_MS });
  return (
    <Await query={query}>
      {({ items, serial, state_version_id: version, truncated }) =>
        version && items.length > 0 ? (
          <>
            <p className="muted">
              From{" "}
              <Link href={path(`workspaces/${id}`, { tab: "state", version })}>state version {serial}</Link>.
              Outputs that the code does not mark with <code>sensitive</code> are shown as stored, even if
              they contain a secret that runs redact.
              {items.some((output) => output.sensitive) &&
                (mayReveal ? (
                  " Revealing a sensitive value is audited."
                ) : (
                  <>
                    {" "}
                    Revealing a sensitive value requires permission to read the state.{" "}
                    <AccessLink workspaceId={id} />
                  </>
                ))}
            </p>
            {truncated && (
              <Notice tone="warning">Only the first 1,000 outputs are listed. The state file has all.</Notice>
            )}
            <Table
              label="Outputs"
              rows={items}
              rowKey={({ name }) => `${version} ${name}`}
              columns={[
                { header: "Name", cell: (row) => <code>{row.name}</code> },
                {
                  header: "Type",
                  secondary: true,
                  cell: (row) => <span className="muted">{typeName(row.type)}</span>,
                },
                {
                  header: "Value",
                  cell: (row) => <OutputValue output={row} versionId={version} mayReveal={mayReveal} />,
                },
              ]}
            />
          </>
        ) : (
          <Empty title="No outputs">The root module's outputs appear here after an apply.</Empty>
        )
      }
    </Await>
  );
}

interface ValueProps {
  output: Output;
  versionId: string;
  mayReveal: boolean;
}

function OutputValue({ output, versionId, mayReveal }: ValueProps): ReactNode {
  const api = useApi();
  const [revealed, setRevealed] = useState<Output>();
  async function reveal(): Promise<void> {
    const request = { path: { id: versionId }, query: { sensitive: true } };
    const { items } = await api.get("/api/v1/state-versions/{id}/outputs", request);
    setRevealed(items.find(({ name }) => name === output.name));
  }
  const { name, withheld, size_bytes } = revealed ?? output;
  const value: unknown = (revealed ?? output).value;
  if (withheld === "too_long") {
    return (
      <span className="muted">
        Too large to show{size_bytes ? ` (${bytes(size_bytes)})` : ""}. Download the state to read it.
      </span>
    );
  }
  return (
    <div className={styles.value}>
      {withheld ? (
        <span className="muted nowrap">
          <Icon name="lock" /> Sensitive
        </span>
      ) : (
        <Value value={value} />
      )}
      <div className="row">
        {withheld && mayReveal && (
          <ActionButton label="Reveal" aria-label={`Reveal ${name}`} onAction={reveal} />
        )}
        {revealed && (
          <Button autoFocus aria-label={`Hide ${name}`} onPress={() => setRevealed(undefined)}>
            Hide
          </Button>
        )}
        {!withheld && (
          <CopyButton
            text={typeof value === "string" ? value : JSON.stringify(value, null, 2)}
            label={`Copy ${name}`}
          />
        )}
      </div>
    </div>
  );
}

/** `["list", "string"]` becomes `list(string)`. The members of objects and tuples are left out. */
function typeName(type: unknown): string {
  if (!Array.isArray(type)) return typeof type === "string" ? type : "unknown";
  const [kind, element]: unknown[] = type;
  return kind === "object" || kind === "tuple" ? kind : `${String(kind)}(${typeName(element)})`;
}
