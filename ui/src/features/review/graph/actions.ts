import type { Schema } from "@/api/types";
import type { Tone } from "@/components/Status";

export const ACTIONS: Record<Schema<"PlanAction">, { symbol: string; label: string; tone: Tone }> = {
  create: { symbol: "+", label: "Create", tone: "good" },
  update: { symbol: "~", label: "Update", tone: "warning" },
  replace: { symbol: "±", label: "Replace", tone: "danger" },
  delete: { symbol: "−", label: "Destroy", tone: "danger" },
  forget: { symbol: "·", label: "Forget", tone: "warning" },
  create_and_forget: { symbol: "+", label: "Create, forget", tone: "warning" },
  read: { symbol: "≤", label: "Read", tone: "neutral" },
  unknown: { symbol: "?", label: "Unknown", tone: "danger" },
  no_op: { symbol: "", label: "No change", tone: "neutral" },
};
