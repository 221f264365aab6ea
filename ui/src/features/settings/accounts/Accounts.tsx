import type { ReactNode } from "react";
import { type Pages, useAll, useApi, usePages } from "@/api/queries";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Empty } from "@/components/Await";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { Link } from "@/components/Link";
import { Menu } from "@/components/Menu";
import { NameCell } from "@/components/NameCell";
import { Page, Section } from "@/components/Page";
import { Status } from "@/components/Status";
import { PagedTable } from "@/components/Table";
import { None } from "@/components/Time";
import { queryString } from "@/text/urls";
import { type Masked, valueOf } from "../fieldSpecs";
import { TestDialog } from "../TestDialog";
import { AccountDetailsDialog } from "./AccountDetails";
import { AccountDialog } from "./AccountDialog";
import { type Account, AWS, AZURE, clusterKind, GCP, type Kind, pathOf } from "./kinds";

export function Accounts(): ReactNode {
  return (
    <Page
      title="Cloud accounts"
      description="Plans and applies get the credentials of the account that their workspace is linked to."
    >
      <div className="stack loose">
        {[AWS, AZURE, GCP].map((kind: Kind) => (
          <Section key={kind.route} title={`${kind.noun}s`} actions={<RegisterButton kind={kind} />}>
            <AccountsTable kind={kind} />
          </Section>
        ))}
      </div>
    </Page>
  );
}

export function Clusters(): ReactNode {
  const kind = clusterKind(useAll("/api/v1/aws-accounts", {}).data ?? []);
  return (
    <Page
      title="Clusters"
      description="The Kubernetes clusters that workspaces and service instances deploy to."
      actions={<RegisterButton kind={kind} variant="primary" />}
    >
      <AccountsTable kind={kind} />
    </Page>
  );
}

function RegisterButton({ kind, variant }: { kind: Kind; variant?: "primary" }): ReactNode {
  return (
    useUnit().can("administer_cloud_accounts") && (
      <DialogButton label={`Register ${kind.noun}`} icon="plus" variant={variant}>
        {(close) => <AccountDialog kind={kind} onClose={close} />}
      </DialogButton>
    )
  );
}

function AccountsTable({ kind }: { kind: Kind }): ReactNode {
  const canEdit = useUnit().can("administer_cloud_accounts");
  const accounts: Pages<Account> = usePages(pathOf(kind), {});
  const [{ [kind.route]: selected }, setSearch] = useSearch();
  const { identifier } = kind;
  return (
    <>
      <PagedTable
        label={`Registered ${kind.noun}s`}
        query={accounts}
        rowKey={({ id }) => id}
        managed={{ section: kind.route.replace("-", "_") }}
        empty={<Empty title={`No ${kind.noun}s`} />}
        columns={[
          {
            header: "Name",
            cell: (account) => (
              <NameCell note={identifier ? String(valueOf(account, identifier.name)) : account.description}>
                <Link href={location.pathname + queryString({ [kind.route]: account.id })}>
                  {account.name}
                </Link>
                {isUnreadable(kind, account) && (
                  <div>
                    <Status tone="danger">Secret cannot be decrypted</Status>
                  </div>
                )}
              </NameCell>
            ),
          },
          Object.keys(kind.methods).length > 1 && {
            header: "Authentication",
            secondary: true,
            cell: (account) => kind.methods[kind.methodOf(account)]?.label,
          },
          ...kind.columns.map((column) => ({
            header: column.header,
            secondary: true,
            cell: (account: Account) =>
              column.text(account) ? (
                <NameCell>
                  <code>{column.text(account)}</code>
                </NameCell>
              ) : (
                <None />
              ),
          })),
          canEdit && { header: "", cell: (account) => <Actions {...{ kind, account }} /> },
        ]}
      />
      {selected && (
        <AccountDetailsDialog kind={kind} id={selected} onClose={() => setSearch({ [kind.route]: "" })} />
      )}
    </>
  );
}

function isUnreadable(kind: Kind, account: Account): boolean {
  const fields = kind.methods[kind.methodOf(account)]?.fields ?? [];
  return fields.some(({ name, type }) => type === "secret" && (valueOf(account, name) as Masked).unreadable);
}

function Actions({ kind, account }: { kind: Kind; account: Account }): ReactNode {
  const api = useApi();
  const path = { id: account.id };
  return (
    <div className="row">
      {!kind.methods[kind.methodOf(account)]?.isFederated && (
        <DialogButton label="Test" aria-label={`Test ${account.name}`}>
          {(close) => (
            <TestDialog
              title={`Test ${account.name}`}
              start={(api) => api.post(`${pathOf(kind)}/{id}/test`, { path })}
              success="The credentials were accepted."
              onClose={close}
            />
          )}
        </DialogButton>
      )}
      <Menu
        label={`Actions for ${account.name}`}
        entries={[
          { label: "Edit", dialog: (close) => <AccountDialog {...{ kind, account }} onClose={close} /> },
          {
            label: "Remove",
            dialog: (close) => (
              <FormDialog
                title={`Remove ${account.name}`}
                submit="Remove"
                danger
                onClose={close}
                onSubmit={() => api.delete(`${pathOf(kind)}/{id}`, { path })}
              >
                <p>
                  Plumbline deletes its settings and credentials for this {kind.noun}. The {kind.noun} itself
                  is not changed. It cannot be removed while it is in use.
                </p>
                {("state_bucket" in account || "state_container" in account) && (
                  <p>State files that await removal stay in its storage, and are listed in the audit log.</p>
                )}
              </FormDialog>
            ),
          },
        ]}
      />
    </div>
  );
}
