import { type ReactNode, useEffect, useState } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { ErrorNotice } from "@/components/Await";
import { Button } from "@/components/Button";
import { Dialog, DialogButton } from "@/components/Dialog";
import { Facts } from "@/components/Page";
import { Notice } from "@/components/Status";
import { Table } from "@/components/Table";
import { Time } from "@/components/Time";
import { count, number } from "@/text/format";

/** The most failures of each kind that the API reports. */
const FAILURES_MAX = 100;

/** Entries and checkpoints per request. */
const PAGE = 10_000;

type Page = Schema<"Verification">;

export function VerifyButton(): ReactNode {
  return (
    <DialogButton variant="primary" label="Verify">
      {(close) => (
        <Dialog title="Verification" onClose={close}>
          <Verification />
        </Dialog>
      )}
    </DialogButton>
  );
}

/** Requests one page after another for as long as it is mounted. */
function Verification(): ReactNode {
  const api = useApi();
  const [pages, setPages] = useState<Page[]>([]);
  const [error, setError] = useState<unknown>();
  const last = pages.at(-1);
  useEffect(() => {
    if (error || (last && !last.next_cursor)) return;
    let isCurrent = true;
    const query = { limit: PAGE, cursor: last?.next_cursor ?? undefined };
    api.get("/api/v1/audit/verify", { query }).then(
      (page) => isCurrent && setPages((earlier) => [...earlier, page]),
      (failure: unknown) => isCurrent && setError(failure),
    );
    return () => {
      isCurrent = false;
    };
  }, [api, last, error]);
  if (last && !last.next_cursor) return <Verdict last={last} pages={pages} />;
  if (!error) return <p role="status">Verifying the audit log: {last?.progress_percent ?? 0}%</p>;
  return (
    <>
      <ErrorNotice error={error} title="The log could not be verified" />
      <div className="row">
        <Button onPress={() => setError(undefined)}>Continue</Button>
      </div>
    </>
  );
}

function Restores({ restores }: Pick<Page, "restores">): ReactNode {
  return (
    <Notice tone="warning" title="The database was restored">
      <p>The audit log lacks any entries written between a backup and its restore.</p>
      {restores.map(({ acknowledged_at, lost_checkpoints }) => (
        <p key={acknowledged_at}>
          Acknowledged <Time at={acknowledged_at} />. Lost checkpoints:{" "}
          {lost_checkpoints.map(({ first, last }) => `${first} to ${last}`).join(", ") || "none recorded"}.
        </p>
      ))}
    </Notice>
  );
}

function Verdict({ last, pages }: { last: Page; pages: Page[] }): ReactNode {
  const { ok, entries, checkpoint, restores = [] } = last;
  const passed = restores.length > 0 ? "The remaining entries are valid" : "The audit log is intact";
  const broken = pages.flatMap((page) => page.broken);
  const faults = pages.flatMap((page) => page.checkpoint?.faults ?? []);
  const failures = [
    ...broken.map(({ sequence, reason }) => ({ place: `Entry ${sequence}`, reason })),
    ...faults.map(({ sequence, reason }) => ({ place: `Checkpoint ${sequence}`, reason })),
  ];
  return (
    <>
      {restores.length > 0 && <Restores restores={restores} />}
      {ok ? (
        <Notice
          tone={checkpoint ? "good" : "warning"}
          title={checkpoint ? passed : "Only the hash chain was checked"}
        >
          The hashes of {count(entries, "entry", "entries")} form an unbroken chain.
          {!checkpoint &&
            " No signed checkpoint exists yet, so a rewritten log would pass too. Verify again in a minute."}
        </Notice>
      ) : (
        <Notice tone="danger" title="The audit log was tampered with or corrupted">
          Export the log now to keep the evidence, and tell the installation's administrator.
        </Notice>
      )}
      <Facts
        items={[
          ["Entries checked", number(entries)],
          [
            "Signed checkpoint",
            checkpoint
              ? `Number ${checkpoint.sequence} is ${checkpoint.ok ? "valid" : "not valid"}`
              : "None yet",
          ],
        ]}
      />
      {failures.length > 0 && (
        <Table
          label="Failures"
          rows={failures}
          rowKey={(_, index) => index}
          columns={[
            { header: "Place", cell: ({ place }) => <span className="nowrap">{place}</span> },
            { header: "Failure", cell: ({ reason }) => reason },
          ]}
        />
      )}
      {Math.max(broken.length, faults.length) >= FAILURES_MAX && (
        <p>There may be more failures than are listed.</p>
      )}
      <p className="muted">
        The server checked its own log. For an independent check, export the log and verify it on another
        machine.
      </p>
    </>
  );
}
