import type { Schema } from "@/api/types";
import { shellWord } from "@/text/format";

/** The workspace as an argument of `plumb`. Its name alone is often ambiguous. */
export function commandName({ name, environment }: Schema<"Workspace">): string {
  return shellWord(`${name}@${environment}`);
}

/** The command that starts a run. Without a repository, it must upload the code. */
export function runCommand(command: "plan" | "apply", workspace: Schema<"Workspace">): string {
  return `plumb run ${command} ${commandName(workspace)}${workspace.repo_url ? "" : " --local-dir ."}`;
}
