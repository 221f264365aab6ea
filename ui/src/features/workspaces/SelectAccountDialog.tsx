import { type ReactNode, useState } from "react";
import { useAll, useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Await } from "@/components/Await";
import { Button } from "@/components/Button";
import { Dialog } from "@/components/Dialog";
import { type Option, SelectField } from "@/components/Fields";
import { Form } from "@/components/Form";
import { AccountDialog } from "@/features/settings/accounts/AccountDialog";
import { type Account, AWS, AZURE, GCP, type Kind, pathOf } from "@/features/settings/accounts/kinds";
import { valueOf } from "@/features/settings/fieldSpecs";
import { showingChanges } from "./SelectorChanges";

const KINDS: Record<string, Kind> = { aws: AWS, gcp: GCP, azure: AZURE };

interface Props {
  id: string;
  need: Schema<"NeededAccount">;
  onClose(isLinked: boolean): void;
}

/** Links a workspace to a cloud account, which the user can register on the way. */
export default function SelectAccountDialog({ id, need, onClose }: Props): ReactNode {
  const api = useApi();
  const canRegister = useUnit().can("administer_cloud_accounts");
  const kind: Kind = KINDS[need.cloud] ?? AWS;
  const identifier = kind.identifier?.name ?? "";
  const accounts = useAll(pathOf(kind), {});
  const [isRegistering, setRegistering] = useState(false);
  const [linked, setLinked] = useState<Schema<"Workspace">>();
  const title = `Select the ${kind.noun}`;

  async function link(account: string): Promise<void> {
    const { version } = await api.get("/api/v1/workspaces/{id}", { path: { id } });
    const body = { [`${need.cloud}_${identifier}`]: account };
    const workspace = await api.put("/api/v1/workspaces/{id}", { path: { id }, body, version });
    if (showingChanges.hasResult(workspace)) setLinked(workspace);
    else onClose(true);
  }
  function select(all: Account[]): ReactNode {
    const ids = all.map((account) => String(valueOf(account, identifier)));
    const options = all.map(({ name }, at): Option => [ids[at] ?? "", `${name} (${ids[at]})`]);
    return (
      <SelectField
        key={ids.length}
        name="account"
        label={kind.noun}
        hint={need.account_id ? `The code or the workspace names ${need.account_id}.` : undefined}
        options={[["", all.length > 0 ? "Select…" : "None is registered"], ...options]}
        defaultValue={ids.find((one) => one === need.account_id) ?? ""}
        required
      />
    );
  }

  if (isRegistering) return <AccountDialog kind={kind} onClose={() => setRegistering(false)} />;
  return (
    <Dialog title={title} onClose={() => onClose(Boolean(linked))}>
      {linked ? (
        showingChanges.result(linked)
      ) : (
        <Await query={accounts}>
          {(all) => (
            <Form
              submit="Use account"
              onSubmit={(values) => link(values.text("account"))}
              actions={canRegister && <Button onPress={() => setRegistering(true)}>Register account</Button>}
            >
              {select(all)}
            </Form>
          )}
        </Await>
      )}
    </Dialog>
  );
}
