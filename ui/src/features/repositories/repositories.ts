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
