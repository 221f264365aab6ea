// The results of the discovery and import tasks, which the OpenAPI document leaves untyped.

import type { UseQueryResult } from "@tanstack/react-query";
import { taskResult } from "@/api/actions";
import { useLoad } from "@/api/queries";
import type { Schema } from "@/api/types";

/** What a candidate and the workspace made from it have in common. */
export interface Root {
  path: string;
  name: string;
  environment: string;
  environment_guessed: boolean;
  var_files: string[];
  backend: { location: string; is_foreign: boolean } | null;
  warnings: string[];
}

export interface Candidate extends Root {
  aws_account_id: string;
  region: string;
  kind: Schema<"WorkspaceKind">;
  tool: Schema<"Tool">;
  terraform_workspace: string | null;
  already_imported: boolean;
}

export interface Skipped {
  path: string;
  reason: string;
}

export interface Discovered {
  repo_url: string;
  ref: string;
  commit_sha: string;
  candidates: Candidate[];
  errors: Skipped[];
  skipped: Skipped[];
}

export interface Imported {
  created: (Root & { id: string })[];
  skipped: Skipped[];
}

export type Login = Pick<Schema<"DiscoverRequest">, "username" | "token">;

export function useTaskResult<T>(id: string): UseQueryResult<T> {
  return useLoad(["task result", id], (api) => taskResult<T>(api, { task_id: id }), { immutable: true });
}
