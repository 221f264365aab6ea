import type { Schema } from "@/api/types";
import { shellWord } from "@/text/format";

/** The workspace as an argument of `plumb`. Its name alone is often ambiguous. */
export function commandName({ name, environment }: Schema<"Workspace">): string {
  return shellWord(`${name}@${environment}`);
}
