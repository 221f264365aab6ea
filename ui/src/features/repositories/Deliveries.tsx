import type { ReactNode } from "react";
import { POLL_ACTIVE_MS, POLL_LIST_MS, usePages } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { Empty } from "@/components/Await";
import { SelectFilter } from "@/components/Filters";
import type { IconName } from "@/components/Icon";
import { Status, type Tone } from "@/components/Status";
import { PagedTable } from "@/components/Table";
import { None, Time } from "@/components/Time";
import { sentence, shortSha } from "@/text/format";
import { useRepositoryNames } from "./repositories";

const VERDICTS: Record<Schema<"DeliveryVerdict">, [label: string, tone: Tone, icon?: IconName]> = {
  started: ["Started", "good"],
  no_run: ["No run", "neutral"],
  ignored: ["Ignored", "neutral", "dash"],
  queued: ["Queued", "info", "clock"],
  failed: ["Failed", "danger"],
};

export function Deliveries(): ReactNode {
  const [search] = useSearch();
  const names = useRepositoryNames();
  const query = usePages(
    "/api/v1/deliveries",
    { query: { repository_id: search.repository } },
    { poll: (items) => (items?.some(({ verdict }) => verdict === "queued") ? POLL_ACTIVE_MS : POLL_LIST_MS) },
  );
  return (
    <>
      <div className="row spread">
        <SelectFilter name="repository" label="Repository" options={[...names]} />
        <p className="muted">The last 30 days. Deliveries with a wrong signature are not recorded.</p>
      </div>
      <PagedTable
        label="Deliveries"
        query={query}
        rowKey={(delivery) => delivery.id}
        empty={
          <Empty title="No webhook deliveries">
            If you expected one, check the Git host’s delivery log, the webhook’s URL and its secret. Polling
            finds changes without a delivery.
          </Empty>
        }
        columns={[
          {
            header: "Event",
            cell: ({ event, branch, commit_sha: sha, pull_request_number: pull }) => (
              <>
                {event}
                <p className="muted small prose">
                  {pull ? `#${pull}` : [branch, sha && shortSha(sha)].filter(Boolean).join(" @ ")}
                </p>
              </>
            ),
          },
          {
            header: "Result",
            cell: ({ verdict, reason }) => {
              const [label, tone, icon] = VERDICTS[verdict];
              return (
                <>
                  <Status {...{ tone, icon }}>{label}</Status>
                  <p className="prose">{reason && sentence(reason)}</p>
                </>
              );
            },
          },
          {
            header: "Repository",
            secondary: true,
            cell: ({ repository_id: id }) => names.get(id ?? "") ?? <None />,
          },
          {
            header: "Delivery ID",
            secondary: true,
            cell: ({ delivery_key: key }) => <span className="muted small prose">{key}</span>,
          },
          { header: "Received", cell: (delivery) => <Time at={delivery.created_at} /> },
        ]}
      />
    </>
  );
}
