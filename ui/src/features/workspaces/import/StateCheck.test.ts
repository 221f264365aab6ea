import { createElement } from "react";
import { renderToStaticMarkup } from "react-dom/server";
import { expect, test } from "vitest";
import { StateFinding } from "./StateCheck";

test("a confirmed state shows its reason", () => {
  const finding = { status: "confirmed", reason: "matched by name" } as const;
  expect(renderToStaticMarkup(createElement(StateFinding, { finding }))).toContain(finding.reason);
});
