import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { FormDialog } from "@/components/Dialog";
import { Checkbox, TextArea, TextField } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";

export function VariableSetDialog({
  set,
  onClose,
}: {
  set?: Schema<"VariableSet">;
  onClose(): void;
}): ReactNode {
  const api = useApi();
  const [, setSearch] = useSearch();
  async function save(values: FormValues): Promise<unknown> {
    const body = {
      name: values.text("name"),
      description: set ? values.text("description") : values.optional("description"),
      priority: values.number("priority"),
      all_workspaces: values.flag("all_workspaces"),
    };
    if (set)
      return api.patch("/api/v1/variable-sets/{id}", { path: { id: set.id }, body, version: values.version });
    const created = await api.post("/api/v1/variable-sets", { body });
    return setSearch({ set: created.id }, { push: true });
  }
  return (
    <FormDialog
      title={set ? `Edit ${set.name}` : "Create variable set"}
      submit="Save variable set"
      version={set?.version}
      onSubmit={save}
      onClose={onClose}
    >
      <TextField name="name" label="Name" required autoFocus defaultValue={set?.name} />
      <TextArea name="description" label="Description" rows={2} defaultValue={set?.description ?? ""} />
      <TextField
        name="priority"
        label="Priority"
        required
        inputMode="numeric"
        defaultValue={set?.priority ?? 0}
        hint="0 to 1,000. With equal priorities, the set whose name sorts last wins."
      />
      <Checkbox name="all_workspaces" label="Apply to all workspaces" defaultChecked={set?.all_workspaces} />
    </FormDialog>
  );
}
