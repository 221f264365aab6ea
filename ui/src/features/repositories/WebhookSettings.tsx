import type { ReactNode } from "react";
import { useUnit } from "@/app/user";
import { CopyButton } from "@/components/Code";
import { Section } from "@/components/Page";
import { Table } from "@/components/Table";
import { IntegrationSection } from "@/features/settings/IntegrationSection";
import { FORGES, WEBHOOK_EVENTS } from "./repositories";

export function WebhookSettings(): ReactNode {
  const { slug } = useUnit();
  const urlOf = (forge: string) => `${location.origin}/api/v1/webhooks/${forge}/${slug}`;
  return (
    <div className="stack loose">
      <IntegrationSection name="webhook" />
      <Section
        title="Manual setup"
        description="Connecting a repository registers its webhook. If the credential may not do that, add a webhook with the secret and the content type application/json. After you change the secret, connect each repository again or edit its webhook."
      >
        <Table
          label="Webhook URLs"
          stacked
          rows={Object.keys(WEBHOOK_EVENTS) as (keyof typeof WEBHOOK_EVENTS)[]}
          rowKey={(forge) => forge}
          columns={[
            { header: "Git host", cell: (forge) => FORGES[forge] },
            {
              header: "URL",
              cell: (forge) => (
                <>
                  <code className="prose">{urlOf(forge)}</code>{" "}
                  <CopyButton text={urlOf(forge)} label={`Copy the URL for ${FORGES[forge]}`} />
                </>
              ),
            },
            { header: "Events", cell: (forge) => WEBHOOK_EVENTS[forge] },
          ]}
        />
      </Section>
    </div>
  );
}
