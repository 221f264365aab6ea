import { type ReactNode, useState } from "react";
import { useAction } from "@/api/actions";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { ErrorNotice } from "@/components/Await";
import { Button } from "@/components/Button";
import { Dialog } from "@/components/Dialog";
import { Facts } from "@/components/Page";
import { Notice } from "@/components/Status";
import { Table } from "@/components/Table";
import { count, number } from "@/text/format";

/** The most failures of each kind that the API reports. */
const FAILURES_MAX = 100;

export function VerifyButton(): ReactNode {
  const api = useApi();
  const [result, setResult] = useState<Schema<"Verification">>();
  const verify = useAction(async () => setResult(await api.get("/api/v1/audit/verify")));
  function close(): void {
    setResult(undefined);
    verify.clearError();
  }
  return (
    <>
      <Button variant="primary" isPending={verify.isPending} onPress={() => verify.run()}>
        Verify
      </Button>
      {Boolean(result ?? verify.error) && (
        <Dialog title="Verification" onClose={close}>
          {result ? (
            <Verdict {...result} />
          ) : (
            <ErrorNotice error={verify.error} title="The log could not be verified" />
          )}
        </Dialog>
      )}
    </>
  );
}

function Verdict({ ok, entries, broken, checkpoint }: Schema<"Verification">): ReactNode {
  const faults = checkpoint?.faults ?? [];
  const failures = [
    ...broken.map(({ sequence, reason }) => ({ place: `Entry ${sequence}`, reason })),
    ...faults.map(({ sequence, reason }) => ({ place: `Checkpoint ${sequence}`, reason })),
  ];
  return (
    <>
      {ok ? (
        <Notice
          tone={checkpoint ? "good" : "warning"}
          title={checkpoint ? "The audit log is intact" : "Only the hash chain was checked"}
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
