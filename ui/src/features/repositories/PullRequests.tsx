import type { ReactNode } from "react";
import { usePages } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Empty } from "@/components/Await";
import { SelectFilter } from "@/components/Filters";
import { Link } from "@/components/Link";
import { Status, Tag } from "@/components/Status";
import { PagedTable } from "@/components/Table";
import { None } from "@/components/Time";
import { number, words } from "@/text/format";
import { useRepositoryNames } from "./repositories";

type PullRequest = Schema<"PullRequest">;

const STATUSES = {
  open: { tone: "info", icon: "circle" },
  merged: { tone: "good" },
  closed: { icon: "dash" },
} as const;
const NAMES_MAX = 3;

export function PullRequests(): ReactNode {
  const unit = useUnit();
  const [{ repository, status }] = useSearch();
  const names = useRepositoryNames();
  const query = usePages("/api/v1/pull-requests", {
    query: { repository_id: repository, status: status as PullRequest["status"] | undefined },
  });
  return (
    <>
      <div className="row">
        <SelectFilter name="repository" label="Repository" options={[...names]} />
        <SelectFilter
          name="status"
          label="Status"
          options={Object.keys(STATUSES).map((id) => [id, words(id)])}
        />
      </div>
      <PagedTable
        label="Pull requests"
        query={query}
        rowKey={(pull) => pull.id}
        empty={
          (repository ?? status) ? (
            <Empty title="No matching pull requests" />
          ) : (
            <Empty title="No pull requests">
              Open a pull request in a connected repository, and Plumbline plans the workspaces that it
              affects.
            </Empty>
          )
        }
        columns={[
          {
            header: "Pull request",
            cell: (pull) => (
              <>
                <Link className="prose" href={unit.path(`repositories/pull-requests/${pull.id}`)}>
                  #{pull.number} {pull.title}
                </Link>
                <p className="muted small prose">
                  {pull.head_branch} → {pull.base_branch}
                </p>
              </>
            ),
          },
          { header: "Status", cell: (pull) => <PullRequestStatus pull={pull} /> },
          { header: "Workspaces", secondary: true, cell: workspaceNames },
          { header: "Author", secondary: true, cell: (pull) => pull.author },
          { header: "Repository", secondary: true, cell: (pull) => names.get(pull.repository_id) },
        ]}
      />
    </>
  );
}

export function PullRequestStatus({ pull }: { pull: PullRequest }): ReactNode {
  return (
    <span className="row">
      <Status {...STATUSES[pull.status]}>{words(pull.status)}</Status>
      {pull.is_draft && <Tag>Draft</Tag>}
      {pull.is_fork && <Tag>Fork</Tag>}
      {pull.report_error && <Tag tone="warning">Report failed</Tag>}
    </span>
  );
}

function workspaceNames({ workspaces }: PullRequest): ReactNode {
  const shown = workspaces.slice(0, NAMES_MAX).map(({ name }) => name);
  const others = workspaces.length - shown.length;
  return shown.length > 0 ? shown.join(", ") + (others > 0 ? ` and ${number(others)} more` : "") : <None />;
}
