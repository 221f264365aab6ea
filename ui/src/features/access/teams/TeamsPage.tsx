import type { ReactNode } from "react";
import { usePages } from "@/api/queries";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Empty } from "@/components/Await";
import { DialogButton } from "@/components/Dialog";
import { Link } from "@/components/Link";
import { Page } from "@/components/Page";
import { PagedTable } from "@/components/Table";
import { None } from "@/components/Time";
import { number } from "@/text/format";
import { CreateTeamDialog } from "./TeamDialogs";
import { TeamPage } from "./TeamPage";

export function TeamsPage(): ReactNode {
  const [{ team }] = useSearch();
  return team ? <TeamPage id={team} /> : <TeamList />;
}

function TeamList(): ReactNode {
  const { path } = useUnit();
  const query = usePages("/api/v1/teams", {});
  return (
    <Page
      title="Teams"
      description="Use teams in grants and approval rules. Members are added directly or come from identity provider groups."
      actions={
        <DialogButton variant="primary" icon="plus" label="Create team">
          {(close) => <CreateTeamDialog onClose={close} />}
        </DialogButton>
      }
    >
      <PagedTable
        label="Teams"
        query={query}
        rowKey={(team) => team.id}
        managed={{ section: "teams" }}
        empty={<Empty title="No teams">A team names users for grants and approval rules.</Empty>}
        columns={[
          {
            header: "Name",
            cell: ({ id, name }) => <Link href={path("settings/teams", { team: id })}>{name}</Link>,
          },
          { header: "Description", secondary: true, cell: (team) => team.description || <None /> },
          { header: "Members", align: "end", cell: (team) => number(team.member_count) },
        ]}
      />
    </Page>
  );
}
