import { expect, test } from "vitest";
import { FormValues } from "./formValues";

function values(text: string) {
  const data = new FormData();
  data.set("field", text);
  return new FormValues(data, 1);
}

test("pairs accept Windows line endings, blank lines and equals signs in values", () => {
  expect(values("a = 1\r\n\r\nb=x=y\r\n").pairs("field")).toEqual({ a: "1", b: "x=y" });
});

test.each(["a", "=1", "a=1\na=2"])("the pairs %j are refused at their field", (text) => {
  expect(() => values(text).pairs("field")).toThrow(expect.objectContaining({ field: "field" }));
});

test.each(["1,5", "1,000", "0x10", "1e3", "12 GB"])("%j is not read as a number", (text) => {
  expect(() => values(text).number("field")).toThrow(expect.objectContaining({ field: "field" }));
});
