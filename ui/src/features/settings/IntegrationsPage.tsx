import type { ReactNode } from "react";
import { useUnit } from "@/app/user";
import { Link } from "@/components/Link";
import { Facts, Page } from "@/components/Page";
import { IntegrationSection } from "./IntegrationSection";
import styles from "./Settings.module.css";

export function Integrations(): ReactNode {
  const { path, slug } = useUnit();
  return (
    <Page
      title="Integrations"
      description={
        <p>
          The services that this business unit is connected to.{" "}
          <Link href={path("policies", { tab: "gates" })}>Gates</Link>,{" "}
          <Link href={path("drift")}>drift checks</Link> and{" "}
          <Link href={path("inventory")}>inventory scans</Link> have their settings on their own pages.
        </p>
      }
    >
      <div className={styles.ruled}>
        <IntegrationSection name="slack" />
        <IntegrationSection name="teams" />
        <IntegrationSection name="smtp" />
        <IntegrationSection name="notification" />
        <IntegrationSection name="webhook">
          <Facts
            items={[
              [
                "Delivery URL",
                <>
                  <code>{`${location.origin}/api/v1/webhooks/FORGE/${slug}`}</code>
                  <p className="muted small">Replace FORGE with github, gitlab, forgejo or gitea.</p>
                </>,
              ],
            ]}
          />
        </IntegrationSection>
        <IntegrationSection name="infracost" />
        <IntegrationSection name="infra-repo" />
        <IntegrationSection name="promotion" />
      </div>
    </Page>
  );
}
