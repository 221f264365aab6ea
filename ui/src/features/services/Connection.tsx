import { type ReactNode, useState } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { CopyButton } from "@/components/Code";
import { ActionButton } from "@/components/Dialog";
import { Facts, Section } from "@/components/Page";
import { Status } from "@/components/Status";
import styles from "./services.module.css";

/** The endpoint and the outputs. Revealed values exist only in this component's state. */
export function Connection({ instance }: { instance: Schema<"InstanceDetail"> }): ReactNode {
  const api = useApi();
  const canReveal = useUnit().can("reveal_outputs");
  const [revealed, setRevealed] = useState<Map<string, string>>();
  const { id, endpoint, status } = instance;
  const names = Object.keys(instance.outputs);

  async function toggle(): Promise<void> {
    if (revealed) return setRevealed(undefined);
    const { outputs } = await api.get("/api/v1/instances/{id}/outputs", { path: { id } });
    setRevealed(new Map(Object.entries(outputs)));
  }

  function output(name: string): ReactNode {
    if (!revealed) return <Status icon="lock">Hidden</Status>;
    const value = revealed.get(name);
    return value === undefined ? (
      <span className="muted">Not set</span>
    ) : (
      <Copyable name={name} text={value} />
    );
  }

  if (!endpoint && names.length === 0) {
    const isPending = ["requested", "provisioning", "failed"].includes(status);
    return (
      <Section title="Connection">
        <p className="muted">
          {isPending ? "Available when the instance is ready." : "No endpoint or outputs."}
        </p>
      </Section>
    );
  }
  return (
    <Section title="Connection">
      <Facts
        items={[
          ["Endpoint", endpoint && <Copyable name="endpoint" text={endpoint} />],
          ...names.map((name): [string, ReactNode] => [name, output(name)]),
        ]}
      />
      {names.length > 0 && (
        <div className="row">
          {canReveal && (
            <ActionButton small label={revealed ? "Hide outputs" : "Reveal outputs"} onAction={toggle} />
          )}
          <span className="muted small">
            {canReveal
              ? "Each reveal is recorded in the audit log."
              : "Operators and admins can reveal outputs."}
          </span>
        </div>
      )}
    </Section>
  );
}

function Copyable({ name, text }: { name: string; text: string }): ReactNode {
  return (
    <span className={styles.copyable}>
      <code className="prose">{text}</code>
      <CopyButton text={text} label={`Copy ${name}`} />
    </span>
  );
}
