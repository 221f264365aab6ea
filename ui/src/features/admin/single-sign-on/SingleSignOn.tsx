import { type ReactNode, useState } from "react";
import { useApi, useLoad } from "@/api/queries";
import { useUser } from "@/app/user";
import { Await } from "@/components/Await";
import { Command } from "@/components/Code";
import { SelectField, TextField } from "@/components/Fields";
import { FieldRow, Folded } from "@/components/Folded";
import { Form } from "@/components/Form";
import { Link } from "@/components/Link";
import { Section } from "@/components/Page";
import { Status } from "@/components/Status";
import { MappingField, ROLES } from "./MappingField";
import { loadSetup, type Name, save, type Setup, versionOf } from "./settings";

const METHODS = [
  ["local", "Password only"],
  ["both", "Single sign-on and password"],
  ["oidc", "Single sign-on only"],
] as const;

export function SingleSignOn(): ReactNode {
  const api = useApi();
  const query = useLoad(["single sign-on"], loadSetup);
  return (
    <Await query={query}>
      {(setup) => (
        <Form
          submit="Save"
          success="Saved"
          version={versionOf(setup)}
          onSubmit={(form) => save(api, setup, form)}
        >
          <Fields setup={setup} />
        </Form>
      )}
    </Await>
  );
}

function Fields({ setup: { values, stored, overridden, defaultRedirectUri } }: { setup: Setup }): ReactNode {
  const { units } = useUser();
  const isNew = values.provider === "local" && !values.issuer && !overridden.includes("provider");
  const [method, setMethod] = useState(isNew ? "both" : values.provider);
  const [redirectUri, setRedirectUri] = useState(values.redirect_uri);
  const required = method !== "local";
  const hasSecret = stored.client_secret?.configured;
  const field = (name: Name, label: string, hint?: string) => {
    const disabled = overridden.includes(name);
    return {
      name,
      label,
      disabled,
      defaultValue: values[name],
      hint: disabled ? "Set by an environment variable." : hint,
    };
  };
  return (
    <div className="stack loose">
      <Status>Single sign-on is {values.provider === "local" ? "off" : "on"}</Status>
      <Section
        title="1. Register Plumbline with your provider"
        description={
          <>
            Create a confidential OpenID Connect client with this redirect URL. The manual has{" "}
            <Link href="/manual/guides/access#vendor-setup">the steps for each vendor</Link>.
          </>
        }
      >
        <Command text={redirectUri || defaultRedirectUri} label="Copy redirect URL" />
      </Section>
      <Section
        title="2. Enter the client's details"
        description="Plumbline contacts the provider first, and saves nothing if that check fails."
      >
        <TextField
          {...field(
            "issuer",
            "Issuer URL",
            "Exactly as the provider states it, including any trailing slash.",
          )}
          placeholder="https://id.example.com/realms/acme"
          required={required}
          mono
        />
        <FieldRow>
          <TextField {...field("client_id", "Client ID")} required={required} mono />
          <TextField
            {...field(
              "client_secret",
              "Client secret",
              hasSecret ? "Leave it empty to keep the stored value." : undefined,
            )}
            type="password"
            autoComplete="new-password"
            required={required && !hasSecret}
          />
        </FieldRow>
        <Folded title="Scopes and redirect URL" open={Boolean(values.scopes || values.redirect_uri)}>
          <TextField
            {...field("scopes", "Scopes", "Separated by spaces.")}
            placeholder={String(stored.scopes?.default ?? "")}
            mono
          />
          <TextField
            {...field(
              "redirect_uri",
              "Redirect URL",
              "Only if a proxy serves the callback at another address.",
            )}
            placeholder={defaultRedirectUri}
            onChange={({ target }) => setRedirectUri(target.value.trim())}
            mono
          />
        </Folded>
        <Folded
          title="Trusted email domains and audiences"
          open={Boolean(values.trusted_email_domains || values.trusted_audiences)}
        >
          <TextField
            {...field(
              "trusted_email_domains",
              "Trusted email domains",
              "Separated by commas. Their addresses need no verification, so a user who can edit their address at the provider could take over an account.",
            )}
            placeholder="example.com"
            mono
          />
          <TextField
            {...field(
              "trusted_audiences",
              "Trusted audiences",
              "Separated by commas. Only if ID tokens have audiences besides the client ID.",
            )}
            mono
          />
        </Folded>
      </Section>
      <Section title="3. Give users their roles" description="Roles are updated at each sign-in.">
        <MappingField
          {...field("role_mapping", "", "For several business units, add a group once for each.")}
        />
        <TextField
          {...field("role_claim", "Groups claim")}
          placeholder={String(stored.role_claim?.default ?? "")}
          mono
        />
        <FieldRow>
          <SelectField
            {...field(
              "default_business_unit",
              "Default business unit",
              "For users who are in no mapped group.",
            )}
            options={[["", "None"], ...units.map(({ slug, name }) => [slug, name] as const)]}
          />
          <SelectField {...field("default_role", "Default role")} options={ROLES} />
        </FieldRow>
      </Section>
      <Section title="4. Choose how users sign in">
        <SelectField
          {...field(
            "provider",
            "Sign-in methods",
            method === "local"
              ? "Users without a password cannot sign in. The provider is checked when you turn single sign-on on."
              : "Passwords can be turned off after a user has signed in through the provider. Superadmins keep theirs.",
          )}
          defaultValue={method}
          onChange={({ target }) => setMethod(target.value)}
          options={METHODS}
        />
      </Section>
    </div>
  );
}
