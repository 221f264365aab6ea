import { invalidField } from "@/api/errors";
import type { Schema } from "@/api/types";
import type { FormValues } from "@/components/formValues";
import { words } from "@/text/format";

export const DAYS: Schema<"Weekday">[] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];

/** The time window of an approval rule or auto-apply rule. */
export interface Timed {
  window?: Schema<"ApprovalWindow"> | null;
  other_hours?: Schema<"OtherHours">[];
}

/** Reads `WindowFields`. */
export function readWindow(values: FormValues): Timed {
  if (!values.flag("has_window")) return { window: null };
  function period(name: string): Schema<"OtherHours"> {
    const days = values.all<Schema<"Weekday">>(`${name}.days`);
    if (days.length === 0) throw invalidField(`${name}.days`, "Choose at least one day.");
    return { days, from: values.text(`${name}.from`), to: values.text(`${name}.to`) };
  }
  const window = { ...period("window"), zone: values.text("window.zone") };
  return { window, other_hours: values.all("periods").map(period) };
}

/** Such as "on Mon, Tue from 09:00 to 17:00 and on Fri from 09:00 to 12:00 (UTC)". */
export function describeWindow({ window, other_hours = [] }: Timed): string {
  if (!window) return "at any time";
  const periods = [window, ...other_hours].map(({ days, from, to }) => {
    const names = DAYS.filter((day) => days.includes(day)).map(words);
    const when = names.length === DAYS.length ? "every day" : `on ${names.join(", ")}`;
    return `${when} from ${from} to ${to}${to < from ? " the next day" : ""}`;
  });
  return `${periods.join(" and ")} (${window.zone})`;
}
