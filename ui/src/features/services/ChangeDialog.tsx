import { type ReactNode, useRef, useState } from "react";
import { POLL_ACTIVE_MS, useApi, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { Await } from "@/components/Await";
import { ActionButton, FormDialog } from "@/components/Dialog";
import { Checkbox } from "@/components/Fields";
import { FormValues } from "@/components/formValues";
import { Notice, Status } from "@/components/Status";
import { schemaOf, type Service } from "./catalog";
import { SizeField } from "./fields";
import { InputFields } from "./InputFields";
import { atInput, inputsOf, patchOf, readInputs } from "./inputs";
import { Changes } from "./PreviewResults";
import styles from "./services.module.css";

interface Props {
  instance: Schema<"Instance">;
  service: Service;
  onClose(): void;
}

/** One form for the size and the inputs, because a held instance may need both changed at once. */
export function ChangeDialog({ instance, service, onClose }: Props): ReactNode {
  const api = useApi();
  // As the form shows it, so that the patch does not undo a change that another user makes concurrently.
  const [shown] = useState(instance);
  const [size, setSize] = useState(shown.size);
  const [previewId, setPreviewId] = useState<string>();
  const [keepsVersion, setKeepsVersion] = useState(false);
  const outside = instance.attention.find(({ code }) => code === "changed_elsewhere" || code === "drifted");
  const fields = useRef<HTMLDivElement>(null);
  const { id, name, status, upgrades_to } = instance;
  const schema = schemaOf(service);
  const request = (values: FormValues) => ({
    path: { id },
    body: {
      size: size === shown.size ? undefined : size,
      inputs: patchOf(shown.inputs, readInputs(schema, values)),
      keep_version: keepsVersion || undefined,
    },
  });

  async function save(values: FormValues): Promise<void> {
    await api.patch("/api/v1/instances/{id}", request(values)).catch((error: unknown) => {
      throw atInput(error, inputsOf(schema));
    });
  }
  async function preview(): Promise<void> {
    const values = new FormValues(new FormData(fields.current?.closest("form") ?? undefined), "*");
    setPreviewId((await api.post("/api/v1/instances/{id}/previews", request(values))).id);
  }

  return (
    <FormDialog
      title={`Update ${name}`}
      submit="Update instance"
      onSubmit={save}
      onClose={onClose}
      actions={status === "ready" && <ActionButton label="Preview" onAction={preview} />}
    >
      <p>
        {status === "failed"
          ? "The instance is installed again with the new size and inputs."
          : instance.namespace
            ? "The change starts immediately. If it fails, the instance returns to its current size and inputs."
            : "The change starts immediately. If its apply fails, the new size and inputs stay until you correct them."}
      </p>
      {upgrades_to && !keepsVersion && (
        <Notice tone="warning">This also upgrades the instance to version {upgrades_to}.</Notice>
      )}
      {outside && <Notice tone="warning">{outside.summary}. This update reverts that.</Notice>}
      <div ref={fields} className="stack" onChange={() => setPreviewId(undefined)}>
        {upgrades_to && (
          <Checkbox
            name="keep_version"
            label={`Keep version ${instance.chart_version ?? ""}`}
            checked={keepsVersion}
            onChange={(event) => setKeepsVersion(event.target.checked)}
          />
        )}
        <SizeField service={service} value={size} onChange={setSize} />
        <InputFields service={service} size={size} current={shown.inputs} />
      </div>
      <div role="status">{previewId && <Preview id={id} preview_id={previewId} />}</div>
    </FormDialog>
  );
}

function Preview(path: { id: string; preview_id: string }): ReactNode {
  const query = useRead(
    "/api/v1/instances/{id}/previews/{preview_id}",
    { path },
    { poll: (preview) => Boolean(preview?.is_pending) && POLL_ACTIVE_MS },
  );
  return (
    <Await query={query}>
      {({ is_pending, version, changes, error, findings }) =>
        is_pending ? (
          <Status tone="info" icon="running">
            Previewing the change
          </Status>
        ) : (
          <div className={styles.group}>
            <h3>Preview with version {version}</h3>
            {error ? (
              <Notice tone="danger" title="The change would be refused">
                <p className="prose">{error}</p>
              </Notice>
            ) : (
              <Changes lines={changes} />
            )}
            {findings.length > 0 && <pre className="prose">{["Gate findings:", ...findings].join("\n")}</pre>}
          </div>
        )
      }
    </Await>
  );
}
