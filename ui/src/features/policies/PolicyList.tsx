import type { ReactNode } from "react";
import { POLL_ACTIVE_MS, POLL_LIST_MS, useApi, usePages, useRead } from "@/api/queries";
import { useUnit } from "@/app/user";
import { Empty } from "@/components/Await";
import { LinkButton } from "@/components/Button";
import { ActionButton } from "@/components/Dialog";
import { Link } from "@/components/Link";
import { Facts, Section } from "@/components/Page";
import { PagedTable } from "@/components/Table";
import { Time } from "@/components/Time";
import { Applicability, GateNotice, PolicyStatus, SEVERITIES } from "./PolicyStatus";

export function PolicyList(): ReactNode {
  const unit = useUnit();
  const api = useApi();
  const canEdit = unit.can("administer_gates");
  const policies = usePages(
    "/api/v1/policies",
    {},
    { poll: (all) => (all?.some(({ check }) => check.status === "waiting") ? POLL_ACTIVE_MS : POLL_LIST_MS) },
  );
  return (
    <div className="stack loose">
      <GateNotice />
      <Section
        title="Your policies"
        description="Rego rules that check each plan. Runs use the newest valid version."
        actions={
          canEdit && (
            <LinkButton variant="primary" icon="plus" href={unit.path("policies/new")}>
              New policy
            </LinkButton>
          )
        }
      >
        <PagedTable
          label="Policies"
          query={policies}
          rowKey={({ id }) => id}
          managed={{ section: "policies" }}
          empty={<Empty title="No policies">A policy can block a plan, or warn its reviewers.</Empty>}
          columns={[
            {
              header: "Name",
              cell: ({ id, name, description }) => (
                <>
                  <Link href={unit.path(`policies/${id}`)} className="prose">
                    {name}
                  </Link>
                  {description && <p className="muted small prose">{description}</p>}
                </>
              ),
            },
            { header: "Status", cell: (policy) => <PolicyStatus policy={policy} /> },
            { header: "Severity", cell: ({ severity }) => SEVERITIES[severity] },
            { header: "Applies to", secondary: true, cell: (policy) => <Applicability policy={policy} /> },
            {
              header: "Version",
              secondary: true,
              cell: ({ version, version_in_use: used, enabled }) => (
                <>
                  {version}
                  {enabled && used && used !== version && <span className="muted"> (runs use {used})</span>}
                </>
              ),
            },
            { header: "Saved", secondary: true, cell: ({ changed_at }) => <Time at={changed_at} /> },
            canEdit && {
              header: "",
              cell: ({ id, name, enabled, version }) => (
                <ActionButton
                  small
                  label={enabled ? "Disable" : "Enable"}
                  aria-label={`${enabled ? "Disable" : "Enable"} ${name}`}
                  onAction={() =>
                    api.put("/api/v1/policies/{id}", { path: { id }, version, body: { enabled: !enabled } })
                  }
                />
              ),
            },
          ]}
        />
      </Section>
      <OtherPolicies />
    </div>
  );
}

function OtherPolicies(): ReactNode {
  const enabled = useUnit().can("read_integrations");
  const gate = useRead("/api/v1/integrations/opa", {}, { enabled }).data;
  const bundled = useRead("/api/v1/policies/gate", {}).data?.bundled;
  if (!gate || !bundled) return null;
  return (
    <Section title="Other policies" description="These are configured on the Gates tab.">
      <Facts
        items={[
          [
            "Bundled policies",
            bundled.length > 0
              ? bundled.map(({ name, severity, description }) => (
                  <p key={name} className="prose">
                    <code>{name}</code> ({severity}): {description}
                  </p>
                ))
              : "Off",
          ],
          [
            "Policy repository",
            gate.repo_url ? (
              <>
                <code>{gate.repo_url}</code> at <code>{gate.repo_ref}</code>, with severity{" "}
                {gate.git_severity}
              </>
            ) : (
              "None"
            ),
          ],
        ]}
      />
    </Section>
  );
}
