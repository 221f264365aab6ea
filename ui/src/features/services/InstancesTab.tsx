import type { ReactNode } from "react";
import { POLL_ACTIVE_MS, POLL_LIST_MS, UnitSlug, usePages } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Empty } from "@/components/Await";
import { Button, LinkButton } from "@/components/Button";
import { SelectFilter } from "@/components/Filters";
import { Link } from "@/components/Link";
import { PagedTable } from "@/components/Table";
import { None, Time } from "@/components/Time";
import { UserName } from "@/features/users/UserName";
import { words } from "@/text/format";
import { useCatalog } from "./catalog";
import { ExportInstances } from "./ExportInstances";
import { INSTANCE_STATUSES, InstanceStatus, InstanceVersion, isChanging } from "./statuses";

const STATUS_OPTIONS = Object.entries(INSTANCE_STATUSES).map(([status, [label]]) => [status, label] as const);

export function InstancesTab(): ReactNode {
  const unit = useUnit();
  const [search] = useSearch();
  const services = useCatalog().data?.services ?? [];
  const canSeeAll = unit.can("administer_platform");
  const showsAll = canSeeAll && search.units === "all";
  const slug = showsAll ? "all" : unit.slug;
  const filter = {
    service_type: search.service,
    status: search.status as Schema<"InstanceStatus"> | undefined,
    attention: search.attention ? true : undefined,
  };
  return (
    <>
      <div className="row">
        <SelectFilter name="service" label="Service" options={services.map(({ name }) => name)} />
        <SelectFilter name="status" label="Status" any="All except deleted" options={STATUS_OPTIONS} />
        <SelectFilter name="attention" label="Attention" options={[["needed", "Needs attention"]]} />
        {canSeeAll && (
          <SelectFilter
            name="units"
            label="Scope"
            any="This business unit"
            options={[["all", "All business units"]]}
          />
        )}
        <UnitSlug value={slug}>
          <ExportInstances filter={filter} />
        </UnitSlug>
      </div>
      <UnitSlug value={slug}>
        <InstancesTable showsAll={showsAll} hasServices={services.length > 0} />
      </UnitSlug>
    </>
  );
}

function InstancesTable({ showsAll, hasServices }: { showsAll: boolean; hasServices: boolean }): ReactNode {
  const unit = useUnit();
  const [{ service, status, attention }, setSearch] = useSearch();
  const query = usePages(
    "/api/v1/instances",
    {
      query: {
        service_type: service,
        status: status as Schema<"InstanceStatus"> | undefined,
        attention: attention ? true : undefined,
      },
    },
    { poll: (rows) => (rows?.some(isChanging) ? POLL_ACTIVE_MS : POLL_LIST_MS) },
  );
  const canOrder = hasServices && unit.can("order_instances");
  return (
    <PagedTable
      label="Instances"
      query={query}
      rowKey={({ id }) => id}
      managed={{ section: "instances" }}
      columns={[
        {
          header: "Instance",
          cell: ({ id, name }) => (
            <Link href={showsAll ? `/instances/${id}` : unit.path(`services/instances/${id}`)}>{name}</Link>
          ),
        },
        showsAll && {
          header: "Business unit",
          secondary: true,
          cell: (row) => row.business_unit,
        },
        { header: "Service", secondary: true, cell: (row) => row.service_type },
        {
          header: "Owner",
          secondary: true,
          cell: (row) => (row.requested_by ? <UserName id={row.requested_by} /> : <None />),
        },
        { header: "Size", secondary: true, cell: (row) => row.size },
        { header: "Status", cell: (row) => <InstanceStatus instance={row} /> },
        Boolean(query.data?.some((row) => row.attention.length > 0)) && {
          header: "Problem",
          cell: (row) => row.attention.map(({ code }) => words(code)).join(", ") || <None />,
        },
        { header: "Version", cell: (row) => <InstanceVersion instance={row} /> },
        { header: "Ordered", secondary: true, cell: (row) => <Time at={row.created_at} /> },
        {
          header: "Expires",
          secondary: true,
          cell: (row) =>
            row.status === "deleted" ? <None /> : row.expires_at ? <Time at={row.expires_at} /> : "Never",
        },
      ]}
      empty={
        service || status || attention ? (
          <Empty
            title="No instance matches the filters"
            action={
              <Button onPress={() => void setSearch({ service: "", status: "", attention: "" })}>
                Clear filters
              </Button>
            }
          />
        ) : (
          <Empty
            title="No instances"
            action={
              canOrder && (
                <LinkButton variant="primary" href={unit.path("services", { tab: "catalog" })}>
                  Browse the catalog
                </LinkButton>
              )
            }
          >
            Each order from the catalog creates an instance.
          </Empty>
        )
      }
    />
  );
}
