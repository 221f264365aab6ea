import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Link } from "@/components/Link";
import { Message } from "@/components/Message";
import { Section } from "@/components/Page";
import { Status } from "@/components/Status";
import { Table } from "@/components/Table";
import { words } from "@/text/format";

const TITLE = "Instances that need attention";

export function InstanceAttention({ instances }: { instances: Schema<"Instance">[] }): ReactNode {
  const unit = useUnit();
  if (instances.length === 0) return null;
  const all = unit.path("services", { tab: "instances", units: "all", attention: "needed" });
  return (
    <Section title={TITLE} actions={<Link href={all}>All instances that need attention</Link>}>
      <Table
        label={TITLE}
        rows={instances}
        rowKey={({ id }) => id}
        columns={[
          { header: "Instance", cell: ({ id, name }) => <Link href={`/instances/${id}`}>{name}</Link> },
          { header: "Business unit", secondary: true, cell: (row) => row.business_unit },
          { header: "Problem", cell: (row) => <Problems instance={row} /> },
        ]}
      />
    </Section>
  );
}

function Problems({ instance }: { instance: Schema<"Instance"> }): ReactNode {
  return instance.attention.map(({ code, summary, remedy }) => (
    <div key={code + summary}>
      <Status tone="warning">{words(code)}</Status>
      <p className="prose">
        <Message text={summary} />
      </p>
      <p className="prose muted small">
        <Message text={remedy} />
      </p>
    </div>
  ));
}
