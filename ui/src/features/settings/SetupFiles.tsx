import type { ReactNode } from "react";
import { usePages } from "@/api/queries";
import { Empty } from "@/components/Await";
import { Command } from "@/components/Code";
import { NameCell } from "@/components/NameCell";
import { Page } from "@/components/Page";
import { PagedTable } from "@/components/Table";
import { Time } from "@/components/Time";

export function SetupFiles(): ReactNode {
  const query = usePages("/api/v1/setup/objects", {});
  return (
    <Page
      title="Setup files"
      description="The objects that setup files manage. If you change one in the console, make the same change in its file."
    >
      <PagedTable
        label="Managed objects"
        query={query}
        rowKey={({ object_id }) => object_id}
        empty={
          <Empty title="No managed objects" action={<Command text="plumb setup export > setup.yaml" />}>
            Setup files are exported and applied with the CLI.
          </Empty>
        }
        columns={[
          { header: "Object", cell: ({ object }) => <NameCell>{object}</NameCell> },
          { header: "File", cell: ({ file }) => file },
          { header: "Applied", secondary: true, cell: ({ applied_at }) => <Time at={applied_at} /> },
        ]}
      />
    </Page>
  );
}
