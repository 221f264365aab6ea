import { type ReactNode, useState } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useGoTo } from "@/app/location";
import { useUnit } from "@/app/user";
import { LinkButton } from "@/components/Button";
import { SelectField } from "@/components/Fields";
import { Form } from "@/components/Form";
import type { FormValues } from "@/components/formValues";
import { Link } from "@/components/Link";
import { AddWorkspacesPage } from "./AddWorkspacesPage";
import { SelectorChanges } from "./SelectorChanges";
import { WorkspaceFields, workspaceValues } from "./WorkspaceFields";

type Kind = Schema<"WorkspaceKind">;

export default function NewWorkspacePage(): ReactNode {
  const [api, { path }, goTo] = [useApi(), useUnit(), useGoTo()];
  const [kind, setKind] = useState<Kind>("terraform");
  const [created, setCreated] = useState<Schema<"Workspace">>();

  async function create(values: FormValues): Promise<void> {
    const workspace = await api.post("/api/v1/workspaces", {
      body: { kind, ...workspaceValues(values, kind) },
    });
    if (workspace.selectors) setCreated(workspace);
    else goTo(path(`workspaces/${workspace.id}`));
  }

  if (created) {
    return (
      <AddWorkspacesPage
        title={`Created ${created.name}`}
        description={<p>Grants or rules already select this workspace.</p>}
      >
        <SelectorChanges changes={created.selectors} />
        <div className="row">
          <LinkButton variant="primary" href={path(`workspaces/${created.id}`)}>
            View workspace
          </LinkButton>
        </div>
      </AddWorkspacesPage>
    );
  }
  return (
    <AddWorkspacesPage
      title="New workspace"
      description={
        <p>
          One directory of a Git repository. To add several at once,{" "}
          <Link href={path("workspaces/import")}>import the repository</Link>.
        </p>
      }
    >
      <Form
        submit="Create workspace"
        onSubmit={create}
        actions={<LinkButton href={path("workspaces")}>Cancel</LinkButton>}
      >
        <SelectField
          name="kind"
          label="Kind"
          hint="It cannot be changed later."
          value={kind}
          onChange={({ target }) => setKind(target.value as Kind)}
          options={[
            ["terraform", "Terraform or OpenTofu root module"],
            ["helm", "Helm release"],
          ]}
        />
        <WorkspaceFields kind={kind} />
      </Form>
    </AddWorkspacesPage>
  );
}
