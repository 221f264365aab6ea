import { hexByte, randomHex } from "@/api/client";
import { startSession } from "@/api/session";
import { publicApi } from "@/api/transport";
import { localPath } from "@/text/urls";

const SECRET = "oidc-secret";
const NEXT = "oidc-next";

const ERRORS: Partial<Record<string, string>> = {
  "oidc-off": "Sign-in through an identity provider is not enabled.",
  "oidc-misconfigured": "The identity provider is misconfigured. Contact your Plumbline administrator.",
  "oidc-provider-away": "The identity provider is unavailable. Try again shortly.",
  "oidc-start-again": "This sign-in has expired or was already used. Sign in again.",
  "oidc-refused": "The identity provider's response was rejected. The reason is in the audit log.",
  "oidc-denied": "The identity provider denied access.",
  "oidc-email-unverified": "The identity provider has not verified your email address.",
  "oidc-account-linked": "The account with your email address is linked to another identity.",
  "oidc-account-disabled": "Your account is disabled.",
  "too-many-attempts": "Too many attempts. Try again in a minute.",
};

/** Leaves for the identity provider. Only this tab can redeem the resulting code, because only it has the secret. */
export async function beginOidc(next: string): Promise<void> {
  if (!isSecureContext) throw new Error("Single sign-on needs HTTPS.");
  const secret = randomHex();
  const digest = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(secret));
  sessionStorage.setItem(SECRET, secret);
  sessionStorage.setItem(NEXT, next);
  location.assign(
    `/api/v1/auth/oidc/login?challenge=${Array.from(new Uint8Array(digest), hexByte).join("")}`,
  );
}

export function returnPath(): string {
  return localPath(sessionStorage.getItem(NEXT));
}

export async function finishOidc(fragment: URLSearchParams): Promise<void> {
  const code = fragment.get("code");
  const secret = sessionStorage.getItem(SECRET);
  sessionStorage.removeItem(SECRET);
  if (!code) {
    const slug = fragment.get("error") ?? "";
    throw new Error(Object.hasOwn(ERRORS, slug) ? ERRORS[slug] : "Sign-in failed. Try again.");
  }
  if (!secret) throw new Error("This sign-in was not started in this browser tab. Sign in again.");
  await startSession(() =>
    publicApi.post("/api/v1/auth/oidc/token", { body: { code, browser_secret: secret, cookie: true } }),
  );
}
