import type { ReactNode } from "react";
import { useUnit } from "@/app/user";
import { Link } from "@/components/Link";
import { Notice } from "@/components/Status";

interface Props {
  workspaceId: string;
  children?: ReactNode;
}

/** Leads to the explanation of what the user can do in a workspace. */
export function AccessLink({ workspaceId, children = "View your access" }: Props): ReactNode {
  return <Link href={useUnit().path(`workspaces/${workspaceId}`, { tab: "rules" })}>{children}</Link>;
}

/** Takes the place of content that the user cannot read. */
export function Restricted({ workspaceId, children }: Props): ReactNode {
  return (
    <Notice tone="neutral" icon="lock">
      {children} <AccessLink workspaceId={workspaceId} />
    </Notice>
  );
}
