import { expect, test } from "vitest";
import { FormValues } from "@/components/formValues";
import { describeWindow, readWindow } from "./windows";

function form(query: string): FormValues {
  const data = new FormData();
  for (const [name, value] of new URLSearchParams(query)) data.append(name, value);
  return new FormValues(data, "*");
}

const MONDAY = "has_window=on&window.days=mon&window.from=22:00&window.to=04:00&window.zone=UTC";

test("a window with other hours is read, described and removed", () => {
  const timed = readWindow(form(`${MONDAY}&periods=p3&p3.days=fri&p3.from=09:00&p3.to=12:00`));

  expect(describeWindow(timed)).toBe(
    "on Mon from 22:00 to 04:00 the next day and on Fri from 09:00 to 12:00 (UTC)",
  );
  expect(readWindow(form(MONDAY)).other_hours).toEqual([]);
  expect(readWindow(form(""))).toEqual({ window: null });
});
