import { Fragment, type ReactNode, useState } from "react";
import { useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { Button } from "@/components/Button";
import { ClearFilters, SearchFilter, SelectFilter } from "@/components/Filters";
import { NameCell } from "@/components/NameCell";
import { Page, Section } from "@/components/Page";
import { Notice } from "@/components/Status";
import { LongTable } from "@/components/Table";
import { None } from "@/components/Time";
import { WorkspaceLink } from "@/features/workspaces/WorkspaceLink";
import { capitalize, count, number } from "@/text/format";
import { Rehearsals } from "./Rehearsals";

type Usage = Schema<"ModuleUsage">;

const NAMES_SHOWN = 5;

export default function UsagePage(): ReactNode {
  const unit = useUnit();
  const [{ source, version, kind }] = useSearch();
  const query = useRead("/api/v1/module-usage", {
    query: { source, version, kind: kind as Schema<"UsageKind"> | undefined },
  });
  return (
    <Page
      title="Module usage"
      crumbs={[["Modules", unit.path("modules")]]}
      description="The module and provider versions of each workspace's last apply or drift check."
    >
      <div className="row">
        <SearchFilter name="source" label="Source" />
        <SearchFilter name="version" label="Version or Git ref" />
        <SelectFilter
          name="kind"
          label="Kind"
          options={[
            ["module", "Modules"],
            ["provider", "Providers"],
          ]}
        />
        {Boolean(source ?? version ?? kind) && <ClearFilters />}
      </div>
      <Await query={query}>{(usage) => <Results usage={usage} />}</Await>
      {unit.can("administer_workspaces") && <Rehearsals />}
    </Page>
  );
}

function Results({ usage }: { usage: Usage }): ReactNode {
  const { unknown_count: unknown, workspace_count: total } = usage;
  return (
    <>
      {unknown > 0 && (
        <Notice title={`Usage is unknown for ${number(unknown)} of ${count(total, "workspace")}`}>
          <p>
            They may use any version. An apply, or a drift check that finds no changes, records their usage.
          </p>
          <Workspaces listed={usage.unknown_workspaces} total={unknown} />
        </Notice>
      )}
      {usage.is_truncated && <Notice title="More versions match">Narrow the list with a filter.</Notice>}
      <LongTable
        label="Versions in use"
        rows={usage.versions}
        rowKey={({ kind, source, version }) => JSON.stringify([kind, source, version])}
        empty={
          <Empty
            title={unknown > 0 ? "No known usage matches" : "No workspace uses a matching module or provider"}
          />
        }
        columns={[
          { header: "Source", cell: ({ source }) => <Source source={source} /> },
          { header: "Kind", secondary: true, cell: ({ kind }) => capitalize(kind) },
          { header: "Version", cell: ({ version }) => version ?? <None /> },
          {
            header: "Count",
            align: "end",
            secondary: true,
            cell: ({ workspace_count }) => number(workspace_count),
          },
          {
            header: "Workspaces",
            cell: (one) => <Workspaces listed={one.workspaces} total={one.workspace_count} />,
          },
        ]}
      />
      {usage.other_business_units.length > 0 && (
        <Section
          title="Other business units"
          description="Their use of this business unit's shared modules. Workspaces with unknown usage are not counted."
        >
          <LongTable
            label="Usage in other business units"
            rows={usage.other_business_units}
            rowKey={({ source, version }) => `${source} ${version}`}
            columns={[
              { header: "Source", cell: ({ source }) => <Source source={source} /> },
              { header: "Version", cell: ({ version }) => version },
              { header: "Workspaces", align: "end", cell: ({ workspace_count }) => number(workspace_count) },
            ]}
          />
        </Section>
      )}
    </>
  );
}

function Source({ source }: { source: string }): ReactNode {
  return (
    <NameCell>
      <code>{source}</code>
    </NameCell>
  );
}

function Workspaces({ listed, total }: { listed: Schema<"UsageWorkspace">[]; total: number }): ReactNode {
  const [isOpen, setOpen] = useState(false);
  const shown = isOpen ? listed : listed.slice(0, NAMES_SHOWN);
  return (
    <>
      {shown.map(({ id, name, environment }, index) => (
        <Fragment key={id}>
          {index > 0 && ", "}
          <WorkspaceLink id={id} name={name} /> <span className="muted">({environment})</span>
        </Fragment>
      ))}
      {total > shown.length && ` and ${number(total - shown.length)} more `}
      {listed.length > shown.length && (
        <Button variant="quiet" onPress={() => setOpen(true)}>
          Show more
        </Button>
      )}
    </>
  );
}
