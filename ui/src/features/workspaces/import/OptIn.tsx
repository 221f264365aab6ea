import { type ReactNode, useState } from "react";
import { useAction } from "@/api/actions";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { ErrorNotice } from "@/components/Await";
import { Button } from "@/components/Button";
import { Notice } from "@/components/Status";
import { count } from "@/text/format";

/** Offers runs from Git for the new workspaces of a connected repository. */
export function OptIn({ created }: { created: Schema<"ImportedWorkspace">[] }): ReactNode {
  const api = useApi();
  const wanted = created.filter(({ autoplan_disabled }) => !autoplan_disabled);
  const manual = created.length - wanted.length;
  const [done, setDone] = useState<{ warnings: string[] }>();
  const optIn = useAction(async () => {
    const warnings: string[] = [];
    for (const { id } of wanted) {
      const settings = await api.patch("/api/v1/workspaces/{id}/git", {
        path: { id },
        body: { webhook_enabled: true },
      });
      warnings.push(...settings.warnings);
    }
    setDone({ warnings: [...new Set(warnings)] });
  });
  const label = count(wanted.length, "workspace");
  return (
    <Notice
      tone={done?.warnings.length === 0 ? "good" : "warning"}
      title={done ? `Runs from Git are on for ${label}` : "Runs from Git are off for the new workspaces"}
      actions={
        !done &&
        wanted.length > 0 && (
          <Button variant="primary" isPending={optIn.isPending} onPress={() => optIn.run()}>
            Turn on for {label}
          </Button>
        )
      }
    >
      <div className="stack tight">
        <p>
          The repository is connected. Pushes and pull requests start runs only where Runs from Git is on.
        </p>
        {!done && wanted.length > 0 && (
          <p>
            Their plans run a pull request’s code with their variables and cloud credentials, before any
            review.
          </p>
        )}
        {manual > 0 && <p>This leaves out {count(manual, "workspace")} with autoplan disabled.</p>}
        {done?.warnings.map((warning) => (
          <p key={warning}>{warning}</p>
        ))}
        <ErrorNotice error={optIn.error} />
      </div>
    </Notice>
  );
}
