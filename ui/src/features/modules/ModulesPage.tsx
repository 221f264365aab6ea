import type { ReactNode } from "react";
import { POLL_ACTIVE_MS, POLL_LIST_MS, useApi, usePages } from "@/api/queries";
import { usePeers } from "@/app/navigation";
import { useUnit } from "@/app/user";
import { Empty } from "@/components/Await";
import { LinkButton } from "@/components/Button";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { Checkbox, TextField } from "@/components/Fields";
import { Link } from "@/components/Link";
import { NameCell } from "@/components/NameCell";
import { Page } from "@/components/Page";
import { Tag } from "@/components/Status";
import { PagedTable } from "@/components/Table";
import { None } from "@/components/Time";
import { ModuleStatus } from "./ModuleStatus";

export default function ModulesPage(): ReactNode {
  const unit = useUnit();
  const canAdd = unit.can("administer_workspaces");
  return (
    <Page
      title="Modules"
      peers={usePeers("modules")}
      description="Terraform modules that this business unit publishes from Git tags."
      actions={
        <>
          <LinkButton href={unit.path("modules/usage")}>Usage</LinkButton>
          {canAdd && (
            <DialogButton label="Add module" variant="primary" icon="plus">
              {(close) => <AddDialog onClose={close} />}
            </DialogButton>
          )}
        </>
      }
    >
      <Registry />
    </Page>
  );
}

function Registry(): ReactNode {
  const unit = useUnit();
  const modules = usePages(
    "/api/v1/modules",
    {},
    { poll: (all) => (all?.some(({ syncing }) => syncing) ? POLL_ACTIVE_MS : POLL_LIST_MS) },
  );
  return (
    <PagedTable
      label="Modules"
      query={modules}
      rowKey={({ id }) => id}
      empty={<Empty title="No modules">Publish a Terraform module from its Git repository.</Empty>}
      columns={[
        {
          header: "Module",
          cell: ({ id, name, provider, shared }) => (
            <NameCell>
              <Link href={unit.path(`modules/${id}`)}>
                {name}/{provider}
              </Link>{" "}
              {shared && <Tag>Shared</Tag>}
            </NameCell>
          ),
        },
        { header: "Latest version", cell: ({ latest_version }) => latest_version ?? <None /> },
        { header: "Versions", align: "end", secondary: true, cell: ({ version_count }) => version_count },
        {
          header: "Repository",
          secondary: true,
          cell: ({ repo_url }) => <span className="prose">{repo_url}</span>,
        },
        { header: "Status", cell: (module) => <ModuleStatus module={module} /> },
      ]}
    />
  );
}

function AddDialog({ onClose }: { onClose(): void }): ReactNode {
  const api = useApi();
  return (
    <FormDialog
      title="Add a module"
      submit="Add module"
      onClose={onClose}
      onSubmit={(values) =>
        api.post("/api/v1/modules", {
          body: {
            name: values.text("name"),
            provider: values.text("provider"),
            repo_url: values.text("repo_url"),
            path: values.text("path"),
            tag_prefix: values.text("tag_prefix"),
            shared: values.flag("shared"),
          },
        })
      }
    >
      <TextField name="name" label="Name" hint="Such as vpc." required autoFocus />
      <TextField name="provider" label="Provider" hint="Such as aws." required />
      <TextField name="repo_url" label="Repository URL" required mono />
      <TextField name="path" label="Directory" hint="Default: the repository root." mono />
      <TextField name="tag_prefix" label="Tag prefix" hint="For tags such as vpc/v1.2.3, enter vpc/." mono />
      <Checkbox name="shared" label="Let every business unit download it" />
    </FormDialog>
  );
}
