import type { ReactNode } from "react";
import { useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { Await, Empty } from "@/components/Await";
import { Command } from "@/components/Code";
import { NameCell } from "@/components/NameCell";
import { Section } from "@/components/Page";
import { Notice, Tag } from "@/components/Status";
import { LongTable } from "@/components/Table";
import { Tabs } from "@/components/Tabs";
import { LongText } from "@/components/Value";
import { Readme } from "./Readme";
import { usageSnippet } from "./snippet";

interface Props {
  module: Schema<"RegistryModule">;
  version: string;
  /** The list of all versions. */
  children: ReactNode;
}

export function VersionDetails({ module, version, children }: Props): ReactNode {
  const query = useRead(
    "/api/v1/modules/{id}/versions/{version}",
    { path: { id: module.id, version } },
    { immutable: true },
  );
  return (
    <Await query={query}>
      {({ inputs, outputs, readme, warnings }) => (
        <>
          <Section title={`Version ${version}`}>
            {warnings.length > 0 && (
              <Notice tone="warning" title="This version may be incomplete">
                {warnings.map((warning, index) => (
                  <p key={index}>{warning}</p>
                ))}
              </Notice>
            )}
            <Command text={usageSnippet(location.host, module, version, inputs)} label="Copy module block" />
          </Section>
          <Tabs
            label="Module"
            tabs={[
              {
                id: "readme",
                label: "README",
                content: readme ? <Readme markdown={readme} /> : <Empty title="No README.md" />,
              },
              { id: "inputs", label: "Inputs", content: <Inputs inputs={inputs} /> },
              { id: "outputs", label: "Outputs", content: <Outputs outputs={outputs} /> },
              { id: "versions", label: "Versions", content: children },
            ]}
          />
        </>
      )}
    </Await>
  );
}

function Inputs({ inputs }: { inputs: Schema<"ModuleInput">[] }): ReactNode {
  return (
    <LongTable
      label="Inputs"
      rows={[...inputs].sort((one, other) => Number(other.required) - Number(one.required))}
      rowKey={({ name }) => name}
      empty={<Empty title="No inputs are listed" />}
      columns={[
        { header: "Name", cell: (input) => <Name {...input} /> },
        {
          header: "Type",
          cell: ({ type_constraint: type }) => (
            <NameCell>
              <LongText text={type ?? "any"} />
            </NameCell>
          ),
        },
        {
          header: "Default",
          cell: (input) =>
            input.required ? (
              <Tag tone="info">Required</Tag>
            ) : (
              <NameCell>
                <LongText text={input.default ?? "(hidden)"} />
              </NameCell>
            ),
        },
      ]}
    />
  );
}

function Outputs({ outputs }: { outputs: Schema<"ModuleOutput">[] }): ReactNode {
  return (
    <LongTable
      label="Outputs"
      rows={outputs}
      rowKey={({ name }) => name}
      empty={<Empty title="No outputs are listed" />}
      columns={[{ header: "Name", cell: (output) => <Name {...output} /> }]}
    />
  );
}

function Name({ name, sensitive, description }: Schema<"ModuleOutput">): ReactNode {
  return (
    <NameCell note={description}>
      <code>{name}</code> {sensitive && <Tag>Sensitive</Tag>}
    </NameCell>
  );
}
