import type { ReactNode } from "react";
import { useApi, useRead } from "@/api/queries";
import { Await, Empty } from "@/components/Await";
import { ActionButton, DialogButton, FormDialog } from "@/components/Dialog";
import { TextField } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { Table } from "@/components/Table";

export function NamespacesTab(): ReactNode {
  const api = useApi();
  const query = useRead("/api/v1/catalog/namespaces", {});
  const assign = (values: FormValues) =>
    api.post("/api/v1/catalog/namespaces", {
      body: {
        cluster: values.text("cluster"),
        namespace: values.text("namespace"),
        business_unit: values.text("business_unit"),
      },
    });
  return (
    <div className="stack">
      <div className="row">
        <DialogButton label="Assign namespace">
          {(close) => (
            <FormDialog title="Assign a namespace" submit="Assign" onSubmit={assign} onClose={close}>
              <TextField
                name="cluster"
                label="Cluster"
                required
                hint="Registered in the business unit that operates the catalog."
              />
              <TextField name="namespace" label="Namespace" required />
              <TextField name="business_unit" label="Business unit slug" required />
            </FormDialog>
          )}
        </DialogButton>
        <p className="muted">
          Instances can deliver their outputs as Secrets into the namespaces of their business unit.
        </p>
      </div>
      <Await query={query}>
        {(rows) => (
          <Table
            label="Namespaces"
            rows={rows}
            rowKey={({ id }) => id}
            empty={<Empty title="No namespaces are assigned" />}
            columns={[
              { header: "Namespace", cell: (row) => <code>{row.namespace}</code> },
              { header: "Cluster", cell: (row) => row.cluster },
              { header: "Business unit", cell: (row) => row.business_unit },
              {
                header: "",
                cell: ({ id, cluster, namespace }) => (
                  <ActionButton
                    small
                    label="Unassign"
                    aria-label={`Unassign ${cluster}/${namespace}`}
                    onAction={() => api.delete("/api/v1/catalog/namespaces/{id}", { path: { id } })}
                  />
                ),
              },
            ]}
          />
        )}
      </Await>
    </div>
  );
}
