import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { LinkButton } from "@/components/Button";
import { DialogButton } from "@/components/Dialog";
import { SearchFilter } from "@/components/Filters";
import { Link } from "@/components/Link";
import { Facts } from "@/components/Page";
import { Status, Tag } from "@/components/Status";
import { count } from "@/text/format";
import { sizesOf, useCatalog, versionOf, windowText } from "./catalog";
import { OrderDialog } from "./OrderDialog";
import styles from "./services.module.css";

export function CatalogTab(): ReactNode {
  const query = useCatalog();
  const wanted = (useSearch()[0].q ?? "").trim().toLowerCase();
  return (
    <Await query={query}>
      {({ services, version }) => {
        if (services.length === 0) return <EmptyCatalog title="The catalog has no services" />;
        const shown = services.filter(({ name, definition }) =>
          `${name} ${definition.description}`.toLowerCase().includes(wanted),
        );
        return (
          <>
            <div className="row spread">
              <SearchFilter label="Search services" />
              <span className="muted">Catalog version {version}</span>
            </div>
            {shown.length === 0 && <Empty title="No service matches the search" />}
            <div className={styles.offers}>
              {shown.map((service) => (
                <Offer key={service.name} service={service} />
              ))}
            </div>
          </>
        );
      }}
    </Await>
  );
}

export function EmptyCatalog({ title }: { title: string }): ReactNode {
  const unit = useUnit();
  if (!unit.can("administer_platform")) {
    return <Empty title={title}>A superadmin publishes the services that business units can order.</Empty>;
  }
  return (
    <Empty
      title={title}
      action={
        <LinkButton variant="primary" href={unit.path("services/catalog")}>
          Publish a service
        </LinkButton>
      }
    >
      The catalog is one YAML file that lists the Helm charts and Terraform modules that business units can
      order.
    </Empty>
  );
}

function Offer({ service: { name, definition, rollout } }: { service: Schema<"ServiceView"> }): ReactNode {
  const unit = useUnit();
  const { ttl, quota } = definition;
  const lifetime = ttl?.default ? `${ttl.default} by default` : "Until deleted";
  return (
    <section className={styles.offer} aria-label={name}>
      <div className="stack tight">
        <div className="row">
          <h2>{name}</h2>
          <Tag>
            {definition.helm ? "Helm" : "Terraform"} · {versionOf(definition)}
          </Tag>
          {rollout.state === "halted" && <Status tone="danger">Upgrades halted</Status>}
          {rollout.state === "paused" && <Status tone="warning">Upgrades paused</Status>}
        </div>
        <p>{definition.description}</p>
      </div>
      <Facts
        items={[
          [
            "Sizes",
            sizesOf(definition)
              .map(([size]) => size)
              .join(", "),
          ],
          ["Time to live", ttl?.maximum ? `${lifetime}, at most ${ttl.maximum}` : lifetime],
          [
            "Quota",
            typeof quota === "number" ? `${count(quota, "instance")} per business unit` : "Unlimited",
          ],
          ["Upgrades", windowText(definition)],
          [
            "Volumes",
            definition.helm &&
              (definition.volumes === "delete" ? "Deleted with the instance" : "Retained after deletion"),
          ],
        ]}
      />
      <div className="row spread">
        {unit.can("order_instances") && (
          <DialogButton label="Order" aria-label={`Order ${name}`} icon="plus">
            {(close) => <OrderDialog service={{ name, definition, rollout }} onClose={close} />}
          </DialogButton>
        )}
        <Link href={unit.path("services", { tab: "instances", service: name })}>View instances</Link>
      </div>
    </section>
  );
}
