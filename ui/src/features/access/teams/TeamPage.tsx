import { type ReactNode, useState } from "react";
import { POLL_LIST_MS, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { Button } from "@/components/Button";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { ManagedTag } from "@/components/Managed";
import { Page, Section } from "@/components/Page";
import { Notice, Status, Tag } from "@/components/Status";
import { LongTable, Table } from "@/components/Table";
import { Time } from "@/components/Time";
import { count } from "@/text/format";
import { affected, sources } from "./members";
import {
  AddGroupsDialog,
  AddMembersDialog,
  DeleteTeamDialog,
  EditTeamDialog,
  RemoveMemberDialog,
  useTeamUpdate,
} from "./TeamDialogs";

type Team = Schema<"TeamDetail">;

export function TeamPage({ id }: { id: string }): ReactNode {
  const { path } = useUnit();
  const query = useRead("/api/v1/teams/{id}", { path: { id } }, { poll: POLL_LIST_MS });
  const team = query.data;
  return (
    <Page
      title={team?.name ?? "Team"}
      crumbs={[["Teams", path("settings/teams")]]}
      status={team && <ManagedTag id={team.id} />}
      description={team?.description}
      actions={
        team && (
          <>
            <DialogButton label="Edit">
              {(close) => <EditTeamDialog team={team} onClose={close} />}
            </DialogButton>
            <DialogButton label="Delete">
              {(close) => <DeleteTeamDialog team={team} onClose={close} />}
            </DialogButton>
          </>
        )
      }
    >
      <Await query={query}>
        {(loaded) => (
          <>
            <Members team={loaded} />
            <Groups team={loaded} />
          </>
        )}
      </Await>
    </Page>
  );
}

function Members({ team }: { team: Team }): ReactNode {
  // Outside the row, so that the dialog can report a user who stays a member after the row has changed.
  const [removing, setRemoving] = useState<Schema<"TeamMember">>();
  return (
    <Section
      title="Members"
      actions={
        <DialogButton variant="primary" icon="plus" label="Add members">
          {(close) => <AddMembersDialog team={team} onClose={close} />}
        </DialogButton>
      }
    >
      <LongTable
        label="Members"
        rows={team.members}
        rowKey={(member) => member.user_id}
        empty={<Empty title="No members">Members get the grants of this team.</Empty>}
        columns={[
          {
            header: "User",
            cell: (member) => (
              <span className="row">
                {member.email}
                {member.is_disabled && <Status icon="dash">Disabled</Status>}
              </span>
            ),
          },
          {
            header: "Source",
            cell: (member) => (
              <span className="row">
                {sources(member).map((source) => (
                  <Tag key={source}>{source}</Tag>
                ))}
              </span>
            ),
          },
          { header: "Groups confirmed", cell: (member) => <Time at={member.confirmed_at} /> },
          {
            header: "",
            cell: (member) =>
              member.is_direct && (
                <Button small aria-label={`Remove ${member.email}`} onPress={() => setRemoving(member)}>
                  Remove
                </Button>
              ),
          },
        ]}
      />
      {team.members_omitted > 0 && (
        <p className="muted">Not listed: {count(team.members_omitted, "group member")}.</p>
      )}
      {removing && (
        <RemoveMemberDialog team={team} member={removing} onClose={() => setRemoving(undefined)} />
      )}
    </Section>
  );
}

function Groups({ team }: { team: Team }): ReactNode {
  const update = useTeamUpdate(team);
  return (
    <Section
      title="Identity provider groups"
      description="Users of this business unit are members if their last single sign-on listed one of these groups. A change at the provider applies at the user’s next sign-in."
      actions={
        <DialogButton icon="plus" label="Add groups">
          {(close) => <AddGroupsDialog team={team} onClose={close} />}
        </DialogButton>
      }
    >
      <Table
        label="Groups"
        rows={team.groups}
        rowKey={(group) => group.name}
        empty={<Empty title="No groups">Users of a linked single sign-on group belong to this team.</Empty>}
        columns={[
          { header: "Group", cell: (group) => <code>{group.name}</code> },
          {
            header: "Users",
            cell: ({ member_count }) =>
              member_count > 0 ? (
                count(member_count, "user")
              ) : (
                <Status tone="warning">No user has signed in with this group</Status>
              ),
          },
          {
            header: "",
            cell: ({ name }) => (
              <DialogButton small label="Remove" aria-label={`Remove ${name}`}>
                {(close) => (
                  <FormDialog
                    title={`Remove ${name} from ${team.name}?`}
                    submit="Remove group"
                    danger
                    onClose={close}
                    onSubmit={() => update({ remove_groups: [name] })}
                  >
                    <p>Users who are members only through this group leave the team immediately.</p>
                  </FormDialog>
                )}
              </DialogButton>
            ),
          },
        ]}
      />
      {team.warnings.map((warning) => (
        <Notice key={warning.reason} tone="warning" title={`Possibly missing: ${affected(warning)}`}>
          {warning.message}
        </Notice>
      ))}
    </Section>
  );
}
