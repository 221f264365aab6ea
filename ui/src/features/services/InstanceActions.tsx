import { type ReactNode, useState } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { ActionButton, DialogButton, FormDialog } from "@/components/Dialog";
import { Checkbox } from "@/components/Fields";
import { Time } from "@/components/Time";
import { type Service, versionOf } from "./catalog";
import { SizeField, TtlField } from "./fields";

interface Props {
  instance: Schema<"Instance">;
  service?: Service;
}

export function InstanceActions({ instance, service }: Props): ReactNode {
  const api = useApi();
  const { id, status, release_name } = instance;
  if (status === "deleting" || status === "deleted") return null;
  const canResize =
    status === "ready" && service && Object.keys(service.sizes).some((size) => size !== instance.size);
  return (
    <>
      {status === "failed" && (
        <ActionButton
          variant="primary"
          label="Retry"
          onAction={() => api.post("/api/v1/instances/{id}/retry", { path: { id } })}
        />
      )}
      <DialogButton label="Change expiry">
        {(close) => <ExpiryDialog {...{ instance, service }} onClose={close} />}
      </DialogButton>
      {canResize && (
        <DialogButton label="Resize">
          {(close) => <ResizeDialog {...{ instance, service }} onClose={close} />}
        </DialogButton>
      )}
      <DialogButton label="Delete" variant="danger">
        {(close) => (
          <FormDialog
            danger
            title={`Delete ${release_name}`}
            submit="Delete instance"
            confirmText={release_name}
            onSubmit={() => api.delete("/api/v1/instances/{id}", { path: { id } })}
            onClose={close}
          >
            <p>This deletes the instance and all of its data. It cannot be undone.</p>
          </FormDialog>
        )}
      </DialogButton>
    </>
  );
}

function ExpiryDialog({
  instance: { id, expires_at },
  service,
  onClose,
}: Props & { onClose(): void }): ReactNode {
  const api = useApi();
  const [isForever, setForever] = useState(false);
  return (
    <FormDialog
      title="Change expiry"
      submit="Save"
      onSubmit={(values) =>
        api.patch("/api/v1/instances/{id}", {
          path: { id },
          body: { ttl: isForever ? null : values.text("ttl") },
        })
      }
      onClose={onClose}
    >
      {expires_at ? (
        <p>
          The instance and its data will be deleted on <Time at={expires_at} exact />. A new time to live
          replaces the remaining time; it is not added to it.
        </p>
      ) : (
        <p>The instance does not expire.</p>
      )}
      {!isForever && <TtlField service={service} required />}
      {expires_at && !service?.ttl?.maximum && (
        <Checkbox
          name="forever"
          label="Never expire"
          onChange={(event) => setForever(event.target.checked)}
        />
      )}
    </FormDialog>
  );
}

function ResizeDialog({ instance, service, onClose }: Required<Props> & { onClose(): void }): ReactNode {
  const api = useApi();
  const [size, setSize] = useState(instance.size);
  return (
    <FormDialog
      title={`Resize ${instance.release_name}`}
      submit="Resize instance"
      onSubmit={() => api.patch("/api/v1/instances/{id}", { path: { id: instance.id }, body: { size } })}
      onClose={onClose}
    >
      <p>
        The current size is {instance.size}. A resize starts immediately and installs version{" "}
        {versionOf(service)}. If it fails, the instance returns to its current size.
      </p>
      <SizeField service={service} value={size} onChange={setSize} />
    </FormDialog>
  );
}
