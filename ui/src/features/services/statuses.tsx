import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import type { IconName } from "@/components/Icon";
import { Status, type Tone } from "@/components/Status";
import { None } from "@/components/Time";

export type Look = [label: string, tone: Tone, icon?: IconName];

export const INSTANCE_STATUSES: Record<Schema<"InstanceStatus">, Look> = {
  requested: ["Requested", "neutral", "clock"],
  provisioning: ["Provisioning", "info", "running"],
  ready: ["Ready", "good"],
  failed: ["Failed", "danger"],
  deleting: ["Deleting", "info", "running"],
  deleted: ["Deleted", "neutral", "dash"],
};

export function LookStatus({ look: [label, tone, icon] }: { look: Look }): ReactNode {
  return <Status {...{ tone, icon }}>{label}</Status>;
}

/** An instance that is down or degraded keeps the status `ready`. */
const OUTAGES: Record<string, Look> = { down: ["Down", "danger"], degraded: ["Degraded", "warning"] };

export function InstanceStatus({ instance }: { instance: Schema<"Instance"> }): ReactNode {
  return <LookStatus look={OUTAGES[instance.availability] ?? INSTANCE_STATUSES[instance.status]} />;
}

export function isChanging({ status }: Schema<"Instance">): boolean {
  return status === "requested" || status === "provisioning" || status === "deleting";
}

export function InstanceVersion({ instance }: { instance: Schema<"Instance"> }): ReactNode {
  const { chart_version, is_behind } = instance;
  if (!chart_version) return <None />;
  return (
    <span className="row">
      <code>{chart_version}</code>
      {is_behind && <LookStatus look={["Outdated", "warning", "clock"]} />}
    </span>
  );
}
