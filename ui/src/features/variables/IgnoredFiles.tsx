import { type ReactNode, useState } from "react";
import { invalidField } from "@/api/errors";
import { useApi, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useAccess } from "@/app/access";
import { Await } from "@/components/Await";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { TextArea, TextField } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { Menu } from "@/components/Menu";
import { Section } from "@/components/Page";
import { Status } from "@/components/Status";
import { Table } from "@/components/Table";
import { Time } from "@/components/Time";
import { base64Of } from "./files";

type Stored = Schema<"WorkspaceFile">;

const FILE_BYTES_MAX = 45 * 1024;

/** The files that the workspace's runs get although Git does not have them. */
export function IgnoredFiles({ workspace }: { workspace: Schema<"Workspace"> }): ReactNode {
  const { id } = workspace;
  const canEdit = useAccess(workspace).may("edit_variables");
  const files = useRead("/api/v1/workspaces/{id}/files", { path: { id } });
  return (
    <Section
      title="Ignored files"
      description="Runs get these files at their paths, and redact their values. Only an admin can change a file other than a var file."
      actions={
        canEdit && (
          <DialogButton label="Upload ignored file">
            {(close) => <FileDialog id={id} onClose={close} />}
          </DialogButton>
        )
      }
    >
      <Await query={files}>
        {({ items }) => (
          <Table
            label="Ignored files"
            rows={items}
            rowKey={(file) => file.id}
            empty={<p className="muted">None</p>}
            columns={[
              {
                header: "Path",
                cell: (file) => (
                  <>
                    <code>{file.path}</code>{" "}
                    {typeof file.size_bytes !== "number" && (
                      <Status tone="danger">Cannot be decrypted</Status>
                    )}
                  </>
                ),
              },
              { header: "Public keys", cell: (file) => file.public_keys.join(", ") || "None" },
              { header: "Updated", secondary: true, cell: (file) => <Time at={file.updated_at} /> },
              canEdit && { header: "", cell: (file) => file.can_edit && <FileMenu id={id} file={file} /> },
            ]}
          />
        )}
      </Await>
    </Section>
  );
}

function FileMenu({ id, file }: { id: string; file: Stored }): ReactNode {
  const api = useApi();
  const path = { id, file_id: file.id };
  return (
    <Menu
      label={`Actions for ${file.path}`}
      entries={[
        { label: "Replace", dialog: (close) => <FileDialog id={id} stored={file} onClose={close} /> },
        {
          label: "Remove",
          dialog: (close) => (
            <FormDialog
              title={`Remove ${file.path}?`}
              submit="Remove file"
              danger
              onSubmit={() => api.delete("/api/v1/workspaces/{id}/files/{file_id}", { path })}
              onClose={close}
            >
              <p>Its content cannot be restored. Runs that have already started keep it.</p>
            </FormDialog>
          ),
        },
      ]}
    />
  );
}

function FileDialog({ id, stored, onClose }: { id: string; stored?: Stored; onClose(): void }): ReactNode {
  const api = useApi();
  const [file, setFile] = useState<File>();
  async function save(values: FormValues): Promise<unknown> {
    if (!file || file.size > FILE_BYTES_MAX)
      throw invalidField("content", "Choose a file of at most 45 KiB.");
    const body = {
      path: stored?.path ?? values.optional("path") ?? file.name,
      content: await base64Of(file),
      public_keys: values.lines("public_keys"),
    };
    return api.put("/api/v1/workspaces/{id}/files", { path: { id }, body });
  }
  return (
    <FormDialog
      title={stored ? `Replace ${stored.path}` : "Upload an ignored file"}
      submit="Store file"
      onSubmit={save}
      onClose={onClose}
    >
      <TextField
        type="file"
        name="content"
        label="Content"
        required
        hint="Stored encrypted, up to 45 KiB. It replaces a stored file with the same path."
        onChange={(event) => setFile(event.target.files?.[0])}
      />
      {!stored && (
        <TextField
          name="path"
          label="Path"
          mono
          placeholder={file?.name}
          hint="From the workspace’s directory, such as ../secrets.yaml."
        />
      )}
      <TextArea
        name="public_keys"
        label="Public keys"
        mono
        defaultValue={stored?.public_keys.join("\n")}
        hint="One key per line, such as region. Logs and plans show their values."
      />
    </FormDialog>
  );
}
