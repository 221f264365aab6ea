import type { Schema } from "@/api/types";

/** A candidate, or the workspace that was made from it. */
export type Root = Schema<"Candidate" | "ImportedWorkspace">;

export type Login = Pick<Schema<"DiscoverRequest">, "username" | "token">;
