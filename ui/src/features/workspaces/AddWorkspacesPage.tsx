import type { ReactNode } from "react";
import { useUnit } from "@/app/user";
import { Page } from "@/components/Page";
import { Notice } from "@/components/Status";

interface Props {
  title: string;
  description: ReactNode;
  children: ReactNode;
}

/** A page that adds workspaces, which only admins can do. */
export function AddWorkspacesPage({ title, description, children }: Props): ReactNode {
  const { can, path } = useUnit();
  return (
    <Page title={title} description={description} crumbs={[["Workspaces", path("workspaces")]]}>
      {can("administer_workspaces") ? (
        children
      ) : (
        <Notice tone="warning" icon="lock">
          Only an admin of this business unit can add workspaces.
        </Notice>
      )}
    </Page>
  );
}
