import type { ReactNode } from "react";
import { useUnit } from "@/app/user";
import { LinkButton } from "@/components/Button";

export function AddWorkspaceButtons(): ReactNode {
  const { can, path } = useUnit();
  if (!can("administer_workspaces")) return null;
  return (
    <>
      <LinkButton href={path("workspaces/new")}>New workspace</LinkButton>
      <LinkButton href={path("workspaces/import")} variant="primary">
        Import from Git
      </LinkButton>
    </>
  );
}
