import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { TextArea } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { Facts, Setting } from "@/components/Page";

export function IdentityTokens({ workspace }: { workspace: Schema<"Workspace"> }): ReactNode {
  const api = useApi();
  const isAdmin = useUnit().can("administer_workspaces");
  const tokens = Object.entries(workspace.identity_tokens ?? {});
  if (tokens.length === 0 && !isAdmin) return null;
  function save(values: FormValues): Promise<unknown> {
    return api.put("/api/v1/workspaces/{id}", {
      path: { id: workspace.id },
      body: { identity_tokens: values.pairs("identity_tokens") },
      version: values.version,
    });
  }
  return (
    <Setting
      title="Identity tokens"
      description="Plans and applies get an OIDC token for each audience, such as Vault, in an environment variable."
      actions={
        isAdmin && (
          <DialogButton label="Edit identity tokens">
            {(close) => (
              <FormDialog
                title="Edit identity tokens"
                submit="Save tokens"
                version={workspace.version}
                onSubmit={save}
                onClose={close}
              >
                <TextArea
                  name="identity_tokens"
                  label="Tokens"
                  mono
                  defaultValue={tokens.map((pair) => pair.join("=")).join("\n")}
                  hint="One variable and audience per line, such as TERRAFORM_VAULT_AUTH_JWT=vault."
                />
              </FormDialog>
            )}
          </DialogButton>
        )
      }
    >
      {tokens.length > 0 ? <Facts items={tokens} /> : <p className="muted">None</p>}
    </Setting>
  );
}
