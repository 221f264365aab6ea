// The access token stays in this module. The refresh token is an HttpOnly cookie that all tabs share.

import { ApiError, hasStatus } from "./errors";
import { createSignal } from "./signal";
import { publicApi } from "./transport";
import type { Schema } from "./types";

const REFRESH_MARGIN_SECONDS = 30;
/** Time for the response of the tab that won a refresh to set the new cookie. */
const RACE_PAUSE_MS = 500;

/** `expired` is a session that ended without the user signing out. */
export const sessionStatus = createSignal<"unknown" | "active" | "signed-out" | "expired">("unknown");

let access: { token: string; refreshAt: number } | undefined;
let refreshing: Promise<string> | undefined;

// A sign-in or sign-out in another tab replaces the cookie, so this tab's token and data may be another user's.
const otherTabs = new BroadcastChannel("session");
otherTabs.onmessage = () => location.reload();

/** A token for the next request. Pass a token that the API rejected to get another. */
export async function accessToken(rejected?: string): Promise<string> {
  if (access && access.token !== rejected && Date.now() < access.refreshAt) return access.token;
  if (sessionStatus.get() === "expired") throw sessionEnded();
  // Using a refresh token twice ends the session, so tabs take turns. Browsers offer no locks over plain HTTP.
  refreshing ??= Promise.resolve(navigator.locks?.request("refresh", () => refresh()) ?? refresh()).finally(
    () => {
      refreshing = undefined;
    },
  );
  return refreshing;
}

export async function startSession(signIn: () => Promise<Schema<"TokenPair">>): Promise<void> {
  // A refresh that is refused later would delete the new cookie.
  await refreshing?.catch(() => undefined);
  keep(await signIn());
  otherTabs.postMessage("changed");
}

/** Call this once the API has ended the session. It discards everything that was loaded. */
export function endSession(): void {
  access = undefined;
  sessionStatus.set("signed-out");
  otherTabs.postMessage("changed");
}

async function refresh(mayRetry = true): Promise<string> {
  try {
    return keep(await publicApi.post("/api/v1/auth/refresh", { body: { cookie: true } }));
  } catch (error) {
    if (!hasStatus(error, 401)) throw error;
    if (mayRetry && error.slug === "refresh-raced") {
      await new Promise((resolve) => setTimeout(resolve, RACE_PAUSE_MS));
      return refresh(false);
    }
    access = undefined;
    if (sessionStatus.get() === "active") sessionStatus.set("expired");
    if (sessionStatus.get() === "unknown") sessionStatus.set("signed-out");
    throw sessionEnded();
  }
}

function sessionEnded(): ApiError {
  return new ApiError(401, { detail: "Your session has ended. Sign in again." });
}

function keep({ access_token, expires_in }: Schema<"TokenPair">): string {
  const seconds = Math.max(expires_in - REFRESH_MARGIN_SECONDS, expires_in / 2);
  access = { token: access_token, refreshAt: Date.now() + seconds * 1000 };
  sessionStatus.set("active");
  return access_token;
}
