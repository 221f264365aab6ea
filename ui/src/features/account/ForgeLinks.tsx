import type { ReactNode } from "react";
import { POLL_ACTIVE_MS, useAll, useApi } from "@/api/queries";
import { useUser } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { Command } from "@/components/Code";
import { ActionButton, DialogButton, FormDialog } from "@/components/Dialog";
import { TextField } from "@/components/Fields";
import { Section } from "@/components/Page";
import { Status } from "@/components/Status";
import { Table } from "@/components/Table";

export function ForgeLinks(): ReactNode {
  const api = useApi();
  const { me } = useUser();
  // Admins receive the links of all users.
  const isOwn = ({ user_id }: { user_id: string }) => user_id === me.id;
  const links = useAll(
    "/api/v1/forge-identities",
    {},
    { poll: (all) => (all?.some((one) => isOwn(one) && !one.is_confirmed) ? POLL_ACTIVE_MS : false) },
  );
  const repositories = useAll("/api/v1/repositories", { query: { limit: 200 } });
  const host = repositories.data?.find(({ forge }) => forge !== "none")?.key.split("/")[0];
  const link = (close: () => void) => (
    <FormDialog
      title="Link a Git account"
      submit="Get code"
      onClose={close}
      onSubmit={(values) =>
        api.post("/api/v1/forge-identities", {
          body: { host: values.text("host"), login: values.text("login") },
        })
      }
      result={({ code, identity }) => (
        <>
          <p>
            Within an hour, post this comment as {identity.login} in any pull request of a connected
            repository.
          </p>
          <Command text={`plumb link ${code}`} label="Copy comment" />
        </>
      )}
    >
      <TextField name="host" label="Host" placeholder="github.com" defaultValue={host} required />
      <TextField
        name="login"
        label="Login"
        hint="Only your own: this account will act with your permissions."
        required
        autoFocus
      />
    </FormDialog>
  );
  return (
    <Section
      title="Git accounts"
      description="A linked account can plan, approve and apply with pull request comments, with your permissions."
      actions={<DialogButton label="Link account">{link}</DialogButton>}
    >
      <Await query={links}>
        {(links) => (
          <Table
            label="Git accounts"
            rows={links.filter(isOwn)}
            rowKey={({ id }) => id}
            empty={
              <Empty title="No linked accounts">
                Link your Git host account, so that your comments and reviews there count as yours.
              </Empty>
            }
            columns={[
              { header: "Host", cell: ({ host }) => host },
              { header: "Login", cell: ({ login }) => login },
              {
                header: "Status",
                cell: ({ is_confirmed }) =>
                  is_confirmed ? (
                    <Status tone="good">Confirmed</Status>
                  ) : (
                    <Status tone="warning" icon="clock">
                      Awaiting your comment
                    </Status>
                  ),
              },
              {
                header: "",
                cell: ({ id }) => (
                  <ActionButton
                    label="Unlink"
                    onAction={() => api.delete("/api/v1/forge-identities/{id}", { path: { id } })}
                  />
                ),
              },
            ]}
          />
        )}
      </Await>
    </Section>
  );
}
