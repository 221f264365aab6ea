import { execFileSync } from "node:child_process";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { examplesUrl, type Installation } from "./installation";

/** File contents by path; `null` deletes a file. */
export type Files = Record<string, string | null>;

export type Repository = {
  url: string;
  /** The working copy, whose `origin` is the served repository. */
  dir: string;
  /** Commits the files, pushes the current branch and returns the commit ID. */
  push(message: string, files: Files): string;
  /** Runs Git in the working copy and returns its output. */
  git(...args: string[]): string;
};

// The user's Git configuration could sign commits or run hooks.
const env = { PATH: process.env.PATH, GIT_CONFIG_NOSYSTEM: "1" };
const author = ["-c", "user.name=Example Operator", "-c", "user.email=operator@example.com"];

/** Creates a repository on the emulator's Git server, with the files as the first commit on `main`. */
export function createRepository(installation: Installation, name: string, files: Files): Repository {
  const url = `${examplesUrl(installation)}/${name}.git`;
  const dir = join(installation.dir, "examples", name);
  const origin = join(installation.dir, "examples/git", `${name}.git`);
  const git = (...args: string[]) =>
    execFileSync("git", [...author, ...args], { cwd: dir, env, encoding: "utf8", stdio: "pipe" }).trim();

  function push(message: string, changed: Files) {
    for (const [path, text] of Object.entries(changed)) {
      const file = join(dir, path);
      mkdirSync(dirname(file), { recursive: true });
      if (text === null) rmSync(file);
      else writeFileSync(file, text);
    }
    git("add", "--all");
    git("commit", "--message", message);
    git("push", "origin", "HEAD");
    return git("rev-parse", "HEAD");
  }

  mkdirSync(dir);
  git("init", "--initial-branch=main");
  git("init", "--initial-branch=main", "--bare", origin);
  // The server has no authentication, so any local user could otherwise change the code that runs.
  git("--git-dir", origin, "config", "http.receivepack", "false");
  git("remote", "add", "origin", origin);
  push("Add the initial configuration", files);
  return { url, dir, push, git };
}
