import { useAll } from "@/api/queries";
import type { Schema } from "@/api/types";

export type Repository = Schema<"Repository">;
export type Forge = Schema<"ForgeKind">;

export const FORGES: Record<Forge, string> = {
  github: "GitHub",
  gitlab: "GitLab",
  forgejo: "Forgejo or Gitea",
  none: "Plain Git",
};

export const APPLY_MODES: Record<Schema<"ApplyMode">, string> = {
  after_merge: "Apply after merge",
  before_merge: "Also allow apply before merge",
  plan_only: "Plan only",
};

export const WEBHOOK_EVENTS: Record<Exclude<Forge, "none">, string> = {
  github: "Pushes, pull requests, issue comments, pull request reviews",
  gitlab: "Push events, merge request events, comments",
  forgejo: "Push, pull request, pull request synchronized, pull request comment, pull request reviewed",
};

/** At version 1, the repository was only recorded for a workspace. */
export function isConnected(repository: Repository): boolean {
  return repository.version > 1;
}

/** The host and path, which are the same in a repository's SSH and HTTPS URLs. */
export function keyOf(url: string): string {
  return url
    .trim()
    .toLowerCase()
    .replace(
      /^\w+:\/\/(?:[^/@]*@)?([^/:]+)(?::\d+)?|^[^/@]*@([^/:]+):\/?/,
      (_, host?: string, scpHost?: string) => host ?? `${scpHost}/`,
    )
    .replace(/^(ssh\.(?=github\.com\/)|altssh\.(?=gitlab\.com\/))/, "")
    .replace(/(\.git)?\/*$/, "");
}

/** The name of every repository, by ID. */
export function useRepositoryNames(): Map<string, string> {
  const { data } = useAll("/api/v1/repositories", { query: { limit: 200 } });
  return new Map(data?.map(({ id, key }) => [id, key]));
}

/** What a pull request does to a stack. */
export function proposalText(one: Omit<Schema<"StackProposal">, "workspace_id" | "workspace_name">): string {
  switch (one.kind) {
    case "added":
      return one.is_unconfirmed ? "Added. It has no credentials until an admin confirms it." : "Added";
    case "moved":
      return one.moved_from && one.moved_from !== one.directory
        ? `Moved from ${one.moved_from}`
        : "Settings changed";
    case "removed":
      return one.choice
        ? `Removed. A user chose to ${one.choice} its resources.`
        : "Removed. Choose by comment to destroy or keep its resources.";
  }
}
