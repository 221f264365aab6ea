import { type ReactNode, useState } from "react";
import { hasStatus, invalidField } from "@/api/errors";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { Button } from "@/components/Button";
import { Dialog } from "@/components/Dialog";
import { SelectField, TextArea, TextField } from "@/components/Fields";
import { Form } from "@/components/Form";
import type { FormValues } from "@/components/formValues";
import { Notice, Tag, type Tone } from "@/components/Status";
import { Table } from "@/components/Table";
import { LongText } from "@/components/Value";
import { count } from "@/text/format";
import { base64Of } from "./files";
import { importVariables, listVariables, type Scope } from "./scopes";
import { changedKeys } from "./staleImport";
import { useDeclarations } from "./useDeclarations";

type Item = Schema<"ImportedVariable">;
type Format = Schema<"VariableFileFormat">;

const FILE_BYTES_MAX = 512 * 1024;

const FORMATS: Record<Format, string> = { tfvars: ".tfvars", json: ".tfvars.json", env: ".env" };
const STATUSES: Record<Item["status"], [label: string, tone: Tone]> = {
  new: ["New", "good"],
  changed: ["Changed", "warning"],
  replaced: ["Replaced", "warning"],
  unchanged: ["Unchanged", "neutral"],
};

interface Preview extends Pick<Schema<"ImportedVariables">, "format" | "items" | "revision"> {
  request: Schema<"VariableImport">;
  stored: Schema<"Variable">[];
  /** The keys that changed since the preview that this one replaced. */
  changed: string[];
}

interface Props {
  scope: Scope;
  onClose(): void;
}

export default function ImportDialog({ scope, onClose }: Props): ReactNode {
  const api = useApi();
  const [isPasted, setPasted] = useState(true);
  const [file, setFile] = useState<File>();
  const [preview, setPreview] = useState<Preview>();
  // Closing would not stop the import, and would lose its error.
  const [isImporting, setImporting] = useState(false);

  async function show(request: Preview["request"], before?: Preview["stored"]): Promise<string[]> {
    const dryRun = importVariables(api, scope, { ...request, dry_run: true });
    const [found, stored] = await Promise.all([dryRun, listVariables(api, scope)]);
    const changed = before ? changedKeys(found.items, before, stored) : [];
    setPreview({ ...found, request, stored, changed });
    return changed;
  }

  async function read(values: FormValues): Promise<void> {
    const source = isPasted || !file ? new Blob([values.raw("content")]) : file;
    if (source.size > FILE_BYTES_MAX) throw invalidField("content", "The file exceeds the limit of 512 KiB.");
    const request = {
      content: await base64Of(source),
      is_base64: true,
      file_name: isPasted ? undefined : file?.name,
      format: values.optional<Format>("format"),
    };
    await show(request);
  }

  async function save({ request, revision, items, stored }: Preview, values: FormValues): Promise<void> {
    setImporting(true);
    // What the preview showed as a secret stays one, even if the code has changed since.
    const shown = items.filter(({ is_secret }) => is_secret).map(({ key }) => key);
    const secret_keys = [...shown, ...values.all("secret_keys")];
    try {
      await importVariables(api, scope, { ...request, secret_keys, revision });
    } catch (error) {
      if (!hasStatus(error, 412)) throw error;
      const what = (await show(request, stored)).join(", ") || "A stored or inherited variable";
      throw new Error(
        `${what} changed after the preview, so nothing was imported. The preview is now up to date. Import again to use the file’s values.`,
        { cause: error },
      );
    } finally {
      setImporting(false);
    }
    onClose();
  }

  return (
    <Dialog title="Import variables" wide onClose={isImporting ? undefined : onClose}>
      {/* Stays mounted, so that Back returns to the input. */}
      <div hidden={Boolean(preview)}>
        <Form submit="Preview" onSubmit={read} actions={<Button onPress={onClose}>Cancel</Button>}>
          <SelectField
            name="source"
            label="Source"
            autoFocus
            options={[
              ["text", "Pasted text"],
              ["file", "File"],
            ]}
            onChange={({ target }) => setPasted(target.value === "text")}
          />
          {isPasted ? (
            <TextArea
              name="content"
              label="Content"
              hint="The text of a .tfvars, .tfvars.json or .env file."
              rows={10}
              autoComplete="off"
              required
              mono
            />
          ) : (
            <TextField
              type="file"
              name="content"
              label="File"
              hint="A .tfvars, .tfvars.json or .env file of up to 512 KiB."
              required
              onChange={({ target }) => setFile(target.files?.[0])}
            />
          )}
          <SelectField
            name="format"
            label="Format"
            options={[["", "Detect automatically"], ...Object.entries(FORMATS)]}
          />
        </Form>
      </div>
      {preview && (
        <Form
          submit="Import variables"
          onSubmit={(values) => save(preview, values)}
          actions={
            <Button isDisabled={isImporting} onPress={() => setPreview(undefined)}>
              Back
            </Button>
          }
        >
          {scope.kind === "workspace" && <UnreadCode id={scope.id} />}
          <Changes {...preview} />
        </Form>
      )}
    </Dialog>
  );
}

function UnreadCode({ id }: { id: string }): ReactNode {
  if (useDeclarations(id).data?.problems.length === 0) return null;
  return (
    <Notice tone="warning" title="The workspace’s code has not been fully read">
      Its sensitive variables may not be marked below. Select Secret for each of them.
    </Notice>
  );
}

const focus = (element: HTMLElement | null) => element?.focus();

function Changes({ format, items, changed }: Preview): ReactNode {
  const totals = Object.keys(STATUSES).flatMap((status) => {
    const amount = items.filter((item) => item.status === status).length;
    return amount > 0 ? [`${amount} ${status}`] : [];
  });
  return (
    <>
      <p ref={focus} tabIndex={-1}>
        Read as {FORMATS[format]}, with{" "}
        {count(items.length, format === "env" ? "environment variable" : "Terraform variable")}:{" "}
        {totals.join(", ")}. Every member of the business unit can read the values that are not secret.
      </p>
      <Table
        label="Variables in the file"
        rows={items}
        rowKey={({ key }) => key}
        columns={[
          {
            header: "Key",
            cell: ({ key, status, is_hcl }) => (
              <>
                <code className="prose">{key}</code>{" "}
                <Tag tone={STATUSES[status][1]}>{STATUSES[status][0]}</Tag> {is_hcl && <Tag>HCL</Tag>}{" "}
                {changed.includes(key) && <Tag tone="warning">Edited since your preview</Tag>}
              </>
            ),
          },
          { header: "Value", cell: (item) => <Value item={item} /> },
          {
            header: "Secret",
            cell: ({ key, is_secret }) => (
              <input
                key={String(is_secret)}
                type="checkbox"
                name="secret_keys"
                value={key}
                aria-label={`Store ${key} as a secret`}
                defaultChecked={is_secret}
                disabled={is_secret}
              />
            ),
          },
        ]}
      />
    </>
  );
}

function Value({ item: { value, previous, is_secret, warning } }: { item: Item }): ReactNode {
  return (
    <>
      {value ? (
        <LongText text={value} />
      ) : (
        <span className="muted">{is_secret ? "Not shown" : "Empty string"}</span>
      )}
      {typeof previous === "string" && (
        <div className="muted small">Was {previous ? <LongText text={previous} /> : "empty"}</div>
      )}
      {warning && <div className="small">{warning}</div>}
    </>
  );
}
