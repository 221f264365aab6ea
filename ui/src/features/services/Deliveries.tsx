import type { ReactNode } from "react";
import { useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { TextArea } from "@/components/Fields";
import { Section } from "@/components/Page";
import { Table } from "@/components/Table";
import { words } from "@/text/format";
import { type Look, LookStatus } from "./statuses";

type Delivery = Schema<"Instance">["deliveries"][number];

const STATUSES: Record<string, Look> = { delivered: ["Delivered", "good"], failed: ["Failed", "danger"] };

const targetOf = ({ cluster, namespace, secret }: Delivery) => `${cluster}/${namespace}/${secret}`;

export function Deliveries({ deliveries }: { deliveries: Delivery[] }): ReactNode {
  if (deliveries.length === 0) return null;
  return (
    <Section title="Delivered Secrets">
      <Table
        label="Delivered Secrets"
        rows={deliveries}
        rowKey={targetOf}
        columns={[
          { header: "Secret", cell: (row) => <code className="prose">{targetOf(row)}</code> },
          {
            header: "Status",
            cell: ({ status, error }) => (
              <>
                <LookStatus look={STATUSES[status] ?? [words(status), "neutral", "clock"]} />
                {error && <p className="prose">{error}</p>}
              </>
            ),
          },
        ]}
      />
    </Section>
  );
}

/** The `deliver_to` list that keeps these deliveries. */
export function targetsOf(deliveries: Delivery[]): string[] {
  return deliveries.filter(({ status }) => status !== "removing").map(targetOf);
}

export function DeliveryField({ current }: { current?: string[] }): ReactNode {
  const { slug } = useUnit();
  const assigned = useRead("/api/v1/catalog/namespaces", {})
    .data?.filter(({ business_unit }) => business_unit === slug)
    .map(({ cluster, namespace }) => `${cluster}/${namespace}`);
  const choices = assigned
    ? ` Your namespaces: ${assigned.join(", ") || "none; a superadmin assigns them"}.`
    : "";
  return (
    <TextArea
      mono
      rows={2}
      name="deliver_to"
      label="Deliver outputs to Secrets"
      defaultValue={current?.join("\n")}
      hint={`One [CLUSTER/]NAMESPACE/SECRET per line.${choices}`}
    />
  );
}
