import type { ReactNode } from "react";
import { useApi, usePages } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { unitPath } from "@/app/user";
import { Empty } from "@/components/Await";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { TextField } from "@/components/Fields";
import { SelectFilter } from "@/components/Filters";
import { Link } from "@/components/Link";
import { Menu } from "@/components/Menu";
import { Status } from "@/components/Status";
import { PagedTable } from "@/components/Table";
import { Time } from "@/components/Time";

type Unit = Schema<"BusinessUnitView">;

export function Units(): ReactNode {
  const api = useApi();
  const [search] = useSearch();
  const archived = search.status === "archived";
  const units = usePages("/api/v1/business-units", { query: { archived } });
  return (
    <>
      <div className="row spread">
        <SelectFilter name="status" label="Status" any="Active" options={[["archived", "Archived"]]} />
        <DialogButton label="New business unit" variant="primary" icon="plus">
          {(close) => (
            <FormDialog
              title="New business unit"
              submit="Create"
              onClose={close}
              onSubmit={(values) =>
                api.post("/api/v1/business-units", {
                  body: { name: values.text("name"), slug: values.text("slug") },
                })
              }
            >
              <TextField name="name" label="Name" required autoFocus />
              <TextField
                name="slug"
                label="Slug"
                hint="Lowercase letters, digits and hyphens. It appears in URLs and cannot be changed."
                mono
                required
              />
            </FormDialog>
          )}
        </DialogButton>
      </div>
      <PagedTable
        label="Business units"
        query={units}
        rowKey={(unit) => unit.id}
        empty={
          archived ? (
            <Empty title="No archived business units" />
          ) : (
            <Empty title="No business units">
              A business unit has its own workspaces, credentials and members.
            </Empty>
          )
        }
        columns={[
          { header: "Name", cell: (unit) => <Link href={unitPath(unit.slug)}>{unit.name}</Link> },
          { header: "Slug", cell: (unit) => <code>{unit.slug}</code>, secondary: true },
          { header: "Status", cell: (unit) => <UnitStatus unit={unit} /> },
          { header: "Created", cell: (unit) => <Time at={unit.created_at} />, secondary: true },
          { header: "", cell: (unit) => <UnitActions unit={unit} /> },
        ]}
      />
    </>
  );
}

function UnitStatus({ unit }: { unit: Unit }): ReactNode {
  if (unit.archived_at) return <Status icon="dash">Archived</Status>;
  return unit.frozen ? (
    <Status tone="warning" icon="lock">
      Frozen
    </Status>
  ) : (
    <Status tone="good">Active</Status>
  );
}

function UnitActions({ unit }: { unit: Unit }): ReactNode {
  const api = useApi();
  const path = { id: unit.id };
  const rename = (close: () => void) => (
    <FormDialog
      title={`Rename ${unit.name}`}
      submit="Rename"
      onClose={close}
      onSubmit={(values) =>
        api.put("/api/v1/business-units/{id}", { path, body: { name: values.text("name") } })
      }
    >
      <TextField name="name" label="Name" defaultValue={unit.name} required autoFocus />
    </FormDialog>
  );
  const archive = (close: () => void) => (
    <FormDialog
      title={`Archive ${unit.name}`}
      submit="Archive"
      danger
      confirmText={unit.slug}
      onClose={close}
      onSubmit={() => api.post("/api/v1/business-units/{id}/archive", { path })}
    >
      <p>
        Its members lose access, and its waiting and planning runs are cancelled. Running applies finish.
        Nothing is deleted, and you can restore it.
      </p>
    </FormDialog>
  );
  const restore = (close: () => void) => (
    <FormDialog
      title={`Restore ${unit.name}`}
      submit="Restore"
      onClose={close}
      onSubmit={() => api.post("/api/v1/business-units/{id}/unarchive", { path })}
    >
      <p>Its members and API keys regain access.</p>
    </FormDialog>
  );
  return (
    <Menu
      label={`Actions for ${unit.name}`}
      entries={
        unit.archived_at
          ? [{ label: "Restore", dialog: restore }]
          : [
              { label: "Members", href: unitPath(unit.slug, "settings/members") },
              { label: "Rename", dialog: rename },
              { label: "Archive", dialog: archive },
            ]
      }
    />
  );
}
