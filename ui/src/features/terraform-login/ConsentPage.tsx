import type { ReactNode } from "react";
import { apiOf } from "@/api/client";
import { useSearch } from "@/app/location";
import { usePreferredUnit } from "@/app/UnitGate";
import { useUser } from "@/app/user";
import { Command } from "@/components/Code";
import { SelectField } from "@/components/Fields";
import { Form } from "@/components/Form";
import { Link } from "@/components/Link";
import { Page } from "@/components/Page";
import { Notice } from "@/components/Status";

export default function ConsentPage(): ReactNode {
  const { me, units } = useUser();
  const preferred = usePreferredUnit();
  const [search] = useSearch();
  const body = {
    client_id: search.client_id ?? "",
    response_type: search.response_type ?? "",
    redirect_uri: search.redirect_uri ?? "",
    state: search.state ?? "",
    code_challenge: search.code_challenge ?? "",
    code_challenge_method: search.code_challenge_method ?? "",
  };

  // The server validates the redirect URI, so only its response is followed.
  async function approve(unit: string): Promise<void> {
    const { redirect_url } = await apiOf(unit).post("/api/v1/terraform-logins", { body });
    location.replace(redirect_url);
  }

  return (
    <Page title="Terraform login">
      {Object.values(body).includes("") ? (
        <div className="stack">
          <p>
            This URL is incomplete. Start the login in your terminal, and open the whole URL that it prints.
          </p>
          <Command text={`terraform login ${location.host}`} />
        </div>
      ) : units.length === 0 ? (
        <Notice tone="warning" title="You are not a member of any business unit">
          Ask an admin to add you, and log in again.
        </Notice>
      ) : (
        <Form
          submit="Allow"
          onSubmit={(values) => approve(values.text("unit"))}
          actions={<Link href="/">Cancel</Link>}
        >
          <p>
            Terraform on this computer asks for an API key that acts as <strong>{me.email}</strong> for 30
            days. The key has your role and grants, so it can approve runs if you can. You can revoke it on
            your account page. Neither <code>terraform logout</code> nor removal at your identity provider
            revokes it.
          </p>
          <SelectField
            name="unit"
            label="Business unit"
            hint="The organization in your cloud block. Terraform keeps one key per host."
            options={units.map(({ slug }) => slug)}
            defaultValue={preferred}
          />
          <Notice tone="warning">
            Continue only if you have just run <code>terraform login</code> or <code>tofu login</code>{" "}
            yourself.
          </Notice>
        </Form>
      )}
    </Page>
  );
}
