import type { Schema } from "@/api/types";

export const RIGHTS: Record<Schema<"Right">, { label: string; hint: string }> = {
  plan: {
    label: "Plan",
    hint: "Start plan-only runs, read logs and comment. A plan runs code, which can read the workspace's secrets, state and plan credentials.",
  },
  apply: {
    label: "Start applies",
    hint: "Everything in Plan. Also start applies and destroys, but not approve them.",
  },
  approve: { label: "Approve", hint: "Approve and reject runs, read logs and comment." },
  edit_variables: {
    label: "Edit variables",
    hint: "Set and delete a workspace's own variables. A variable can redirect a provider or run code, which exposes the apply credentials.",
  },
  read_state: { label: "Read state", hint: "Download state and outputs, which can contain secrets." },
};

export const OPERATIONS: Record<Schema<"Operation">, string> = {
  read_logs: "Read logs",
  comment: "Comment",
  plan: "Plan",
  apply: "Start applies",
  approve: "Approve",
  edit_variables: "Edit variables",
  read_state: "Read state",
};
