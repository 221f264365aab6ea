import type { ReactNode } from "react";
import { useLoad } from "@/api/queries";
import type { Schema } from "@/api/types";
import { unitPath, useUser } from "@/app/user";
import { Link } from "@/components/Link";
import { Section } from "@/components/Page";
import { Table } from "@/components/Table";
import { Time } from "@/components/Time";
import { findUnit } from "@/features/links/LocatePage";
import { words } from "@/text/format";
import styles from "./services.module.css";
import { type Look, LookStatus } from "./statuses";

type Instance = Schema<"InstanceDetail">;

/** The number of events that the API returns. */
const EVENTS_MAX = 50;
const RUN_ID = /(?<=\brun )([\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12})/i;

const EVENTS: Record<string, Look> = {
  ready: ["Ready", "good"],
  upgraded: ["Upgraded", "good"],
  verified: ["Checked", "neutral"],
  resized: ["Resize", "neutral"],
  inputs_changed: ["Input change", "neutral"],
  inputs_reverted: ["Inputs reverted", "warning"],
  retried: ["Retry", "neutral"],
  attempt_failed: ["Attempt failed", "warning"],
  gate_findings: ["Gate findings", "warning"],
  release_missing: ["Release missing", "warning"],
  awaiting_approval: ["Awaiting approval", "warning", "clock"],
  outputs_changed: ["Outputs changed", "warning"],
  down: ["Down", "danger"],
  data_lost: ["Data lost", "danger"],
  recovered: ["Recovered", "good"],
  expiring: ["Expires soon", "warning", "clock"],
  volumes_retained: ["Volumes retained", "info"],
  volumes_deleted: ["Volumes deleted", "neutral", "dash"],
  given_up: ["Failed", "danger"],
  deleted: ["Deleted", "neutral", "dash"],
};

export function Events({ instance }: { instance: Instance }): ReactNode {
  const { events } = instance;
  return (
    <Section
      title="Events"
      description={events.length >= EVENTS_MAX && `The latest ${EVENTS_MAX} are shown.`}
    >
      <div className={styles.events}>
        <Table
          label="Events"
          rows={events}
          rowKey={(_, index) => events.length - index}
          columns={[
            { header: "Time", secondary: true, cell: ({ at }) => <Time at={at} /> },
            {
              header: "Event",
              cell: ({ kind }) => <LookStatus look={EVENTS[kind] ?? [words(kind), "neutral"]} />,
            },
            {
              header: "Message",
              cell: ({ message }) => (
                <span className="prose">
                  <WithRunLinks text={message} instance={instance} />
                </span>
              ),
            },
          ]}
        />
      </div>
    </Section>
  );
}

/** An instance's runs are all in the catalog's business unit. Its members get links; others get the IDs to quote. */
export function WithRunLinks({ text, instance }: { text: string; instance: Instance }): ReactNode {
  const user = useUser();
  const run = instance.events.map(({ message }) => RUN_ID.exec(message)?.[0]).findLast(Boolean);
  const slug = useLoad(["unit of", "runs", run], () => findUnit(user, "runs", run ?? ""), {
    enabled: Boolean(run),
    immutable: true,
  }).data;
  if (!slug) return text;
  return text.split(RUN_ID).map((part, index) =>
    index % 2 === 0 ? (
      part
    ) : (
      <Link key={index} href={unitPath(slug, `runs/${part}`)} aria-label={`Run ${part.slice(-8)}`}>
        <u>{part.slice(-8)}</u>
      </Link>
    ),
  );
}
