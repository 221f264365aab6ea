import { lazy, type ReactNode, Suspense } from "react";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Link } from "@/components/Link";
import { Message } from "@/components/Message";
import { Section } from "@/components/Page";
import { Status } from "@/components/Status";
import { Table } from "@/components/Table";
import { instanceRemedyOf } from "@/features/remedies/rules";
import { words } from "@/text/format";

// Their dialogs would add to the first load of Home and of a run.
const RemedyButtons = lazy(() => import("./RemedyButtons"));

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
  const { attention, actions: allowed } = instance;
  const actions = attention.flatMap((problem) => instanceRemedyOf(problem, allowed)[0]);
  // An instance of another business unit has its buttons on its own page.
  const hasButtons = useUnit().slug === instance.business_unit && actions.length > 0;
  return (
    <div className="stack tight">
      {attention.map((problem) => (
        <div key={problem.code + problem.summary}>
          <Status tone="warning">{words(problem.code)}</Status>
          <p className="prose">
            <Message text={problem.summary} />
          </p>
          <p className="prose muted small">
            <Message text={instanceRemedyOf(problem, allowed)[1]} />
          </p>
        </div>
      ))}
      <Suspense>{hasButtons && <RemedyButtons instance={{ ...instance, actions }} />}</Suspense>
    </div>
  );
}
