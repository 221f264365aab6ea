import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import type { Tone } from "@/components/Status";
import { number } from "@/text/format";
import styles from "./services.module.css";

interface Props {
  fleet: Schema<"FleetService">;
  /** The version in the catalog. */
  target?: string;
  /** Some of the ready instances. The fleet's counts are exact, but name no versions. */
  sample: Schema<"Instance">[];
}

type Segment = [size: number, label: string, tone: Tone];

export function VersionBar(props: Props): ReactNode {
  const segments = segmentsOf(props).filter(([size]) => size > 0);
  if (segments.length === 0) return <span className="muted">No instances</span>;
  return (
    <div className={styles.versions}>
      <div className={styles.bar} aria-hidden>
        {segments.map(([size, label, tone]) => (
          <span key={label} data-tone={tone} style={{ flexGrow: size }} />
        ))}
      </div>
      <ul>
        {segments.map(([size, label, tone]) => (
          <li key={label} data-tone={tone}>
            {number(size)} {label}
          </li>
        ))}
      </ul>
    </div>
  );
}

function segmentsOf({ fleet: { service_type, behind, instances }, target, sample }: Props): Segment[] {
  const { ready = 0, requested = 0, provisioning = 0, deleting = 0, failed = 0 } = instances;
  const outdated = sample.filter((instance) => instance.service_type === service_type && instance.is_behind);
  // The sample is loaded separately, and can be older than the counts.
  const known = outdated.length <= behind ? outdated.map(({ chart_version }) => chart_version) : [];
  const versions = Array.from(new Set(known), (version): Segment => [
    known.filter((other) => other === version).length,
    `outdated on ${version}`,
    "warning",
  ]);
  return [
    [ready - behind, target ? `on ${target}` : "ready", "good"],
    ...versions,
    [behind - known.length, known.length > 0 ? "more outdated" : "outdated", "warning"],
    [requested + provisioning, "provisioning", "info"],
    [failed, "failed", "danger"],
    [deleting, "deleting", "neutral"],
  ];
}
