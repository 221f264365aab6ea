import { type ReactNode, useState } from "react";
import { POLL_ACTIVE_MS, POLL_LIST_MS, useApi, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Await } from "@/components/Await";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { Link } from "@/components/Link";
import { Facts, Section } from "@/components/Page";
import { Status } from "@/components/Status";
import { Time } from "@/components/Time";
import { words } from "@/text/format";

type Lock = Schema<"LockView">;

const ROUTE = "/api/v1/workspaces/{id}/state-lock";

export function StateLock({ id }: { id: string }): ReactNode {
  const { can, path } = useUnit();
  const query = useRead(
    ROUTE,
    { path: { id } },
    { poll: (lock) => (lock?.run_id ? POLL_ACTIVE_MS : POLL_LIST_MS) },
  );
  const held = query.data?.held ? query.data : undefined;
  return (
    <Section
      title="State lock"
      description="Terraform holds this lock during an operation."
      actions={
        held &&
        can("administer_state") && (
          <DialogButton label="Force-unlock" variant="danger">
            {(close) => <ForceUnlockDialog id={id} lock={held} onClose={close} />}
          </DialogButton>
        )
      }
    >
      <Await query={query}>
        {(lock) => (
          <Facts
            items={[
              [
                "Status",
                lock.held ? (
                  <Status tone="warning" icon="lock">
                    Held
                  </Status>
                ) : (
                  <Status>Not held</Status>
                ),
              ],
              ["Holder", lock.run_id ? <Link href={path(`runs/${lock.run_id}`)}>View run</Link> : lock.who],
              ["Operation", lock.operation && words(lock.operation.replace("OperationType", ""))],
              ["Acquired", lock.locked_at && <Time at={lock.locked_at} />],
              ["Lock ID", lock.lock_id && <code>{lock.lock_id}</code>],
              [
                "Waiting",
                lock.waiters.length > 0 &&
                  lock.waiters.map((waiter) => (
                    <div key={waiter.lock_id}>
                      {waiter.who ?? "Unknown client"}, first tried <Time at={waiter.first_tried_at} />
                    </div>
                  )),
              ],
            ]}
          />
        )}
      </Await>
    </Section>
  );
}

function ForceUnlockDialog({ id, lock, onClose }: { id: string; lock: Lock; onClose(): void }): ReactNode {
  const api = useApi();
  const [confirmed] = useState(lock);
  async function release(): Promise<void> {
    const { generation } = await api.get(ROUTE, { path: { id } });
    if (generation !== confirmed.generation)
      throw new Error("The lock's holder has changed. Nothing was released.");
    await api.delete(ROUTE, { path: { id } });
  }
  return (
    <FormDialog
      title="Force-unlock the state?"
      submit="Force-unlock"
      danger
      onSubmit={release}
      onClose={onClose}
    >
      <p>
        First make sure that the Terraform of <strong>{confirmed.who ?? "the holder"}</strong> has stopped. If
        it is still running, the state that it writes is quarantined.
      </p>
    </FormDialog>
  );
}
