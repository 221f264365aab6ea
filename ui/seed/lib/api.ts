import { setTimeout as delay } from "node:timers/promises";
import createClient, { type Client } from "openapi-fetch";
import type { components, paths } from "../../src/api/schema";

export type Schemas = components["schemas"];
/** A client whose calls throw an `ApiError` for every error response. */
export type Api = Client<paths>;
export type Credentials = { email: string; password: string };

/** For a write that does not depend on the stored version. */
export const anyVersion = { "If-Match": "*" };

/** The `params` of a request to a path with an `{id}`. */
export const byId = (id: string) => ({ params: { path: { id } } });

export class ApiError extends Error {
  readonly status: number;

  constructor(request: Request, status: number, body: string) {
    super(`${request.method} ${new URL(request.url).pathname} returned ${status}: ${body}`);
    this.status = status;
  }
}

async function send(request: Request): Promise<Response> {
  const response = await fetch(request.clone());
  if (response.ok) return response;
  const body = await response.text();
  // Concurrent runs are polled by one user, which can exceed the request rate limit.
  if (response.status === 429 && !request.url.includes("/auth/")) {
    await delay(1000 * Number(response.headers.get("Retry-After") ?? 1));
    return send(request);
  }
  throw new ApiError(request, response.status, body);
}

/** A client for an access token or API key, or an unauthenticated client. */
export function connect(url: string, token?: string, unit?: string): Api {
  const headers = { Authorization: token && `Bearer ${token}`, "X-Business-Unit": unit };
  return createClient<paths>({ baseUrl: url, headers, fetch: send });
}

/** The body of a response. */
export async function data<T>(call: Promise<{ data?: T; response: Response }>): Promise<T> {
  const { data, response } = await call;
  if (data === undefined) throw new Error(`${response.url} returned no body`);
  return data;
}

/** Signs in and returns a client for one business unit. */
export async function apiAs(url: string, { email, password }: Credentials, unit?: string): Promise<Api> {
  const tokens = await data(connect(url).POST("/api/v1/auth/token", { body: { email, password } }));
  return connect(url, tokens.access_token, unit);
}
