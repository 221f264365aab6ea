import { expect, test } from "vitest";
import { hcl } from "./hcl";

test("a value is written as Terraform would read it", () => {
  expect(hcl({ zones: ["a", "b"], "a b": { on: true }, none: null, empty: {} })).toBe(
    [
      "{",
      '  zones = ["a", "b"]',
      '  "a b" = {',
      "    on = true",
      "  }",
      "  none  = null",
      "  empty = {}",
      "}",
    ].join("\n"),
  );
  expect(hcl('${a} %{b} "c"')).toBe('"$${a} %%{b} \\"c\\""');
});
