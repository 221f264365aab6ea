"use strict";
(async () => {
  const said = document.getElementById("said");
  const reasons = {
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
  const given = new URLSearchParams(location.hash.slice(1));
  // Neither the history nor anybody looking at the screen keeps it.
  history.replaceState(null, "", location.pathname);
  const call = (method, path, token, body) => fetch("/api/v1" + path, {
    method,
    credentials: "omit",
    headers: Object.assign(
      body ? { "content-type": "application/json" } : {},
      token ? { authorization: "Bearer " + token } : {},
    ),
    body: body ? JSON.stringify(body) : undefined,
  });
  try {
    const code = given.get("code");
    if (!code) {
      said.textContent = reasons[given.get("error")] || "Sign-in failed. Try again.";
      return;
    }
    const traded = await call("POST", "/auth/oidc/token", null, { code });
    if (!traded.ok) {
      said.textContent = "The sign-in code is no longer valid. Sign in again.";
      return;
    }
    const token = (await traded.json()).access_token;
    const me = await (await call("GET", "/me", token)).json();
    await call("POST", "/auth/logout", token);
    said.textContent = "Sign-in succeeded" + (me.email ? " for " + me.email : "") +
      ". There is no web console yet. To use the CLI, run: plumb login";
  } catch {
    said.textContent = "Plumbline is unavailable. Try again shortly.";
  }
})();
