import type { ReactNode } from "react";
import { usePages } from "@/api/queries";
import { useUnit } from "@/app/user";
import { Empty } from "@/components/Await";
import { Link } from "@/components/Link";
import { Section } from "@/components/Page";
import { PagedTable } from "@/components/Table";
import { Time } from "@/components/Time";
import { number, words } from "@/text/format";

export function Rehearsals(): ReactNode {
  const { path } = useUnit();
  const query = usePages("/api/v1/rehearsals", {});
  return (
    <Section
      title="Upgrade rehearsals"
      description="What another provider version, Terraform version or OpenTofu would do to each workspace."
    >
      <PagedTable
        label="Upgrade rehearsals"
        query={query}
        rowKey={({ id }) => id}
        empty={
          <Empty title="No rehearsals">
            Start one with <code>plumb upgrade try --provider SOURCE=VERSION</code>.
          </Empty>
        }
        columns={[
          {
            header: "Upgrade",
            cell: ({ id, upgrade }) => (
              <Link href={path(`modules/rehearsals/${id}`)}>
                {upgrade.name} {upgrade.version}
              </Link>
            ),
          },
          { header: "Status", cell: ({ status }) => words(status) },
          { header: "Workspaces", align: "end", secondary: true, cell: (one) => number(one.workspace_count) },
          { header: "Started", secondary: true, cell: ({ created_at }) => <Time at={created_at} /> },
        ]}
      />
    </Section>
  );
}
