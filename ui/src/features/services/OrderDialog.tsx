import { type ReactNode, useState } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useGoTo } from "@/app/location";
import { useUnit } from "@/app/user";
import { FormDialog } from "@/components/Dialog";
import type { FormValues } from "@/components/formValues";
import { Notice } from "@/components/Status";
import { schemaOf, sizesOf } from "./catalog";
import { DeliveryField } from "./Deliveries";
import { NameField, ProtectionField, SizeField, TtlField } from "./fields";
import { InputFields } from "./InputFields";
import { atInput, inputsOf, readInputs } from "./inputs";

interface Props {
  service: Schema<"ServiceView">;
  onClose(): void;
}

export function OrderDialog({ service: { name, definition, notices }, onClose }: Props): ReactNode {
  const [api, unit, goTo] = [useApi(), useUnit(), useGoTo()];
  const [size, setSize] = useState(sizesOf(definition)[0]?.[0] ?? "");
  const schema = schemaOf(definition);

  async function order(values: FormValues): Promise<void> {
    const body = {
      service_type: name,
      size,
      name: values.optional("name"),
      ttl: values.optional("ttl"),
      inputs: readInputs(schema, values),
      deliver_to: values.lines("deliver_to"),
      deletion_protection: values.flag("deletion_protection"),
    };
    const { id } = await api.post("/api/v1/instances", { body }).catch((error: unknown) => {
      throw atInput(error, inputsOf(schema));
    });
    goTo(unit.path(`services/instances/${id}`));
  }

  return (
    <FormDialog title={`Order ${name}`} submit="Order instance" onSubmit={order} onClose={onClose}>
      <p className="muted">{definition.description}</p>
      {notices?.map(({ code, summary }) => (
        <Notice key={code} tone="warning">
          {summary}
        </Notice>
      ))}
      <NameField />
      <SizeField service={definition} value={size} onChange={setSize} />
      <TtlField service={definition} />
      <DeliveryField />
      <ProtectionField />
      <InputFields service={definition} size={size} />
    </FormDialog>
  );
}
