import type { Schema } from "./types";

/** The generated type does not allow the additional fields that depend on the problem's type. */
type Problem = Partial<Pick<Schema<"Problem">, "type" | "title" | "detail">> & Record<string, unknown>;

/** A failed request. Status 0 means that no response arrived. */
export class ApiError extends Error {
  readonly slug: string;
  /** The request field that the error is about. */
  readonly field?: string;

  constructor(
    readonly status: number,
    readonly problem: Problem,
    readonly requestId?: string,
    readonly retryAfterSeconds?: number,
  ) {
    super(problem.detail ?? problem.title ?? `The server responded with HTTP ${status}.`);
    this.slug = problem.type?.split(":").at(-1) ?? "";
    this.field = typeof problem.field === "string" ? problem.field : undefined;
  }

  /** `body` is anything that the server or a proxy in front of it sent. */
  static of(response: Response, body: unknown): ApiError {
    return new ApiError(
      response.status,
      typeof body === "object" && body !== null && "type" in body ? (body as Problem) : {},
      response.headers.get("x-request-id") ?? undefined,
      Number(response.headers.get("retry-after")) || undefined,
    );
  }

  get isOutage(): boolean {
    return [0, 502, 503, 504].includes(this.status);
  }
}

/** An input that the console refuses before sending it. A form shows it at the field. */
export function invalidField(field: string, detail: string): ApiError {
  return new ApiError(422, { field, detail });
}

export function hasStatus(error: unknown, ...statuses: number[]): error is ApiError {
  return error instanceof ApiError && statuses.includes(error.status);
}

/** Whether the same request can succeed later. */
export function isTemporary(error: unknown): error is ApiError {
  return error instanceof ApiError && (error.isOutage || error.status === 429);
}
