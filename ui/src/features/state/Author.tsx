import type { ReactNode } from "react";
import { useRead } from "@/api/queries";
import { useUnit } from "@/app/user";
import { Link } from "@/components/Link";
import { runTitle } from "@/features/runs/labels";
import { UserName } from "@/features/users/UserName";

const RUNS_MAX = 100;

interface Written {
  workspace_id: string;
  run_id?: string | null;
  created_by?: string | null;
}

/** The run and the user that wrote a state. All rows share one request for the workspace's recent runs. */
export function Author({ of: { workspace_id, run_id, created_by } }: { of: Written }): ReactNode {
  const { path } = useUnit();
  const runs = useRead(
    "/api/v1/runs",
    { query: { workspace_id, limit: RUNS_MAX } },
    { enabled: Boolean(run_id) },
  );
  if (!run_id) return <UserName id={created_by} />;
  const run = runs.data?.items.find(({ id }) => id === run_id);
  const author = created_by ?? run?.triggered_by;
  return (
    <>
      <Link href={path(`runs/${run_id}`)}>{(run && runTitle(run)) ?? "View run"}</Link>
      <div className="muted small">{author && <UserName id={author} />}</div>
    </>
  );
}
