import type { ReactNode } from "react";
import { POLL_ACTIVE_MS, POLL_LIST_MS, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useParam } from "@/app/location";
import { useUnit } from "@/app/user";
import { Await } from "@/components/Await";
import { CopyButton } from "@/components/Code";
import { Link } from "@/components/Link";
import { Message } from "@/components/Message";
import { Facts, Page, Section } from "@/components/Page";
import { Notice } from "@/components/Status";
import { Time } from "@/components/Time";
import { Value } from "@/components/Value";
import { instanceRemedyOf } from "@/features/remedies/rules";
import { UserName } from "@/features/users/UserName";
import { words } from "@/text/format";
import { findService, useCatalog, versionOf, windowText } from "./catalog";
import { Connection } from "./Connection";
import { Deliveries } from "./Deliveries";
import { Events, WithRunLinks } from "./Events";
import { leavesOf } from "./inputs";
import { InstanceActions } from "./InstanceActions";
import { RetainedVolumes } from "./RetainedVolumes";
import styles from "./services.module.css";
import { InstanceStatus, InstanceVersion, isChanging } from "./statuses";

type Instance = Schema<"InstanceDetail">;
type Props = { instance: Instance; service?: Schema<"ServiceView"> };

export default function InstancePage(): ReactNode {
  const unit = useUnit();
  const query = useRead("/api/v1/instances/{id}", { path: { id: useParam("id") } }, { poll });
  const catalog = useCatalog().data;
  const instance = query.data;
  const service = instance && findService(catalog, instance.service_type);
  return (
    <Page
      title={instance?.name ?? "Instance"}
      crumbs={[
        ["Services", unit.path("services")],
        ["Instances", unit.path("services", { tab: "instances" })],
      ]}
      status={instance && <InstanceStatus instance={instance} />}
      description={service?.definition.description}
      actions={instance && <InstanceActions instance={instance} view={service} />}
    >
      <Await query={query}>
        {(instance) => (
          <>
            {instance.attention.map(({ code, summary, ...problem }) => (
              <Notice key={code + summary} tone="warning" title={words(code)}>
                <p className="prose">
                  <WithRunLinks text={summary} instance={instance} />
                </p>
                <p className="prose">
                  <Message text={instanceRemedyOf(problem, instance.actions)[1]} />
                </p>
              </Notice>
            ))}
            <Problem instance={instance} />
            <UpgradeNotice {...{ instance, service }} />
            <div className={styles.columns}>
              <Details {...{ instance, service }} />
              <div className="stack loose">
                <Connection key={`${instance.status} ${instance.is_refreshing}`} instance={instance} />
                <Deliveries deliveries={instance.deliveries} />
                {Object.keys(instance.inputs).length > 0 && (
                  <Section title="Inputs">
                    <Facts
                      items={leavesOf(instance.inputs).map(([path, value]) => [
                        path,
                        <Value value={value} />,
                      ])}
                    />
                  </Section>
                )}
              </div>
            </div>
            <RetainedVolumes volumes={instance.retained_volumes} />
            <Events instance={instance} />
          </>
        )}
      </Await>
    </Page>
  );
}

function poll(instance: Instance | undefined): number | false {
  if (!instance || instance.status === "deleted") return false;
  return isChanging(instance) || instance.is_upgrading || instance.is_refreshing
    ? POLL_ACTIVE_MS
    : POLL_LIST_MS;
}

function Problem({ instance }: Props): ReactNode {
  const { error, attention } = instance;
  if (!error || attention.some(({ summary }) => summary.includes(error))) return null;
  return (
    <Notice tone={isChanging(instance) ? "warning" : "danger"} title="The last attempt failed">
      <p className="prose">
        <WithRunLinks text={error} instance={instance} />
      </p>
    </Notice>
  );
}

function UpgradeNotice({ instance, service }: Props): ReactNode {
  if (instance.status !== "ready" || !service) return null;
  if (!instance.is_behind || service.rollout.state === "rolling") return null;
  return (
    <Notice tone="warning">
      Upgrades of {service.name} are {service.rollout.state}. This instance is upgraded after a superadmin
      resumes the rollout.
    </Notice>
  );
}

function Details({ instance, service }: Props): ReactNode {
  const unit = useUnit();
  const { id, service_type, requested_by, expires_at } = instance;
  const isLive = instance.status !== "deleted";
  return (
    <Section title="Details">
      <Facts
        items={[
          [
            "Service",
            service ? (
              <Link href={unit.path("services", { q: service_type })}>{service_type}</Link>
            ) : (
              service_type
            ),
          ],
          ["Size", instance.size],
          ["Waiting", instance.waiting_for],
          [
            "Health",
            instance.status === "ready" && instance.availability !== "unknown" && (
              <>
                {words(instance.availability)}, checked <Time at={instance.health_checked_at} />
              </>
            ),
          ],
          ["Version", instance.chart_version && <InstanceVersion instance={instance} />],
          ["Catalog version", instance.is_behind && service && <code>{versionOf(service.definition)}</code>],
          ["Upgrades", isLive && service && windowText(service.definition)],
          ["Release name", instance.release_name !== instance.name && <code>{instance.release_name}</code>],
          ["Namespace", instance.namespace && <code>{instance.namespace}</code>],
          ["Deletion protection", isLive && (instance.deletion_protection ? "On" : "Off")],
          ["Volume policy", isLive && instance.volumes && words(instance.volumes)],
          ["Ordered", <Time at={instance.created_at} />],
          ["Owner", requested_by && <UserName id={requested_by} />],
          [
            "Expires",
            isLive &&
              (expires_at ? (
                <span className="row">
                  <Time at={expires_at} exact />
                  <span className="muted">
                    <Time at={expires_at} />
                  </span>
                </span>
              ) : (
                "Never"
              )),
          ],
          [
            "ID",
            <span className={styles.copyable}>
              <code>{id}</code>
              <CopyButton text={id} label="Copy ID" />
            </span>,
          ],
        ]}
      />
    </Section>
  );
}
