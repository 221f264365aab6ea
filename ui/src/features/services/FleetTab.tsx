import type { ReactNode } from "react";
import { POLL_ACTIVE_MS, POLL_LIST_MS, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Await } from "@/components/Await";
import { Link } from "@/components/Link";
import { Section } from "@/components/Page";
import { Notice, Status } from "@/components/Status";
import { Table } from "@/components/Table";
import { Time } from "@/components/Time";
import { number } from "@/text/format";
import { findService, useCatalog, versionOf, windowText } from "./catalog";
import { EmptyCatalog } from "./CatalogTab";
import { InstanceAttention } from "./InstanceAttention";
import { useReadyInstances } from "./names";
import { RetainedVolumes } from "./RetainedVolumes";
import { RolloutButton, RolloutNotice, RolloutStatus } from "./Rollout";
import styles from "./services.module.css";
import { VersionBar } from "./VersionBar";

/** The number of unknown releases that the API returns. */
const RELEASES_MAX = 200;

export function FleetTab(): ReactNode {
  const query = useRead("/api/v1/fleet", {}, { poll });
  return (
    <Await query={query}>
      {(fleet) => (
        <div className="stack loose">
          <Rollouts fleet={fleet} />
          <InstanceAttention instances={fleet.attention} />
          <RetainedVolumes volumes={fleet.retained_volumes} showsInstance />
          {fleet.unknown_releases.length > 0 && <UnknownReleases releases={fleet.unknown_releases} />}
        </div>
      )}
    </Await>
  );
}

function poll(fleet: Schema<"Fleet"> | undefined): number {
  const isActive = fleet?.services.some(
    ({ in_flight, status, instances }) =>
      in_flight > 0 || instances.requested || instances.provisioning || status === "rolling",
  );
  return isActive ? POLL_ACTIVE_MS : POLL_LIST_MS;
}

function Rollouts({ fleet }: { fleet: Schema<"Fleet"> }): ReactNode {
  const unit = useUnit();
  const catalog = useCatalog().data;
  const instances = useReadyInstances().data?.items ?? [];
  const rows = fleet.services.map((row) => ({
    ...row,
    service: findService(catalog, row.service_type)?.definition,
  }));
  const instancesPath = (service: string, status?: string) =>
    unit.path("services", { tab: "instances", units: "all", service, status });
  if (rows.length === 0) return <EmptyCatalog title="No services to roll out" />;
  return (
    <div className="stack">
      <p className="muted">
        Instances of all business units. A catalog change upgrades them a few at a time.
      </p>
      {rows.map((row) => row.service && <RolloutNotice key={row.service_type} fleet={row} />)}
      {fleet.unseen_clusters.map(({ cluster, error, scanned_at }) => (
        <Notice key={cluster} tone="warning" title={`The releases of cluster ${cluster} cannot be scanned`}>
          <p className="prose">{error}</p>
          <p className="muted small">
            Last successful scan: {scanned_at ? <Time at={scanned_at} /> : "never"}
          </p>
        </Notice>
      ))}
      <div className={styles.fleet}>
        <Table
          label="Rollouts"
          rows={rows}
          rowKey={(row) => row.service_type}
          columns={[
            {
              header: "Service",
              cell: (row) => (
                <div>
                  <Link href={instancesPath(row.service_type)}>{row.service_type}</Link>
                  <div>
                    <RolloutStatus fleet={row} />
                  </div>
                  {row.held > 0 && <Status tone="warning">{number(row.held)} held</Status>}
                  {row.unknown > 0 && <Status tone="warning">{number(row.unknown)} not compared</Status>}
                  {row.down > 0 && <Status tone="danger">{number(row.down)} down</Status>}
                </div>
              ),
            },
            {
              header: "Catalog version",
              secondary: true,
              cell: (row) => <code>{versionOf(row.service)}</code>,
            },
            {
              header: "Instances by version",
              cell: (row) => <VersionBar fleet={row} target={versionOf(row.service)} sample={instances} />,
            },
            {
              header: "In flight",
              secondary: true,
              cell: ({ in_flight, service }) => (
                <span className="nowrap">
                  {in_flight} {service && <span className="muted">of {service.max_in_flight ?? 1}</span>}
                </span>
              ),
            },
            { header: "Outdated", secondary: true, cell: (row) => number(row.behind) },
            {
              header: "Failed",
              secondary: true,
              cell: ({ service_type, instances: { failed } }) =>
                failed ? (
                  <Link href={instancesPath(service_type, "failed")} aria-label={`${failed} failed`}>
                    {number(failed)}
                  </Link>
                ) : (
                  0
                ),
            },
            {
              header: "Maintenance window",
              secondary: true,
              cell: (row) => row.service && windowText(row.service),
            },
            { header: "", cell: (row) => row.service && <RolloutButton fleet={row} service={row.service} /> },
          ]}
        />
      </div>
    </div>
  );
}

function UnknownReleases({ releases }: { releases: Schema<"UnknownRelease">[] }): ReactNode {
  const limit = releases.length >= RELEASES_MAX ? ` The latest ${RELEASES_MAX} are shown.` : "";
  return (
    <Section
      title="Unknown releases"
      description={`These Helm releases belong to no instance. Plumbline does not remove them.${limit}`}
    >
      <Table
        label="Unknown releases"
        rows={releases}
        rowKey={(_, index) => index}
        columns={[
          { header: "Release", cell: (row) => <code>{row.release_name}</code> },
          { header: "Namespace", cell: (row) => <code>{row.namespace}</code> },
          { header: "Cluster", cell: (row) => row.cluster },
          { header: "First seen", secondary: true, cell: (row) => <Time at={row.first_seen_at} /> },
        ]}
      />
    </Section>
  );
}
