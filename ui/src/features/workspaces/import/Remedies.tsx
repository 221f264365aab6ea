import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { LinkButton } from "@/components/Button";
import { AdoptStateButton } from "@/features/state/AdoptStateButton";
import { SetVariablesButton } from "@/features/variables/MissingVariables";
import { SelectAccountButton } from "../MissingAccounts";
import { mustAdopt } from "./parts";

type Created = Schema<"ImportedWorkspace">;
export type NeedKind = "state" | "variable" | "account";

/** Kinds of need that a workspace's settings supply. */
const IN_SETTINGS = ["program", "dependency"];

const needs = (root: Created, wanted: NeedKind): boolean =>
  Boolean(root.needs?.some(({ kind, is_undetermined }) => kind === wanted && !is_undetermined));

export const isUnadopted = (root: Created): boolean =>
  mustAdopt(root) || (root.state_mode !== "external" && needs(root, "state"));

/** Accounts are supplied one at a time. */
const nextAccount = (root: Created) => root.needs?.find(({ input }) => input?.type === "account");

/** The workspace after the user has supplied one kind of need. */
export function without(root: Created, supplied: NeedKind): Created {
  const account = nextAccount(root);
  return {
    ...root,
    backend: supplied === "state" ? undefined : root.backend,
    needs: root.needs?.filter((need) => (supplied === "account" ? need !== account : need.kind !== supplied)),
  };
}

/** Supplies what an imported workspace needs before its first run. */
export function Remedies({ root, onDone }: { root: Created; onDone(kind: NeedKind): void }): ReactNode {
  const { path } = useUnit();
  const account = nextAccount(root)?.input;
  return (
    <div className="row">
      {isUnadopted(root) && <AdoptStateButton workspace={root} onDone={() => onDone("state")} />}
      {needs(root, "variable") && <SetVariablesButton workspace={root} onSaved={() => onDone("variable")} />}
      {account?.type === "account" && (
        <SelectAccountButton id={root.id} need={account} onLinked={() => onDone("account")} />
      )}
      {root.needs?.some(({ kind, is_undetermined }) => IN_SETTINGS.includes(kind) && !is_undetermined) && (
        <LinkButton small href={path(`workspaces/${root.id}`, { tab: "settings" })}>
          Open settings
        </LinkButton>
      )}
    </div>
  );
}
