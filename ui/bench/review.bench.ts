import { byId, data, expect, stacks, test, waitFor } from "../e2e/harness";
import { bytes, number } from "../src/text/format";
import { compare, milliseconds, report, timeUntil, withinRatio, withPage } from "./measure";

const CHANGES = 5_000;
const LOG_BYTES = 50_000_000;
const LINE_BYTES = 100;
const PANEL = "[role=tabpanel]";

test("large plan", async ({ browser, unit }) => {
  async function plan(count: number) {
    const workspace = await unit.workspace({ name: `plan-${count}`, files: stacks.basic({ count }) });
    const run = await unit.run(workspace, "awaiting_approval");
    expect(run.plan_summary?.add).toBe(count);
    return { id: run.id, count };
  }
  const [large, small] = [await plan(CHANGES), await plan(5)];
  const { measured, baseline } = await compare(large, small, ({ id, count }) =>
    withPage(browser, unit.reviewer, async (page) => {
      const [first, last] = ["server[0]", `server[${count - 1}]`];
      await page.goto(unit.path(`runs/${id}`), { waitUntil: "commit" });
      await timeUntil(page, PANEL, first);
      await page.locator(`${PANEL} input[type=search]`).fill(last);
      return timeUntil(page, PANEL, last, first);
    }),
  );
  await report({
    name: `plan of ${number(CHANGES)} changes: navigation → first changes → search result`,
    baseline: `${milliseconds(baseline)} with ${small.count} changes`,
    ...withinRatio(measured, baseline),
  });
});

test("large log", async ({ browser, unit }) => {
  async function print(size: number) {
    const script = `seq -f '%0${LINE_BYTES - 1}.0f' ${size / LINE_BYTES}; echo 'last line'; exit 1`;
    const files = {
      ...stacks.basic(),
      "plumbline.yaml": "hooks: { pre_plan: [sh print.sh] }\n",
      "print.sh": script,
    };
    const { id } = await unit.run(await unit.workspace({ name: `log-${size}`, files }), "failed");
    await waitFor("the log to be moved to the object store", async () => {
      const { items } = await data(unit.operator.api.GET("/api/v1/runs/{id}/artifacts", byId(id)));
      return items.every(({ sha256 }) => sha256) && items.some(({ size_bytes }) => size_bytes >= size);
    });
    return { id, size };
  }
  const [large, small] = [await print(LOG_BYTES), await print(5_000)];
  const { measured, baseline } = await compare(large, small, ({ id }) =>
    withPage(browser, unit.operator, async (page) => {
      await page.goto(unit.path(`runs/${id}`), { waitUntil: "commit" });
      const time = await timeUntil(page, "[role=log]", "last line");
      await expect(page.getByRole("log").getByText("last line")).toBeInViewport();
      return time;
    }),
  );
  await report({
    name: `step log of ${bytes(LOG_BYTES)}: navigation → last line`,
    baseline: `${milliseconds(baseline)} with ${bytes(small.size)}`,
    ...withinRatio(measured, baseline),
  });
});
