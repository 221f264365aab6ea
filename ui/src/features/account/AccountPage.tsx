import type { ReactNode } from "react";
import { UnitSlug, useApi, usePages } from "@/api/queries";
import { usePreferredUnit } from "@/app/UnitGate";
import { unitPath, useUser } from "@/app/user";
import { ActionButton } from "@/components/Dialog";
import { Link } from "@/components/Link";
import { Facts, Page, Section } from "@/components/Page";
import { Tag } from "@/components/Status";
import { PagedTable } from "@/components/Table";
import { None, Time } from "@/components/Time";
import { ChangePasswordForm } from "@/features/signin/PasswordForms";
import { ForgeLinks } from "./ForgeLinks";
import { TerraformLogins } from "./TerraformLogins";

export default function AccountPage(): ReactNode {
  const { me } = useUser();
  const unit = usePreferredUnit();
  const roles = me.memberships.map(({ slug, name, role }) => (
    <div key={slug} className="row">
      <Link href={unitPath(slug)}>{name}</Link>
      <Tag>{role}</Tag>
    </div>
  ));
  return (
    <Page title="Account">
      <div className="stack loose">
        <Facts
          items={[
            ["Name", me.display_name],
            ["Email", me.email],
            ["Installation", me.is_superadmin && <Tag>superadmin</Tag>],
            ["Business units", roles.length > 0 && <div className="stack tight">{roles}</div>],
          ]}
        />
        <Section
          title="Password"
          description="Changing it ends your other sessions. Users of single sign-on change it at their identity provider."
        >
          <ChangePasswordForm />
        </Section>
        <Sessions />
        <TerraformLogins />
        {unit && (
          <UnitSlug value={unit}>
            <ForgeLinks />
          </UnitSlug>
        )}
      </div>
    </Page>
  );
}

function Sessions(): ReactNode {
  const api = useApi();
  const sessions = usePages("/api/v1/sessions", {});
  return (
    <Section title="Sessions">
      <PagedTable
        label="Sessions"
        query={sessions}
        rowKey={({ id }) => id}
        columns={[
          {
            header: "Client",
            cell: ({ user_agent }) =>
              user_agent ? <span title={user_agent}>{clientName(user_agent)}</span> : <None />,
          },
          { header: "Address", cell: ({ address }) => address ?? <None />, secondary: true },
          { header: "Signed in", cell: (session) => <Time at={session.created_at} /> },
          {
            header: "Last refreshed",
            cell: (session) => <Time at={session.refreshed_at} />,
            secondary: true,
          },
          { header: "Expires", cell: (session) => <Time at={session.expires_at} />, secondary: true },
          {
            header: "",
            cell: ({ id, current }) =>
              current ? (
                <Tag tone="info">This browser</Tag>
              ) : (
                <ActionButton
                  label="End session"
                  onAction={() => api.delete("/api/v1/sessions/{id}", { path: { id } })}
                />
              ),
          },
        ]}
      />
    </Section>
  );
}

/** Browsers also name the browsers that they derive from, so the order matters. */
const BROWSERS = Object.entries({
  "Edg/": "Edge",
  "Firefox/": "Firefox",
  "Chrome/": "Chrome",
  "Safari/": "Safari",
});

function clientName(userAgent: string): string {
  return BROWSERS.find(([token]) => userAgent.includes(token))?.[1] ?? userAgent.split(" ")[0] ?? userAgent;
}
