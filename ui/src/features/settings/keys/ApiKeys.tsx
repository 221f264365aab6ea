import type { ReactNode } from "react";
import { usePages } from "@/api/queries";
import type { Schema } from "@/api/types";
import { Empty } from "@/components/Await";
import { DialogButton } from "@/components/Dialog";
import { Menu } from "@/components/Menu";
import { NameCell } from "@/components/NameCell";
import { Page } from "@/components/Page";
import { Status } from "@/components/Status";
import { PagedTable } from "@/components/Table";
import { Tabs } from "@/components/Tabs";
import { Time } from "@/components/Time";
import { UserName } from "@/features/users/UserName";
import { AccessCell } from "./access";
import { CreateKey, RegenerateKey, RevokeKey, RotateKey } from "./KeyDialogs";
import { TrustRules } from "./TrustRules";

type Key = Schema<"ApiKeyView">;

const hasExpired = ({ expires_at }: Key) => Boolean(expires_at && Date.parse(expires_at) <= Date.now());

export function ApiKeys(): ReactNode {
  return (
    <Page title="API keys">
      <Tabs
        label="API access"
        tabs={[
          { id: "keys", label: "Keys", content: <Keys /> },
          { id: "ci-trust", label: "CI trust rules", content: <TrustRules /> },
        ]}
      />
    </Page>
  );
}

function Keys(): ReactNode {
  const keys = usePages("/api/v1/api-keys", {});
  return (
    <>
      <div className="row spread">
        <p className="muted">
          Tokens for scripts. A key never has more permissions than the user it acts as.
        </p>
        <DialogButton label="Create API key" variant="primary" icon="plus">
          {(close) => <CreateKey onClose={close} />}
        </DialogButton>
      </div>
      <PagedTable
        label="API keys"
        query={keys}
        rowKey={({ id }) => id}
        empty={<Empty title="No API keys">An API key lets a script or CI job call Plumbline.</Empty>}
        columns={[
          {
            header: "Name",
            cell: (key) => <NameCell note={<code>{key.token_prefix}…</code>}>{key.name}</NameCell>,
          },
          { header: "Status", cell: (key) => <KeyStatus apiKey={key} /> },
          { header: "Access", secondary: true, cell: (key) => <AccessCell {...key} /> },
          {
            header: "Acts as",
            secondary: true,
            cell: (key) =>
              key.user_id ? (
                <UserName id={key.user_id} />
              ) : key.trust_rule_id ? (
                "A CI job"
              ) : (
                <span className="muted">A deleted user</span>
              ),
          },
          {
            header: "Last used",
            secondary: true,
            cell: (key) =>
              key.last_used_at ? <Time at={key.last_used_at} /> : <span className="muted">Never</span>,
          },
          { header: "", cell: (key) => <Actions apiKey={key} /> },
        ]}
      />
    </>
  );
}

function KeyStatus({ apiKey }: { apiKey: Key }): ReactNode {
  const { revoked_at, expires_at, rotated_at } = apiKey;
  if (revoked_at)
    return (
      <NameCell note={<Time at={revoked_at} />}>
        <Status icon="blocked">Revoked</Status>
      </NameCell>
    );
  if (hasExpired(apiKey))
    return (
      <NameCell note={<Time at={expires_at} />}>
        <Status icon="clock">Expired</Status>
      </NameCell>
    );
  if (apiKey.is_owner_disabled) return <Status icon="blocked">Owner disabled</Status>;
  return (
    <NameCell
      note={
        expires_at ? (
          <>
            Expires <Time at={expires_at} />
          </>
        ) : (
          "Does not expire"
        )
      }
    >
      {rotated_at ? (
        <Status tone="warning" icon="clock">
          Rotated
        </Status>
      ) : (
        <Status tone="good">Active</Status>
      )}
    </NameCell>
  );
}

function Actions({ apiKey }: { apiKey: Key }): ReactNode {
  const isValid = !apiKey.revoked_at && !hasExpired(apiKey);
  const isRenewable = isValid && Boolean(apiKey.user_id) && !apiKey.rotated_at;
  return (
    <Menu
      label={`Actions for ${apiKey.name}`}
      entries={[
        isRenewable && { label: "Rotate", dialog: (close) => <RotateKey apiKey={apiKey} onClose={close} /> },
        isRenewable && {
          label: "Regenerate",
          dialog: (close) => <RegenerateKey apiKey={apiKey} onClose={close} />,
        },
        isValid && { label: "Revoke", dialog: (close) => <RevokeKey apiKey={apiKey} onClose={close} /> },
      ]}
    />
  );
}
