import type { ReactNode } from "react";
import { useApi, usePages } from "@/api/queries";
import { Empty } from "@/components/Await";
import { ActionButton } from "@/components/Dialog";
import { Section } from "@/components/Page";
import { PagedTable } from "@/components/Table";
import { Time } from "@/components/Time";

export function TerraformLogins(): ReactNode {
  const api = useApi();
  const logins = usePages("/api/v1/terraform-logins", {});
  return (
    <Section
      title="Terraform logins"
      description="API keys that act as you. Signing out everywhere or changing your password revokes them."
    >
      <PagedTable
        label="Terraform logins"
        query={logins}
        rowKey={({ id }) => id}
        empty={
          <Empty title="No active logins">
            Run <code>terraform login {location.host}</code> to use the cloud block.
          </Empty>
        }
        columns={[
          { header: "Business unit", cell: ({ business_unit }) => business_unit },
          { header: "Token", cell: ({ token_prefix }) => <code>{token_prefix}…</code>, secondary: true },
          { header: "Created", cell: (login) => <Time at={login.created_at} />, secondary: true },
          { header: "Last used", cell: (login) => <Time at={login.last_used_at} /> },
          { header: "Expires", cell: (login) => <Time at={login.expires_at} />, secondary: true },
          {
            header: "",
            cell: ({ id }) => (
              <ActionButton
                label="Revoke"
                onAction={() => api.delete("/api/v1/terraform-logins/{id}", { path: { id } })}
              />
            ),
          },
        ]}
      />
    </Section>
  );
}
