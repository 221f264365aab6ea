import type { ReactNode } from "react";
import { useApi, useLoad, usePages } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Await } from "@/components/Await";
import { Dialog, DialogButton } from "@/components/Dialog";
import { TextArea } from "@/components/Fields";
import { Form } from "@/components/Form";
import { Link } from "@/components/Link";
import { Notice } from "@/components/Status";
import { PagedTable, Table } from "@/components/Table";
import { Time } from "@/components/Time";
import { count } from "@/text/format";

type Finding = Schema<"BaselineFinding">;

const ROUTE = "/api/v1/workspaces/{id}/baseline";

const FINDING_COLUMNS = [
  { header: "Rule", cell: (row: Finding) => <code>{row.rule}</code> },
  { header: "Resource", cell: (row: Finding) => <code className="prose">{row.resource}</code> },
];

export function BaselineDialog({ id, onClose }: { id: string; onClose(): void }): ReactNode {
  const { path } = useUnit();
  return (
    <Dialog title="Scan baseline" wide onClose={onClose}>
      <PagedTable<Schema<"BaselineEntry">>
        label="Accepted findings"
        query={usePages(ROUTE, { path: { id } })}
        rowKey={(row) => row.id}
        columns={[
          ...FINDING_COLUMNS,
          { header: "Reason", secondary: true, cell: (row) => row.reason },
          {
            header: "Accepted",
            cell: (row) => (
              <Link href={path(`runs/${row.run_id}`)}>
                <Time at={row.created_at} />
              </Link>
            ),
          },
        ]}
      />
    </Dialog>
  );
}

export function AcceptFindingsButton({
  id,
  ...button
}: {
  id: string;
  label: string;
  small?: boolean;
}): ReactNode {
  return <DialogButton {...button}>{(close) => <AcceptDialog id={id} onClose={close} />}</DialogButton>;
}

function AcceptDialog({ id, onClose }: { id: string; onClose(): void }): ReactNode {
  const api = useApi();
  const preview = useLoad(["baseline-preview", id], (api) =>
    api.post(ROUTE, { path: { id }, body: { dry_run: true, reason: "Preview" } }),
  );
  return (
    <Dialog title="Accept scan findings" wide onClose={onClose}>
      <Await query={preview}>
        {({ accepted, branch, not_acceptable, not_listed, run_id }) => (
          <>
            <p>
              The newest scan of <code>{branch}</code> has {count(accepted.length, "blocking finding")} to
              accept.
            </p>
            {not_acceptable > 0 && (
              <Notice tone="warning">
                {count(not_acceptable, "finding")} about unscanned code must be fixed or waived instead.
              </Notice>
            )}
            {not_listed > 0 && (
              <Notice tone="warning">
                The run did not store {count(not_listed, "more finding")}. Plan and accept again afterwards.
              </Notice>
            )}
            {accepted.length > 0 && (
              <Form
                submit={`Accept ${count(accepted.length, "finding")}`}
                onSubmit={async (values) => {
                  await api.post(ROUTE, { path: { id }, body: { run_id, reason: values.text("reason") } });
                  onClose();
                }}
              >
                <Table
                  label="Findings to accept"
                  rows={accepted}
                  rowKey={(_, index) => index}
                  columns={FINDING_COLUMNS}
                />
                <TextArea name="reason" label="Reason" required hint="Shown beside each accepted finding." />
              </Form>
            )}
          </>
        )}
      </Await>
    </Dialog>
  );
}
