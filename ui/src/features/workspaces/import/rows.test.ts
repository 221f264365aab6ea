import { expect, test } from "vitest";
import { checkedAccounts, detectedRows, edited, type Edits, type Row, withChanges } from "./rows";

const scan = (...candidates: Partial<Row>[]) =>
  detectedRows({
    repo_url: "https://git.example.com/infrastructure.git",
    candidates: candidates.map(
      (one) => ({ kind: "terraform", path: "app", aws_account_id: "global", ...one }) as Row,
    ),
  });
const edit = (rows: Row[], changes: Partial<Row>, edits: Edits = {}) =>
  withChanges(edits, rows, new Map(rows.map(({ key }) => [key, changes])));

const ACCOUNT = { aws_account_id: "111111111111" };
const root = scan({ environment_guessed: true });
const split = scan(
  ...["default", "prod"].map((name): Partial<Row> => ({
    name,
    terraform_workspace: name,
    environment: name,
    environment_guessed: name === "default",
    state_check: { status: "confirmed" },
  })),
);
const shown = (edits: Edits, accounts?: Edits) => split.map((row) => edited(row, edits, accounts));
const status = (edits: Edits, accounts?: Edits) => shown(edits, accounts)[0]?.state_check?.status;

test("split rows inherit the edits, and can then be edited separately", () => {
  const changes = { ...ACCOUNT, isSelected: false, tool: "tofu", state_mode: "external" } as const;
  const edits = edit(root, changes);
  expect(shown(edits)).toMatchObject([changes, changes]);
  expect(shown(edit(split.slice(1), { isSelected: true }, edits))).toMatchObject([
    changes,
    { ...changes, isSelected: true },
  ]);
});

test("split rows keep their names, Terraform workspaces and known environments", () => {
  const edits = edit(root, {
    name: "qa",
    terraform_workspace: "qa",
    environment: "qa",
    environment_guessed: false,
  });
  expect(shown(edits)).toEqual([{ ...split[0], environment: "qa" }, split[1]]);
});

test.each<Partial<Row>>([
  ACCOUNT,
  { gcp_project_id: "other" },
  { azure_subscription_id: "other" },
  { var_files: ["other.tfvars"] },
  { terraform_workspace: "other" },
])("a row is unchecked after the edit %j", (changes) => {
  expect(status(edit(split, changes), checkedAccounts(root, {}))).toBe("unchecked");
});

test("other edits keep the confirmation", () => {
  expect(status(edit(split, { name: "other", var_files: [], gcp_project_id: undefined }))).toBe("confirmed");
});

test("a row is confirmed only with the account that the check used", () => {
  const edits = edit(root, ACCOUNT);
  const sent = root.map((row) => edited(row, edits));
  expect(status(edits, checkedAccounts(sent, {}))).toBe("confirmed");
  expect(status({}, checkedAccounts(sent, {}))).toBe("unchecked");
  expect(status(edits, checkedAccounts(sent, { aws_account_id: "222222222222" }))).toBe("unchecked");
});
