import { type ReactNode, useState } from "react";
import { hasStatus } from "@/api/errors";
import { POLL_ACTIVE_MS, useApi, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useParam } from "@/app/location";
import { useUnit } from "@/app/user";
import { Await } from "@/components/Await";
import { LinkButton } from "@/components/Button";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { Facts, Page } from "@/components/Page";
import { Notice, Tag } from "@/components/Status";
import { PolicyEditor } from "./PolicyEditor";
import { Applicability, GateNotice, PolicyStatus } from "./PolicyStatus";
import { Warnings } from "./Results";
import { useVersions, Versions } from "./Versions";

export default function PolicyPage(): ReactNode {
  const id = useParam("id");
  const unit = useUnit();
  const query = useRead(
    "/api/v1/policies/{id}",
    { path: { id } },
    { poll: (policy) => policy?.check.status === "waiting" && POLL_ACTIVE_MS },
  );
  const versions = useVersions(id);
  const [restores, setRestores] = useState(0);
  const isMissing = hasStatus(query.error, 404);
  // The versions of a deleted policy remain.
  const isDeleted = isMissing && versions.data !== undefined;
  const policy = isMissing ? undefined : query.data;
  return (
    <Page
      title={policy?.name ?? (isDeleted ? "Deleted policy" : "Policy")}
      crumbs={[["Policies", unit.path("rules", { tab: "policies" })]]}
      status={
        policy && (
          <>
            <PolicyStatus policy={policy} />
            <Tag>Version {policy.version}</Tag>
          </>
        )
      }
      description={
        policy &&
        !unit.can("administer_gates") &&
        [`Severity: ${policy.severity}`, policy.description].filter(Boolean).join(" · ")
      }
      actions={
        <>
          {unit.can("view_audit") && (
            <LinkButton href={unit.path("audit", { resource_id: id })}>Audit log</LinkButton>
          )}
          {policy && unit.can("administer_gates") && <DeleteButton policy={policy} />}
        </>
      }
    >
      {isDeleted ? (
        <Notice>
          This policy was deleted, and runs no longer evaluate it. Restoring a version brings it back.
        </Notice>
      ) : (
        <Await query={query}>
          {(policy) => (
            <>
              <GateNotice />
              <Validation policy={policy} />
              {policy.check.status !== "refused" && (
                <Facts items={[["Applies to", <Applicability key="applicability" policy={policy} />]]} />
              )}
              <PolicyEditor key={restores} policy={policy} />
            </>
          )}
        </Await>
      )}
      {(policy || isDeleted) && (
        <Versions
          id={id}
          query={versions}
          isDeleted={isDeleted}
          onRestore={() => setRestores(restores + 1)}
        />
      )}
    </Page>
  );
}

function Validation({ policy }: { policy: Schema<"Policy"> }): ReactNode {
  const { check, version, version_in_use: used, enabled } = policy;
  if (check.status === "refused") {
    return (
      <Notice tone="danger" title={`Version ${version} is not valid`}>
        {enabled && used ? `Runs use version ${used}.` : "Runs do not evaluate this policy."}
        {enabled &&
          !used &&
          policy.severity === "block" &&
          " The policy gate fails until you correct or disable it."}
      </Notice>
    );
  }
  if (check.status === "waiting" && check.reason) {
    return (
      <Notice tone="warning" title="Validation could not run and is being retried">
        {check.reason}
      </Notice>
    );
  }
  return <Warnings texts={check.warnings} />;
}

function DeleteButton({ policy: { id, name } }: { policy: Schema<"Policy"> }): ReactNode {
  const api = useApi();
  return (
    <DialogButton label="Delete">
      {(close) => (
        <FormDialog
          title={`Delete ${name}?`}
          submit="Delete policy"
          danger
          onClose={close}
          onSubmit={() => api.delete("/api/v1/policies/{id}", { path: { id } })}
        >
          <p>
            Runs stop evaluating this policy. Its versions are kept: to restore one, follow the policy's link
            in the audit log.
          </p>
        </FormDialog>
      )}
    </DialogButton>
  );
}
