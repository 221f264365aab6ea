import type { ReactNode } from "react";
import { taskResult } from "@/api/actions";
import { useAll, useApi, usePages } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { LinkButton } from "@/components/Button";
import { Dialog, DialogButton, FormDialog } from "@/components/Dialog";
import { SelectField, TextArea, TextField } from "@/components/Fields";
import { ExternalLink } from "@/components/Link";
import { Menu } from "@/components/Menu";
import { NameCell } from "@/components/NameCell";
import { Page } from "@/components/Page";
import { Notice } from "@/components/Status";
import { PagedTable } from "@/components/Table";
import { count, dateTime } from "@/text/format";

export function Changelog(): ReactNode {
  const canEdit = useUnit().can("administer_integrations");
  const entries = usePages("/api/v1/changelog", {});
  return (
    <Page
      title="Changelog"
      description="Merged pull requests of connected repositories, and changes that admins record by hand."
      actions={
        canEdit && (
          <>
            <DialogButton label="Sync pull requests">
              {(close) => <SyncDialog onClose={close} />}
            </DialogButton>
            <DialogButton label="Add entry" variant="primary" icon="plus">
              {(close) => <AddDialog onClose={close} />}
            </DialogButton>
          </>
        )
      }
    >
      <PagedTable
        label="Changelog"
        query={entries}
        rowKey={({ id }) => id}
        empty={<Empty title="No changelog entries">Entries tell your team what changed.</Empty>}
        columns={[
          {
            header: "Date (UTC)",
            cell: ({ date }) => (
              <time className="nowrap" dateTime={date} title={dateTime(date)}>
                {date.slice(0, 10)}
              </time>
            ),
          },
          {
            header: "Change",
            cell: ({ title, url, body }) => (
              <NameCell>
                <ExternalLink href={url}>{title}</ExternalLink>
                {body && (
                  <details>
                    <summary className="muted">Description</summary>
                    <p className="prose">{body}</p>
                  </details>
                )}
              </NameCell>
            ),
          },
          {
            header: "Source",
            secondary: true,
            cell: ({ pull_request_number: number }) => (
              <span className="nowrap">{number ? `Pull request #${number}` : "Manual"}</span>
            ),
          },
          { header: "Author", secondary: true, cell: ({ author }) => author },
          canEdit && {
            header: "",
            cell: (entry) => (
              <Menu
                label={`Actions for ${entry.title}`}
                entries={[
                  { label: "Delete", dialog: (close) => <DeleteDialog entry={entry} onClose={close} /> },
                ]}
              />
            ),
          },
        ]}
      />
    </Page>
  );
}

function AddDialog({ onClose }: { onClose(): void }): ReactNode {
  const api = useApi();
  return (
    <FormDialog
      title="Add a changelog entry"
      submit="Add entry"
      onClose={onClose}
      onSubmit={(values) =>
        api.post("/api/v1/changelog", {
          body: {
            title: values.text("title"),
            body: values.optional("body"),
            url: values.optional("url"),
            date: values.optional("date"),
          },
        })
      }
    >
      <TextField name="title" label="Title" required autoFocus />
      <TextArea name="body" label="Description" rows={5} />
      <TextField name="url" label="Link" hint="A page with details, such as a ticket." />
      <TextField name="date" label="Date" type="date" hint="Default: now." />
    </FormDialog>
  );
}

function DeleteDialog({ entry, onClose }: { entry: Schema<"ChangelogEntry">; onClose(): void }): ReactNode {
  const api = useApi();
  return (
    <FormDialog
      title="Delete the entry"
      submit="Delete"
      danger
      onClose={onClose}
      onSubmit={() => api.delete("/api/v1/changelog/{id}", { path: { id: entry.id } })}
    >
      <p>
        <strong>{entry.title}</strong> is deleted permanently.
        {entry.source === "pull_request" && " A sync does not add it again."}
      </p>
    </FormDialog>
  );
}

function SyncDialog({ onClose }: { onClose(): void }): ReactNode {
  const api = useApi();
  const { path } = useUnit();
  const repositories = useAll("/api/v1/repositories", {});
  const connected = repositories.data?.filter(({ forge }) => forge !== "none") ?? [];
  const title = "Sync pull requests";
  if (connected.length === 0) {
    return (
      <Dialog title={title} onClose={onClose}>
        <Await query={repositories}>
          {() => (
            <Empty
              title="No repository is connected to a Git host"
              action={<LinkButton href={path("repositories")}>Go to repositories</LinkButton>}
            />
          )}
        </Await>
      </Dialog>
    );
  }
  return (
    <FormDialog
      title={title}
      submit="Sync"
      onClose={onClose}
      onSubmit={async (values) => {
        const body = { repository_id: values.text("repository_id") };
        return taskResult<{ added: number }>(api, await api.post("/api/v1/changelog/sync", { body }));
      }}
      result={({ added }) => <Notice tone="good">Added {count(added, "entry", "entries")}.</Notice>}
    >
      <SelectField
        name="repository_id"
        label="Repository"
        hint="Adds its recently merged pull requests that are missing."
        options={connected.map(({ id, key }) => [id, key])}
      />
    </FormDialog>
  );
}
