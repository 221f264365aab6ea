import { type ReactNode, useState } from "react";
import { ApiError } from "@/api/errors";
import type { Schema } from "@/api/types";
import { Checkbox } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { Notice } from "@/components/Status";
import { capitalize } from "@/text/format";

type Changes = Schema<"SelectorChanges">;

/** The lists that are not empty, each with its title. */
export function describeChanges(changes?: Changes): [title: string, selections: Schema<"Selection">[]][] {
  if (!changes) return [];
  const { gained, lost, carried } = changes;
  const kept = carried.filter(({ id }) => !gained.some((other) => other.id === id));
  const lists: ReturnType<typeof describeChanges> = [
    ["Now covered by", gained],
    ["Still covered in the new environment by", kept],
    ["No longer covered by", lost],
  ];
  return lists.filter(([, selections]) => selections.length > 0);
}

/** The grants and rules that a workspace gained or lost in a write. */
export function SelectorChanges({ changes }: { changes?: Changes }): ReactNode {
  return describeChanges(changes).map(([title, selections]) => (
    <Notice key={title} role="status" title={title}>
      {selections.map(({ id, summary }) => (
        <p key={id}>{capitalize(summary)}</p>
      ))}
    </Notice>
  ));
}

/** Keeps the dialog of an edit open if there are such changes. */
export const showingChanges = {
  hasResult: ({ selectors }: Schema<"Workspace">) => Boolean(selectors),
  result: ({ selectors }: Schema<"Workspace">) => <SelectorChanges changes={selectors} />,
};

/**
 * For a form whose request can take access into another environment. The server refuses that and lists the grants and
 * rules, and only then does `field` offer to confirm them.
 */
export function useAccessConfirmation(): {
  field: ReactNode;
  send<T>(
    values: FormValues,
    request: (confirmation: { confirm_access?: boolean }) => Promise<T>,
  ): Promise<T>;
} {
  const [environment, setEnvironment] = useState<string>();
  return {
    field: environment && (
      <Checkbox
        key={environment}
        name="confirm_access"
        label={`Let these grants and rules cover the workspace in ${environment}`}
      />
    ),
    async send(values, request) {
      // The confirmation is not valid for an environment that was entered afterwards.
      const isConfirmed =
        values.flag("confirm_access") && (values.optional("environment") ?? environment) === environment;
      try {
        return await request(isConfirmed ? { confirm_access: true } : {});
      } catch (error) {
        if (error instanceof ApiError && error.slug === "access-unconfirmed") {
          setEnvironment(String(error.problem.environment));
        }
        throw error;
      }
    },
  };
}
