// Reads, checks and saves the runtime settings of single sign-on. The form's fields are named after their keys.

import { hasStatus, invalidField } from "@/api/errors";
import { type Api, send } from "@/api/transport";
import type { Schema } from "@/api/types";
import type { FormValues } from "@/components/formValues";
import { mappingOf, type MappingRow, rowsOf } from "./mapping";

/** In the order of saving: a value that is refused must not leave half of a new provider in effect. */
const NAMES = [
  "role_mapping",
  "role_claim",
  "default_business_unit",
  "default_role",
  "trusted_email_domains",
  "trusted_audiences",
  "scopes",
  "redirect_uri",
  "client_secret",
  "client_id",
  "issuer",
  "provider",
] as const;
export type Name = (typeof NAMES)[number];
type Values = Record<Name, string>;

/** The settings that only a real sign-in proves. */
const CONNECTION: Name[] = ["issuer", "client_id", "redirect_uri", "scopes"];
const RECENT_SIGN_INS = 200;

export interface Setup {
  /** What is in effect. Empty for the client secret, and for an optional text that has its default. */
  values: Values;
  stored: Partial<Record<Name, Schema<"SettingView">>>;
  /** Set by environment variables, so saving them would have no effect. */
  overridden: Name[];
  defaultRedirectUri: string;
}

const keyOf = (name: Name) => (name === "provider" ? "auth.provider" : `auth.oidc.${name}`);

export function isSingleSignOnKey(key: string): boolean {
  return NAMES.some((name) => keyOf(name) === key);
}

function byName<T>(valueOf: (name: Name) => T): Record<Name, T> {
  return Object.fromEntries(NAMES.map((name) => [name, valueOf(name)])) as Record<Name, T>;
}

export async function loadSetup(api: Api, signal: AbortSignal): Promise<Setup> {
  const [settings, { overrides, default_redirect_uri }] = await Promise.all([
    api.get("/api/v1/runtime-config", { signal }),
    api.get("/api/v1/admin/single-sign-on", { signal }),
  ]);
  const stored = byName((name) => settings[keyOf(name)]);
  const values = byName((name) => {
    const setting = stored[name];
    const isShown = setting?.configured || setting?.type === "word";
    return String(overrides[keyOf(name)] ?? (isShown ? (setting?.value ?? "") : ""));
  });
  return {
    values: { ...values, role_mapping: mappingOf(rowsOf(values.role_mapping)) },
    stored,
    overridden: NAMES.filter((name) => keyOf(name) in overrides),
    defaultRedirectUri: default_redirect_uri,
  };
}

/** The versions of all settings, as one version of the form. */
export function versionOf({ stored }: Setup): string {
  return NAMES.map((name) => stored[name]?.version ?? 0).join();
}

/** Saves the changed settings, unless a check shows that they could lock users out. */
export async function save(api: Api, setup: Setup, form: FormValues): Promise<void> {
  const next = byName((name) => {
    if (setup.overridden.includes(name)) return setup.values[name];
    return name === "role_mapping" ? mappingOf(JSON.parse(form.raw(name)) as MappingRow[]) : form.text(name);
  });
  const changed = NAMES.filter((name) => next[name] !== setup.values[name]);
  if (next.provider === "oidc") await requireSignIn(api, setup, changed);
  const needsCheck = changed.some((name) => [...CONNECTION, "client_secret", "provider"].includes(name));
  // Allowing passwords again must work while the provider is down.
  const isFallback = setup.values.provider === "oidc" && changed.join() === "provider";
  if (next.provider !== "local" && needsCheck && !isFallback) await checkProvider(api, setup, next);

  // After a conflict, the form has one setting's ETag, and the user has chosen to overwrite.
  const seen = String(form.version).split(",");
  for (const name of changed) {
    const version = seen.length === NAMES.length ? Number(seen[NAMES.indexOf(name)]) : "*";
    const [target, value] = [{ path: { key: keyOf(name) }, version }, next[name]];
    try {
      if (value) await api.put("/api/v1/runtime-config/{key}", { ...target, body: { value } });
      else await api.delete("/api/v1/runtime-config/{key}", target);
    } catch (error) {
      throw hasStatus(error, 422) ? invalidField(name, error.message.replace(/^`?value`?: /i, "")) : error;
    }
  }
}

/** Passwords are turned off only for a connection through which a user has signed in. */
async function requireSignIn(api: Api, { values, stored }: Setup, changed: Name[]): Promise<void> {
  if (!changed.some((name) => CONNECTION.includes(name))) {
    if (values.provider === "oidc") return;
    const changes = [...CONNECTION, "client_secret" as const].flatMap(
      (name) => stored[name]?.updated_at ?? [],
    );
    const from = changes.sort((a, b) => Date.parse(b) - Date.parse(a))[0];
    const { items } = await api.get("/api/v1/audit", {
      query: { action: "session.login", from, limit: RECENT_SIGN_INS },
    });
    if (items.some(({ details }) => (details as { method?: unknown }).method === "oidc")) return;
  }
  throw invalidField(
    "provider",
    "No user has recently signed in with these provider settings. Save them with both methods, sign in through the provider in a private window, and then turn passwords off.",
  );
}

async function checkProvider(api: Api, setup: Setup, next: Values): Promise<void> {
  const isNewClient = next.issuer !== setup.values.issuer || next.client_id !== setup.values.client_id;
  if (isNewClient && !next.client_secret && !setup.overridden.includes("client_secret")) {
    throw invalidField("client_secret", "Enter the secret again when the issuer or the client ID changes.");
  }
  const { check_ticket } = await api.get("/api/v1/admin/single-sign-on");
  const body = {
    ticket: check_ticket,
    issuer: next.issuer,
    client_id: next.client_id,
    client_secret: next.client_secret || undefined,
    redirect_uri: next.redirect_uri || setup.defaultRedirectUri,
  };
  // The sign-in function serves this route, so it is not in the OpenAPI document.
  await send({ method: "post", path: "/api/v1/auth/oidc/check", options: { body } });
}
