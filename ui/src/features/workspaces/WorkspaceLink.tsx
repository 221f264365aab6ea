import type { ReactNode } from "react";
import { useUnit } from "@/app/user";
import { Link } from "@/components/Link";
import { useWorkspaceName } from "./names";

/** Looks up the name unless it is given. A deleted workspace shows the end of its ID. */
export function WorkspaceLink({ id, name }: { id: string; name?: string | null }): ReactNode {
  const { path } = useUnit();
  const found = useWorkspaceName(id, !name);
  return (
    <Link href={path(`workspaces/${id}`)}>
      {name || found.data || (found.isPending ? "Workspace" : `Workspace …${id.slice(-8)}`)}
    </Link>
  );
}
