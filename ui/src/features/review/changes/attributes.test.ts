import { expect, test } from "vitest";
import type { Schema } from "@/api/types";
import { arrange, onlyMayWiden, realName } from "./attributes";

type Attribute = Schema<"AttributeChange">;

const change = (action: Schema<"PlanAction">, ...attributes: Attribute[]) =>
  ({ address: "a.b", kind: "resource", action, risk: ["iam_widening"], attributes }) as Schema<"PlanChange">;
const unknown = (path: string): Attribute => ({ path, known_after_apply: true });
const paths = (attributes: Attribute[]) => attributes.map(({ path }) => path);

test("only an unknown policy makes widening uncertain", () => {
  const policy = unknown("policy");
  expect(onlyMayWiden(change("update", policy, { path: "tags.Team", after: "a" }))).toBe(true);
  expect(onlyMayWiden(change("update", policy, { path: "assume_role_policy", after: "{}" }))).toBe(false);
  expect(onlyMayWiden({ ...change("update", policy), attributes_left_out: 1 })).toBe(false);
  expect(onlyMayWiden(change("create", unknown("policy_arn")))).toBe(false);
  expect(onlyMayWiden(change("update"))).toBe(false);
});

test("a destroyed resource is identified first", () => {
  const bucket = change("delete", ...["acl", "arn", "id", "bucket"].map((path) => ({ path, before: path })));
  expect(paths(arrange(bucket).shown)).toEqual(["bucket", "id", "arn", "acl"]);
  expect(realName(bucket)).toBe("bucket");
  expect(realName(change("delete", { path: "name", before: "x", sensitive: true }))).toBeUndefined();
});

test("noise is folded, but never a cause of replacement or access", () => {
  const rows = [
    ...["arn", "id", "policy", "cidr_blocks"].map(unknown),
    { ...unknown("subnet_id"), forces_replacement: true },
    ...["tags.A", "tags_all.A", "tags_all.B"].map((path) => ({ path, after: "x" })),
  ];
  const { shown, folded } = arrange(change("replace", ...rows));
  expect(paths(shown)).toEqual(["policy", "cidr_blocks", "subnet_id", "tags.A", "tags_all.B"]);
  expect(paths(folded)).toEqual(["arn", "id"]);
  expect(arrange(change("update", ...rows)).folded).toEqual([]);
});
