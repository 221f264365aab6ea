import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { BarChart, type Part } from "@/components/Bars";
import { Section } from "@/components/Page";
import { Status } from "@/components/Status";
import { count } from "@/text/format";
import styles from "./Drift.module.css";

export function DriftCharts({ summary }: { summary: Schema<"DriftSummary"> }): ReactNode {
  const unit = useUnit();
  const { totals, workspaces_drifted: drifted, workspaces_unknown: unknown } = summary;
  const part = (label: string, value: number, status: string, meaning: string): Part => ({
    label,
    value,
    meaning,
    href: unit.path("drift", { status }),
  });
  const clean = summary.workspaces_total - drifted - unknown;
  return (
    <div className={styles.charts}>
      <Section
        title="Workspaces by result"
        actions={
          summary.workspaces_checking > 0 && (
            <Status tone="info" icon="running">
              Checking {count(summary.workspaces_checking, "workspace")}
            </Status>
          )
        }
      >
        <BarChart
          parts={[
            { ...part("Drifted", drifted, "drifted", "In the last check"), tone: "warning" },
            { ...part("No drift", clean, "clean", "In the last check"), tone: "good" },
            {
              ...part("Not checked", unknown, "unknown", "No successful check"),
              tone: "neutral",
              isHollow: true,
            },
            part("Stale", summary.workspaces_stale, "stale", "Of all these, results that may be outdated"),
          ]}
        />
      </Section>
      <Section title="Resources by kind of drift">
        <BarChart
          parts={[
            {
              ...part("Modified", totals.modified, "modified", "Changed outside Plumbline"),
              tone: "warning",
            },
            { ...part("Deleted", totals.deleted, "deleted", "Deleted outside Plumbline"), tone: "danger" },
            {
              ...part("Mismatch", totals.mismatch, "mismatch", "Other planned changes"),
              tone: "info",
            },
            {
              label: "Untracked",
              value: totals.untracked,
              meaning: "Unmanaged assets in the same accounts",
              href: unit.path("inventory", { tab: "assets", iac_status: "unmanaged" }),
            },
          ]}
        />
      </Section>
    </div>
  );
}
