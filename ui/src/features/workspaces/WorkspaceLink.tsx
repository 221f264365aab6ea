import type { ReactNode } from "react";
import { useRead } from "@/api/queries";
import { useUnit } from "@/app/user";
import { Link } from "@/components/Link";

const NAMES_MAX = 200;

/** Without a name, all links share one request. A workspace that is not in its page shows the end of its ID. */
export function WorkspaceLink({ id, name }: { id: string; name?: string | null }): ReactNode {
  const { path } = useUnit();
  const list = useRead("/api/v1/workspaces", { query: { limit: NAMES_MAX } }, { enabled: !name });
  const known = name || list.data?.items.find((workspace) => workspace.id === id)?.name;
  return (
    <Link href={path(`workspaces/${id}`)}>
      {known ?? (list.isPending ? "Workspace" : `Workspace …${id.slice(-8)}`)}
    </Link>
  );
}
