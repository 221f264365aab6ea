import { expect, test } from "vitest";
import { isCurrent, navigationOf } from "./navigation";

test("the navigation has at most ten entries, also for a superadmin", () => {
  for (const isSuperadmin of [false, true])
    expect(navigationOf(isSuperadmin).flat().length).toBeLessThanOrEqual(10);
});

test("a page without an entry belongs to another page's entry", () => {
  const current = (path: string) =>
    navigationOf(true)
      .flat()
      .filter((entry) => isCurrent(entry, path))
      .map(({ label }) => label);
  expect(current("/u/default")).toEqual(["Home"]);
  expect(current("/u/default/inventory")).toEqual(["Drift"]);
  expect(current("/u/default/policies/new")).toEqual(["Rules"]);
  expect(current("/admin")).toEqual(["Administration"]);
  expect(current("/manual")).toEqual([]);
});
