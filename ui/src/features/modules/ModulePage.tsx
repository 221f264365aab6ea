import type { ReactNode } from "react";
import { POLL_ACTIVE_MS, POLL_LIST_MS, useApi, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useGoTo, useParam } from "@/app/location";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { Checkbox, TextField } from "@/components/Fields";
import { Link } from "@/components/Link";
import { Facts, Page, Section } from "@/components/Page";
import { Notice } from "@/components/Status";
import { LongTable } from "@/components/Table";
import { Time } from "@/components/Time";
import { sentence, shortSha } from "@/text/format";
import { ModuleStatus } from "./ModuleStatus";
import { VersionDetails } from "./VersionDetails";

type Module = Schema<"RegistryModule">;

export default function ModulePage(): ReactNode {
  const unit = useUnit();
  const query = useRead(
    "/api/v1/modules/{id}",
    { path: { id: useParam("id") } },
    { poll: (module) => (module?.syncing ? POLL_ACTIVE_MS : POLL_LIST_MS) },
  );
  const module = query.data;
  return (
    <Page
      title={module ? `${module.name}/${module.provider}` : "Module"}
      crumbs={[["Modules", unit.path("modules")]]}
      status={module && <ModuleStatus module={module} />}
      actions={module && <Actions module={module} />}
    >
      <Await query={query}>{(module) => <Details module={module} />}</Await>
    </Page>
  );
}

function Details({ module }: { module: Module }): ReactNode {
  const query = useRead(
    "/api/v1/modules/{id}/versions",
    { path: { id: module.id } },
    { poll: module.syncing ? POLL_ACTIVE_MS : POLL_LIST_MS },
  );
  return (
    <>
      {module.sync_error && (
        <Notice tone="danger" title="The repository's tags could not be read">
          {sentence(module.sync_error)}
        </Notice>
      )}
      <Facts
        items={[
          ["Repository", module.repo_url],
          ["Directory", module.path !== "." && <code>{module.path}</code>],
          ["Available to", module.shared ? "Every business unit" : "This business unit"],
          ["Tags last read", <Time at={module.synced_at} />],
        ]}
      />
      <Await query={query}>{(tags) => <Versions module={module} tags={tags} />}</Await>
    </>
  );
}

function Versions({ module, tags }: { module: Module; tags: Schema<"ModuleVersions"> }): ReactNode {
  const unit = useUnit();
  const version = useParam("version") || module.latest_version;
  const { versions, problems } = tags;
  return (
    <>
      {problems.length > 0 && (
        <Section title="Tag problems">
          <LongTable
            label="Tag problems"
            rows={problems}
            rowKey={(_, index) => index}
            columns={[
              { header: "Tag", cell: ({ tag }) => <code>{tag}</code> },
              { header: "Reason", cell: ({ reason }) => reason },
            ]}
          />
        </Section>
      )}
      {version ? (
        <VersionDetails module={module} version={version}>
          <LongTable
            label="Versions"
            rows={versions}
            rowKey={(one) => one.version}
            columns={[
              {
                header: "Version",
                cell: ({ version }) => (
                  <Link href={unit.path(`modules/${module.id}/${version}`)}>{version}</Link>
                ),
              },
              { header: "Tag", secondary: true, cell: ({ tag }) => <code>{tag}</code> },
              {
                header: "Commit",
                cell: ({ commit_sha: sha }) => <code title={sha}>{shortSha(sha)}</code>,
              },
              { header: "Published", cell: ({ published_at }) => <Time at={published_at} /> },
            ]}
          />
        </VersionDetails>
      ) : (
        <Empty title="No version is published">
          Push a tag such as <code>{module.tag_prefix}v1.0.0</code> to publish one.
        </Empty>
      )}
    </>
  );
}

function Actions({ module }: { module: Module }): ReactNode {
  const [api, unit, goTo] = [useApi(), useUnit(), useGoTo()];
  const path = { id: module.id };
  return (
    <>
      {unit.can("plan_runs") && (
        <DialogButton label="Sync">
          {(close) => (
            <FormDialog
              title="Sync the module"
              submit="Sync"
              onClose={close}
              onSubmit={() => api.post("/api/v1/modules/{id}/sync", { path })}
            >
              <p>
                Publishes new tags now, and retries the tags that failed. Published versions do not change.
              </p>
            </FormDialog>
          )}
        </DialogButton>
      )}
      {unit.can("administer_workspaces") && (
        <DialogButton label="Edit">
          {(close) => (
            <FormDialog
              title="Edit the module"
              submit="Save module"
              onClose={close}
              onSubmit={(values) =>
                api.patch("/api/v1/modules/{id}", {
                  path,
                  body: { repo_url: values.text("repo_url"), shared: values.flag("shared") },
                })
              }
            >
              <TextField
                name="repo_url"
                label="Repository URL"
                hint="Published versions do not change."
                defaultValue={module.repo_url}
                required
                mono
                autoFocus
              />
              <Checkbox
                name="shared"
                label="Let every business unit download it"
                defaultChecked={module.shared}
              />
            </FormDialog>
          )}
        </DialogButton>
      )}
      {unit.can("administer_workspaces") && (
        <DialogButton label="Remove">
          {(close) => (
            <FormDialog
              title="Remove the module"
              submit="Remove"
              danger
              confirmText={module.version_count > 0 ? module.name : undefined}
              onClose={close}
              onSubmit={async () => {
                await api.delete("/api/v1/modules/{id}", { path });
                goTo(unit.path("modules"), { replace: true });
              }}
            >
              <p>
                Every version of <strong>{module.name}</strong> is deleted. Code that uses the module can no
                longer be initialized{module.shared && ", also in other business units"}.
              </p>
            </FormDialog>
          )}
        </DialogButton>
      )}
    </>
  );
}
