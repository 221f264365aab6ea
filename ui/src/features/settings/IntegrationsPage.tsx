import type { ReactNode } from "react";
import { useUnit } from "@/app/user";
import { Link } from "@/components/Link";
import { Page } from "@/components/Page";
import { IntegrationSection } from "./IntegrationSection";
import styles from "./Settings.module.css";

export function Integrations(): ReactNode {
  const { path } = useUnit();
  return (
    <Page
      title="Integrations"
      description={
        <p>
          See also the settings of <Link href={path("rules", { tab: "gates" })}>gates</Link>,{" "}
          <Link href={path("drift", { tab: "settings" })}>drift checks</Link> and{" "}
          <Link href={path("inventory", { tab: "settings" })}>inventory scans</Link>, and the{" "}
          <Link href={path("repositories", { tab: "webhook" })}>Git webhook URLs</Link>.
        </p>
      }
    >
      <div className={styles.ruled}>
        <IntegrationSection name="slack" />
        <IntegrationSection name="teams" />
        <IntegrationSection name="smtp" />
        <IntegrationSection name="notification" />
        <IntegrationSection name="webhook" />
        <IntegrationSection name="infracost" />
        <IntegrationSection name="infra-repo" />
        <IntegrationSection name="promotion" />
      </div>
    </Page>
  );
}
