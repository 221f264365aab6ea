import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { Section } from "@/components/Page";
import { Tag } from "@/components/Status";
import { LongTable } from "@/components/Table";
import { LongText } from "@/components/Value";
import { revealHidden } from "@/text/diff";
import { count } from "@/text/format";

export function AppliedOutputs({ items, omitted }: Schema<"AppliedOutputs">): ReactNode {
  if (items.length + omitted === 0) return null;
  return (
    <Section title="Resulting outputs">
      <LongTable
        label="Resulting outputs"
        rows={items}
        rowKey={({ name }) => name}
        columns={[
          { header: "Name", cell: ({ name }) => <code>{name}</code> },
          {
            header: "Value",
            cell: ({ text }) => (text ? <LongText text={revealHidden(text)} /> : <Tag>sensitive</Tag>),
          },
        ]}
      />
      {omitted > 0 && (
        <p className="muted">{count(omitted, "more output")} not shown. See the workspace’s outputs.</p>
      )}
    </Section>
  );
}
