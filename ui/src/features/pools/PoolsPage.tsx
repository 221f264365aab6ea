import type { ReactNode } from "react";
import { usePages } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { DialogButton } from "@/components/Dialog";
import { Link } from "@/components/Link";
import { ManagedTag } from "@/components/Managed";
import { Menu } from "@/components/Menu";
import { NameCell } from "@/components/NameCell";
import { Facts, Page, Section } from "@/components/Page";
import { Status, type Tone } from "@/components/Status";
import { LoadMore, LongTable, Table } from "@/components/Table";
import { None, Time } from "@/components/Time";
import { number, words } from "@/text/format";
import { ConfirmStopped, CreatePool, CreateToken, DeletePool, EditPool, RevokeToken } from "./PoolDialogs";
import { hasUnconfirmedExecutors, onlineWith } from "./pools";

interface Props {
  pool: Schema<"Pool">;
  isAdmin: boolean;
}

const TONES: Partial<Record<string, Tone>> = { online: "good", offline: "warning" };

export function PoolsPage(): ReactNode {
  const isAdmin = useUnit().can("administer_workspaces");
  const query = usePages("/api/v1/pools", {});
  return (
    <Page
      title="Agent pools"
      description={
        <p>
          Agents run plans and applies in your own network. See the{" "}
          <Link href="/manual/guides/agent-pools">guide</Link>.
        </p>
      }
      actions={
        isAdmin && (
          <DialogButton variant="primary" icon="plus" label="Create pool">
            {(close) => <CreatePool onClose={close} />}
          </DialogButton>
        )
      }
    >
      <Await query={query}>
        {(pools) =>
          pools.length === 0 ? (
            <Empty title="No agent pools">A pool executes runs on your own machines.</Empty>
          ) : (
            pools.map((pool) => <Pool key={pool.id} pool={pool} isAdmin={isAdmin} />)
          )
        }
      </Await>
      <LoadMore query={query} />
    </Page>
  );
}

function Pool({ pool, isAdmin }: Props): ReactNode {
  const { path } = useUnit();
  const oldest = pool.oldest_waiting;
  return (
    <Section
      title={pool.name}
      status={<ManagedTag id={pool.id} scope={{ section: "pools" }} />}
      actions={
        isAdmin && (
          <Menu
            label={`Actions for ${pool.name}`}
            entries={[
              { label: "Edit", dialog: (close) => <EditPool pool={pool} onClose={close} /> },
              { label: "Create token", dialog: (close) => <CreateToken pool={pool} onClose={close} /> },
              { label: "Delete", dialog: (close) => <DeletePool pool={pool} onClose={close} /> },
            ]}
          />
        )
      }
    >
      <Facts
        items={[
          ["Workspaces", number(pool.workspace_count)],
          ["Agents online", pool.agents_online || <Status tone="warning">None</Status>],
          ["Free slots", number(pool.free_slots)],
          ["Queued runs", number(pool.queue_length)],
          [
            "Oldest waiting run",
            oldest && (
              <p>
                <Link href={path(`runs/${oldest.run_id}`)}>{oldest.workspace_name}</Link>, queued{" "}
                <Time at={oldest.queued_at} />
              </p>
            ),
          ],
          ["Plans of forks", pool.allow_forks ? "Allowed" : "Refused"],
          ["Uncommitted code", pool.allow_uploads ? "Allowed" : "Refused"],
          ["Additional Git credentials", pool.git_credentials.join(", ") || "None"],
        ]}
      />
      {pool.agents.length > 0 && <Agents pool={pool} isAdmin={isAdmin} />}
      <Tokens pool={pool} isAdmin={isAdmin} />
    </Section>
  );
}

function Agents({ pool, isAdmin }: Props): ReactNode {
  return (
    <LongTable
      label={`Agents of ${pool.name}`}
      rows={pool.agents}
      rowKey={({ id }) => id}
      columns={[
        { header: "Agent", cell: ({ name, version }) => <NameCell note={version}>{name}</NameCell> },
        { header: "Status", cell: ({ status }) => <Status tone={TONES[status]}>{words(status)}</Status> },
        { header: "Busy slots", cell: ({ executors, slots }) => `${executors} of ${slots}` },
        { header: "Profiles", secondary: true, cell: ({ profiles }) => profiles.join(", ") || <None /> },
        { header: "Last contact", secondary: true, cell: (agent) => <Time at={agent.last_seen_at} /> },
        isAdmin && {
          header: "",
          cell: (agent) =>
            hasUnconfirmedExecutors(agent) && (
              <DialogButton small label="Confirm stopped">
                {(close) => <ConfirmStopped pool={pool} agent={agent} onClose={close} />}
              </DialogButton>
            ),
        },
      ]}
    />
  );
}

function Tokens({ pool, isAdmin }: Props): ReactNode {
  return (
    <Table
      label={`Tokens of ${pool.name}`}
      rows={pool.tokens}
      rowKey={({ id }) => id}
      empty={<p className="muted">The pool has no token, so no agent can connect.</p>}
      columns={[
        { header: "Token created", cell: (token) => <Time at={token.created_at} /> },
        { header: "ID", secondary: true, cell: ({ id }) => <code>{id}</code> },
        { header: "Agents online", cell: ({ id }) => number(onlineWith(pool.agents, id)) },
        isAdmin && {
          header: "",
          cell: ({ id }) => (
            <DialogButton small label="Revoke">
              {(close) => <RevokeToken pool={pool} tokenId={id} onClose={close} />}
            </DialogButton>
          ),
        },
      ]}
    />
  );
}
