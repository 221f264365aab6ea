import { type ReactNode, useState } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { ActionButton, DialogButton, FormDialog } from "@/components/Dialog";
import { Checkbox } from "@/components/Fields";
import { Time } from "@/components/Time";
import { type Service, versionOf } from "./catalog";
import { SizeField, TtlField } from "./fields";
import { isDown } from "./statuses";

interface Props {
  instance: Schema<"Instance">;
  service?: Service;
}

export function InstanceActions({
  instance,
  view,
}: {
  instance: Schema<"Instance">;
  view?: Schema<"ServiceView">;
}): ReactNode {
  const api = useApi();
  const service = view?.definition;
  const { id, status, release_name } = instance;
  if (status === "deleting" || status === "deleted") return null;
  const canResize =
    status === "ready" && service && Object.keys(service.sizes).some((size) => size !== instance.size);
  const canReinstall = status === "ready" && (isDown(instance) || Boolean(instance.error));
  const retry = () => api.post("/api/v1/instances/{id}/retry", { path: { id } });
  return (
    <>
      {status === "failed" && <ActionButton variant="primary" label="Retry" onAction={retry} />}
      {canReinstall && (
        <DialogButton label="Retry" variant="primary">
          {(close) => (
            <FormDialog
              title={`Retry ${release_name}`}
              submit="Reinstall instance"
              onSubmit={retry}
              onClose={close}
            >
              <p>{retryEffect(view)} It starts immediately, even outside the maintenance window.</p>
            </FormDialog>
          )}
        </DialogButton>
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
            <p>This deletes the instance and cannot be undone.</p>
            <p>{dataOnDeletion({ instance, service })}</p>
          </FormDialog>
        )}
      </DialogButton>
    </>
  );
}

function retryEffect(view: Schema<"ServiceView"> | undefined): string {
  if (!view) return "This installs the instance again.";
  const { state } = view.rollout;
  return state === "rolling"
    ? `This installs the catalog's current definition, version ${versionOf(view.definition)}.`
    : `The rollout is ${state}, so this installs the last definition with which the instance was healthy.`;
}

function dataOnDeletion({ instance, service }: Props): string {
  // Only a Helm release has a namespace and a volume policy.
  if (!instance.namespace) return "All of its data is deleted.";
  if (!service) return "Its volumes are retained or deleted according to the service's volume policy.";
  return service.volumes === "delete"
    ? "Its volumes and all data on them are deleted."
    : "Its volumes are retained in the cluster, and listed on this page until you delete them with kubectl.";
}

function ExpiryDialog({ instance, service, onClose }: Props & { onClose(): void }): ReactNode {
  const { id, expires_at } = instance;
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
          The instance will be deleted on <Time at={expires_at} exact />.{" "}
          {dataOnDeletion({ instance, service })} A new time to live replaces the remaining time; it is not
          added to it.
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
