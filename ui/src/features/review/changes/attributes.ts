// What a change's attributes say about it, and which of them a reviewer needs first.

import type { Schema } from "@/api/types";

type Change = Schema<"PlanChange">;
type Attribute = Schema<"AttributeChange">;

const NAMES = ["name", "bucket", "identifier", "id"];
const IDENTIFYING = [...NAMES, "arn", "metadata.name", "force_destroy"];
const UUID = /^[\da-f]{8}-[\da-f-]{27}$/;
const ACCESS = /polic|role|cidr|security_group|permission|ingress|egress/i;

/** The server gives a policy that is unknown until apply the same risk class as one that is known to widen. */
export function onlyMayWiden({ risk, attributes = [], attributes_left_out }: Change): boolean {
  const couldWiden = ({ path, before, after, lines, sensitive }: Attribute) =>
    sensitive || /policy|permission|public|statement/i.test(JSON.stringify([path, before, after, lines]));
  return (
    risk.includes("iam_widening") &&
    !attributes_left_out &&
    attributes.some(({ path, known_after_apply }) => known_after_apply && /policy(_document)?$/.test(path)) &&
    !attributes.some((attribute) => !attribute.known_after_apply && couldWiden(attribute))
  );
}

/** What the provider calls the resource. */
export function realName({ attributes = [] }: Change): string | undefined {
  return NAMES.map((name) => attributes.find(({ path, sensitive }) => path === name && !sensitive))
    .map((attribute) => attribute?.before ?? attribute?.after)
    .find((value): value is string => typeof value === "string" && value !== "" && !UUID.test(value));
}

/** Drops the `tags_all` rows that repeat `tags`, and sets aside those that only say "known after apply". */
export function arrange({ action, attributes = [] }: Change): { shown: Attribute[]; folded: Attribute[] } {
  const texts = new Set(attributes.map((attribute) => JSON.stringify(attribute)));
  const rows = attributes.filter((attribute) => {
    const path = attribute.path.replace(/^tags_all\b/, "tags");
    return path === attribute.path || !texts.has(JSON.stringify({ ...attribute, path }));
  });
  const rank = ({ path }: Attribute) => IDENTIFYING.indexOf(path) + 1 || Infinity;
  if (action === "delete") rows.sort((a, b) => rank(a) - rank(b) || 0);
  const unknown = rows.filter(
    ({ path, known_after_apply, forces_replacement }) =>
      known_after_apply && !forces_replacement && !ACCESS.test(path),
  );
  const folded = (action === "create" || action === "replace") && unknown.length > 1 ? unknown : [];
  return { shown: rows.filter((row) => !folded.includes(row)), folded };
}
