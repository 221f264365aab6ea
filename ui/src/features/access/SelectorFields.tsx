import { type ReactNode, useState } from "react";
import { useLoad } from "@/api/queries";
import type { Schema } from "@/api/types";
import { Checkbox, TextArea, TextField } from "@/components/Fields";
import { FormValues } from "@/components/formValues";
import { Message } from "@/components/Message";
import { Notice } from "@/components/Status";
import { useSettled } from "@/components/useSettled";
import { describeSelector, readSelector } from "./selectors";
import { countMatches } from "./SelectorSummary";

type Selector = Schema<"Selector">;

interface Props {
  selector?: Selector;
  /** Matches as an approval rule does, which also covers guessed environments and unconfirmed names. */
  restricts?: boolean;
}

/** The fields of a selector inside a `Form`, with the workspaces that it matches. Read them with `readSelector`. */
export function SelectorFields({ selector, restricts }: Props): ReactNode {
  const wasAll = selector !== undefined && describeSelector(selector) === "all workspaces";
  const [isAll, setAll] = useState(wasAll);
  const [typed, setTyped] = useState(selector);
  const initial = wasAll ? undefined : selector;

  function preview(form: HTMLFormElement | null): void {
    try {
      setTyped(form ? readSelector(new FormValues(new FormData(form), "*")) : undefined);
    } catch {
      // Submitting the form reports the error at its field.
      setTyped(undefined);
    }
  }

  return (
    <div className="stack" onChange={({ currentTarget }) => preview(currentTarget.closest("form"))}>
      <Checkbox
        name="all_workspaces"
        label="All workspaces, including future ones"
        checked={isAll}
        onChange={({ target }) => setAll(target.checked)}
      />
      <div hidden={isAll}>
        <div className="stack">
          <TextField
            name="names"
            label="Workspace names"
            hint="Separate them with commas. * matches any characters, as in web-*."
            defaultValue={initial?.names?.join(", ")}
            mono
          />
          <TextField
            name="environments"
            label="Environments"
            hint={`Separate them with commas. A guessed environment ${restricts ? "also" : "never"} matches.`}
            defaultValue={initial?.environments?.join(", ")}
            mono
          />
          <TextArea
            name="tags"
            label="Tags"
            hint="One key=value per line. A workspace must match every field that you fill in."
            defaultValue={Object.entries(initial?.tags ?? {})
              .map((pair) => pair.join("="))
              .join("\n")}
            rows={2}
            mono
          />
        </div>
      </div>
      <div className="stack" role="status">
        {typed && <Matches selector={typed} restricts={restricts} />}
      </div>
    </div>
  );
}

function Matches({ selector, restricts }: Props & { selector: Selector }): ReactNode {
  const settled = useSettled(selector);
  const { data, error } = useLoad(["selector-preview", settled, restricts], (api, signal) =>
    api.post("/api/v1/selectors/preview", { body: { selector: settled, restricts }, signal }),
  );
  if (error) return <p className="muted small">Cannot count the workspaces. {error.message}</p>;
  if (!data) return <p className="muted small">Counting workspaces…</p>;
  const { workspace_count: count, examples, warnings } = data;
  return (
    <>
      {count > 0 && (
        <p className="muted small">
          {countMatches(count)}: {examples.join(", ")}
          {count > examples.length && ", …"}
        </p>
      )}
      {warnings.map((warning) => (
        <Notice key={warning} tone="warning">
          <Message text={warning} />
        </Notice>
      ))}
    </>
  );
}
