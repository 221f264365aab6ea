import createClient from "openapi-fetch";
import { parseJson } from "@/text/json";
import { ApiError } from "./errors";
import type { paths } from "./schema";
import { createSignal } from "./signal";
import { withSlot } from "./slots";
import type { Arguments, Method, Options, PathOf, Result, Version } from "./types";

const TIMEOUT_MS = 60_000;

/** False from a request that found the API down until the next one that gets through. */
export const isReachable = createSignal(true);

export interface Call {
  method: Method;
  path: string;
  options: {
    path?: object;
    query?: object;
    body?: unknown;
    version?: Version;
    signal?: AbortSignal;
    idempotencyKey?: string;
  };
}

export interface Reply<T = unknown> {
  data: T;
  etag?: string;
  isNotModified: boolean;
}

type Verb<M extends Method> = <P extends PathOf<M>>(
  path: P,
  ...options: Arguments<Options<P, M>>
) => Promise<Result<P, M>>;

/** Each method returns the response body or throws an `ApiError`. */
export type Api = { [M in Method]: Verb<M> } & {
  /** Like `get`, for an object whose version is only in its `ETag`. */
  getWithEtag<P extends PathOf<"get">>(path: P, ...options: Arguments<Options<P>>): Promise<Reply<Result<P>>>;
};

/** Gives the OpenAPI document's types to a function that sends requests. */
export function typed(sendCall: (call: Call) => Promise<Reply>): Api {
  const verb =
    (method: Method) =>
    async (path: string, options = {}) =>
      (await sendCall({ method, path, options })).data;
  return {
    get: verb("get"),
    post: verb("post"),
    put: verb("put"),
    patch: verb("patch"),
    delete: verb("delete"),
    getWithEtag: (path: string, options = {}) => sendCall({ method: "get", path, options }),
  } as unknown as Api;
}

const request = createClient<paths>().request as (
  method: Method,
  path: string,
  init: object,
) => Promise<{ data?: string; error?: unknown; response: Response }>;

/** Sends one request with the given headers, and nothing else. */
export function send(call: Call, headers: Record<string, string | undefined> = {}): Promise<Reply> {
  return withSlot(() => sendNow(call, headers));
}

async function sendNow(
  { method, path, options }: Call,
  headers: Record<string, string | undefined>,
): Promise<Reply> {
  const { body, version, signal } = options;
  const timeout = AbortSignal.timeout(TIMEOUT_MS);
  const { data, error, response } = await request(method, path, {
    params: { path: options.path, query: options.query },
    body,
    ...(body instanceof Blob && { bodySerializer: () => body }),
    headers: { ...headers, "If-Match": typeof version === "number" ? `"v${version}"` : version },
    signal: signal ? AbortSignal.any([signal, timeout]) : timeout,
    cache: "no-store",
    parseAs: "text",
  }).catch((cause: unknown) => {
    if (signal?.aborted) throw cause;
    isReachable.set(false);
    throw new ApiError(0, { detail: "Plumbline cannot be reached." });
  });
  const isNotModified = response.status === 304;
  const failure = response.ok || isNotModified ? undefined : ApiError.of(response, error);
  isReachable.set(!failure?.isOutage);
  if (failure) throw failure;
  return {
    data: data ? parseJson(data) : undefined,
    etag: response.headers.get("etag") ?? undefined,
    isNotModified,
  };
}

/** For the routes that need no access token. */
export const publicApi: Api = typed(send);
