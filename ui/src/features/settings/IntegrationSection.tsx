import type { ReactNode } from "react";
import { useApi, useLoad, usePages } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { Dialog, DialogButton, FormDialog } from "@/components/Dialog";
import { ManagedTag } from "@/components/Managed";
import { Menu } from "@/components/Menu";
import { Facts, Section } from "@/components/Page";
import { Status } from "@/components/Status";
import { PagedTable } from "@/components/Table";
import { None, Time } from "@/components/Time";
import { UserName } from "@/features/users/UserName";
import { type AnyField, bodyOf } from "./fieldSpecs";
import { type Integration, type IntegrationName, INTEGRATIONS } from "./integrations";
import { specFacts, SpecFields, specValue } from "./SpecFields";
import { TestDialog } from "./TestDialog";

interface Props {
  name: IntegrationName;
}

/** All integrations have the same routes, so one of them provides the types. */
const pathOf = (name: IntegrationName) => `/api/v1/integrations/${name as "slack"}` as const;

/** The status, settings and actions of one integration, for the users who may read it. */
export function IntegrationSection(props: Props): ReactNode {
  return useUnit().can("read_integrations") && <Settings {...props} />;
}

function Settings({ name }: Props): ReactNode {
  const api = useApi();
  const canEdit = useUnit().can("administer_integrations");
  const { title, description, fields, tested, state: stateOf } = INTEGRATIONS[name] as Integration;
  const path = pathOf(name);
  const query = useIntegration(name);
  const view = query.data?.data;
  const version = query.data?.etag ?? "*";
  const state = view && stateOf?.(view);

  const actions = view && (
    <>
      {state && <Status tone={state.tone}>{state.label}</Status>}
      {canEdit && tested && !state?.isUnset && (
        <DialogButton label="Test">
          {(close) => (
            <TestDialog
              title={`Test: ${title}`}
              start={(api) => api.post(`${path}/test`)}
              success={tested}
              onClose={close}
            />
          )}
        </DialogButton>
      )}
      {canEdit && (
        <DialogButton label={state?.isUnset ? "Set up" : "Edit"}>
          {(close) => <IntegrationDialog name={name} onClose={close} />}
        </DialogButton>
      )}
      <Menu
        label={`Actions for ${title}`}
        entries={[
          { label: "History", dialog: (close) => <History name={name} onClose={close} /> },
          canEdit &&
            Boolean(view.updated_at) && {
              label: "Reset",
              dialog: (close) => (
                <FormDialog
                  title={`Reset: ${title}`}
                  submit="Reset"
                  danger
                  version={version}
                  onClose={close}
                  onSubmit={({ version }) => api.delete(path, { version })}
                >
                  <p>
                    Every setting returns to its default.
                    {fields.some(({ type }) => type === "secret") &&
                      " The stored secrets are deleted and cannot be recovered."}
                  </p>
                </FormDialog>
              ),
            },
        ]}
      />
    </>
  );
  return (
    <Section
      {...{ title, description, actions }}
      status={<ManagedTag id={name} scope={{ section: "integrations" }} />}
    >
      <Await query={query}>
        {({ data }) =>
          !state?.isUnset && (
            <Facts
              items={[
                ...specFacts(fields, data),
                ["Last changed", data.updated_at && <Time at={data.updated_at} />],
              ]}
            />
          )
        }
      </Await>
    </Section>
  );
}

function useIntegration(name: IntegrationName) {
  const path = pathOf(name);
  return useLoad([path, "etag"], (api, signal) => api.getWithEtag(path, { signal }));
}

export function IntegrationDialog({ name, onClose }: Props & { onClose(): void }): ReactNode {
  const api = useApi();
  const { title, fields } = INTEGRATIONS[name] as Integration;
  const query = useIntegration(name);
  if (!query.data) {
    return (
      <Dialog title={title} onClose={onClose}>
        <Await query={query}>{() => null}</Await>
      </Dialog>
    );
  }
  const { data: view, etag } = query.data;
  return (
    <FormDialog
      title={title}
      submit="Save"
      version={etag ?? "*"}
      onClose={onClose}
      onSubmit={(values) =>
        api.put(pathOf(name), {
          body: bodyOf<Schema<"SlackChange">>(fields, values, view),
          version: values.version,
        })
      }
    >
      <SpecFields fields={fields} current={view} />
    </FormDialog>
  );
}

function History({ name, onClose }: { name: IntegrationName; onClose(): void }): ReactNode {
  const { title, fields } = INTEGRATIONS[name] as Integration;
  const query = usePages(`${pathOf(name)}/history`, {});
  // The keys are like `slack.bot_token` and `github.org`.
  const fieldOf = (key: string): AnyField =>
    fields.find((field) => key.endsWith(`.${field.name}`) || key.replace(".", "_") === field.name) ?? {
      name: key,
      label: key,
    };
  const shown = (key: string, value: unknown) =>
    specValue(fieldOf(key), value ?? null) ?? <span className="muted">Default</span>;
  const isSecret = (key: string) => fieldOf(key).type === "secret";
  return (
    <Dialog title={`History: ${title}`} wide onClose={onClose}>
      <PagedTable
        label="Changes"
        query={query}
        rowKey={(entry) => entry.id}
        empty={<Empty title="No changes">These settings have their defaults.</Empty>}
        columns={[
          { header: "Setting", cell: ({ key }) => fieldOf(key).label },
          {
            header: "Before",
            cell: ({ key, old_value }) => (isSecret(key) ? <None /> : shown(key, old_value)),
          },
          {
            header: "After",
            cell: ({ key, new_value, change }) =>
              isSecret(key) ? `Secret ${change}` : shown(key, new_value),
          },
          { header: "By", cell: (entry) => <UserName id={entry.changed_by} />, secondary: true },
          { header: "When", cell: (entry) => <Time at={entry.changed_at} /> },
        ]}
      />
    </Dialog>
  );
}
