import { createElement } from "react";
import { renderToStaticMarkup } from "react-dom/server";
import { expect, test } from "vitest";
import { Readme } from "./Readme";
import { readmeBlocks } from "./readmeBlocks";
import { usageSnippet } from "./snippet";

const html = (markdown: string) => renderToStaticMarkup(createElement(Readme, { markdown }));

test("a README gets no markup, images or links other than http(s)", () => {
  const shown = html(
    "# Title\r\n\r\n<script>x</script> ![i](https://example.com/i.png) [a](javascript:x) [b](/u/x) [c](https://example.com/)",
  );
  expect(shown).toContain("<h2>Title</h2>");
  expect(shown).toContain("&lt;script&gt;");
  expect(shown.match(/(?:href|src)="[^"]*"/g)).toEqual(['href="https://example.com/"']);
});

test("the tables of terraform-docs and lists with asterisks are readable", () => {
  const shown = html('* one\n\n| Name |\n|---|\n| <a name="input_a_b"></a> [a\\_b](#input\\_a\\_b) |');
  expect(shown).toContain("<li><p>one</p></li>");
  expect(shown).toContain("a_b");
  expect(shown).not.toContain("input_a_b");
});

test("comments are dropped, and underlined headings and rows without a last pipe are kept", () => {
  const shown = html("Title\n===\n\n<!--\nhidden\n--> after\n\n| a | b\n|---|---\n| c | last");
  expect(shown).toContain("<h2>Title</h2><p>after</p>");
  expect(shown).toContain("<td>last</td>");
  expect(readmeBlocks("```\n---\n```")).toEqual([{ kind: "code", text: "---" }]);
});

test("a README that is nested too deeply is not parsed", () => {
  for (const start of ["", "> ", "<!-- -->", "1234567890. ", "- a\n\t\t"]) {
    expect(readmeBlocks(start + "- ".repeat(50_000))).toBeUndefined();
  }
});

test("the snippet lists required inputs and pins a pre-release exactly", () => {
  const address = { namespace: "acme", name: "vpc", provider: "aws" };
  const inputs = ["cidr", "a\nb"].map((name) => ({ name, required: true }));
  expect(usageSnippet("example.com", address, "1.2.3", inputs)).toBe(
    'module "vpc" {\n  source  = "example.com/acme/vpc/aws"\n  version = "~> 1.2.3"\n\n  # Required inputs\n  # cidr =\n}',
  );
  expect(usageSnippet("example.com", address, "2.0.0-rc.1", [])).toContain('version = "2.0.0-rc.1"');
});
