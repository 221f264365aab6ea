import { type ReactNode, useState } from "react";
import { invalidField } from "@/api/errors";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { ActionButton, DialogButton, FormDialog } from "@/components/Dialog";
import { Checkbox } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { Time } from "@/components/Time";
import { type Service, versionOf } from "./catalog";
import { ChangeDialog } from "./ChangeDialog";
import { dataOnDeletion, DeletionActions } from "./DeletionActions";
import { DeliveryField, targetsOf } from "./Deliveries";
import { shortens } from "./expiry";
import { NameField, ProtectionField, TtlField } from "./fields";
import { HoldAction } from "./HoldAction";
import { patchOf } from "./inputs";

interface Props {
  instance: Schema<"Instance">;
  service?: Service;
  onClose(): void;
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
  const { id, status, name, actions, attention } = instance;
  const loss = attention.find(({ code }) => code === "data_lost");
  return (
    <>
      {actions.includes("retry") && (
        <DialogButton label="Retry" variant="primary">
          {(close) => (
            <FormDialog
              title={`Retry ${name}`}
              submit="Reinstall instance"
              danger={Boolean(loss)}
              confirmText={loss && name}
              onSubmit={() =>
                api.post("/api/v1/instances/{id}/retry", {
                  path: { id },
                  query: { accept_data_loss: Boolean(loss) },
                })
              }
              onClose={close}
            >
              <p>
                {retryEffect(status === "ready" ? view : undefined)} It starts immediately, even outside the
                maintenance window.
              </p>
              {loss && <p>A retry accepts the loss of data: missing volumes start empty.</p>}
            </FormDialog>
          )}
        </DialogButton>
      )}
      {actions.includes("update") && service && (
        <DialogButton label="Update">
          {(close) => <ChangeDialog {...{ instance, service }} onClose={close} />}
        </DialogButton>
      )}
      {actions.includes("refresh") && (
        <ActionButton
          label="Refresh"
          onAction={() => api.post("/api/v1/instances/{id}/refresh", { path: { id } })}
        />
      )}
      {actions.includes("edit") && (
        <>
          <DialogButton label="Change settings">
            {(close) => <SettingsDialog instance={instance} onClose={close} />}
          </DialogButton>
          <DialogButton label="Change expiry">
            {(close) => <ExpiryDialog {...{ instance, service }} onClose={close} />}
          </DialogButton>
        </>
      )}
      {actions.includes("withdraw") && (
        <ActionButton
          label="Withdraw request"
          onAction={() => api.post("/api/v1/instances/{id}/withdraw", { path: { id } })}
        />
      )}
      <HoldAction instance={instance} />
      <DeletionActions instance={instance} />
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

function SettingsDialog({ instance, onClose }: Props): ReactNode {
  const api = useApi();
  const { id, name, deletion_protection, deliveries } = instance;
  const [shown] = useState({ name, deletion_protection, deliver_to: targetsOf(deliveries) });
  const save = (values: FormValues) =>
    api.patch("/api/v1/instances/{id}", {
      path: { id },
      body: patchOf(shown, {
        name: values.text("name"),
        deletion_protection: values.flag("deletion_protection"),
        deliver_to: values.lines("deliver_to"),
      }),
    });
  return (
    <FormDialog title={`Settings of ${name}`} submit="Save" onSubmit={save} onClose={onClose}>
      <p>A new name does not change the release name, namespace or endpoint.</p>
      <NameField current={shown.name} />
      <DeliveryField current={shown.deliver_to} />
      <ProtectionField current={shown.deletion_protection} />
    </FormDialog>
  );
}

function ExpiryDialog({ instance, service, onClose }: Props): ReactNode {
  const { id, expires_at } = instance;
  const api = useApi();
  const [isForever, setForever] = useState(false);
  const [shorterTtl, setShorterTtl] = useState<string>();

  async function save(values: FormValues): Promise<void> {
    const ttl = isForever ? null : values.text("ttl");
    if (ttl && shortens(ttl, expires_at) && !(ttl === shorterTtl && values.flag("shorten"))) {
      setShorterTtl(ttl);
      throw invalidField("ttl", "This deletes the instance earlier than planned. Confirm it below.");
    }
    await api.patch("/api/v1/instances/{id}", { path: { id }, body: { ttl } });
  }

  return (
    <FormDialog title="Change expiry" submit="Save" onSubmit={save} onClose={onClose}>
      {expires_at ? (
        <p>
          The instance expires on <Time at={expires_at} exact />.{" "}
          {instance.deletion_protection
            ? "It is kept while it is protected."
            : `It is then deleted. ${dataOnDeletion(instance)}`}{" "}
          A new time to live replaces the remaining time; it is not added to it.
        </p>
      ) : (
        <p>The instance does not expire.</p>
      )}
      {!isForever && <TtlField service={service} required />}
      {!isForever && shorterTtl && (
        <Checkbox key={shorterTtl} name="shorten" label={`Delete the instance ${shorterTtl} from now`} />
      )}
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
