import { type ReactNode, useEffect } from "react";
import { taskResult } from "@/api/actions";
import { POLL_ACTIVE_MS, useAll, useApi, useLoad, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { type Search, useSearch } from "@/app/location";
import { ErrorNotice } from "@/components/Await";
import { Button } from "@/components/Button";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { SelectField, TextArea, TextField } from "@/components/Fields";
import { FieldRow, Folded } from "@/components/Folded";
import type { FormValues } from "@/components/formValues";
import { Message } from "@/components/Message";
import { Notice, Status, type Tone } from "@/components/Status";
import { LongTable } from "@/components/Table";
import { NO_POOL_LABEL } from "@/features/pools/pools";
import { count, number } from "@/text/format";
import { AwsAccountField } from "../AwsAccountField";
import { profileLines } from "./backendAccess";
import styles from "./Import.module.css";
import { ACCOUNTS, checkedAccounts, type Edits, entryOf, type Row, withPath } from "./rows";

type Finding = NonNullable<Row["state_check"]>;

const STATUSES: Record<Finding["status"], [label: string, tone: Tone]> = {
  confirmed: ["State confirmed", "good"],
  absent: ["State absent", "neutral"],
  unchecked: ["State unchecked", "warning"],
};

const RUNS_CODE =
  "The check runs this repository’s code with plan credentials and the business unit’s variables.";

interface Props {
  /** The request that scans the same repository again. */
  source: Schema<"DiscoverRequest">;
  rows: Row[];
  isEdited: boolean;
  onCheck(id: string, accounts: Edits): void;
}

/** Offers to ask the backends which states exist. The URL has the running check as `checking`, and the finished one as `check`. */
export function StateCheck({
  found,
  source,
  rows,
  isEdited,
  onCheck,
}: Props & { found: Schema<"DiscoveryOutcome"> }): ReactNode {
  const [{ check, checking }] = useSearch();
  if (checking) return <Progress id={checking} source={source} />;
  if (!check && !found.can_check_states) return null;
  const button = (
    <DialogButton label={check ? "Check again" : "Check states"}>
      {(close) => (
        <CheckDialog source={source} rows={rows} isEdited={isEdited} onCheck={onCheck} onClose={close} />
      )}
    </DialogButton>
  );
  if (!check) {
    return (
      <Notice tone="info" title="Check which states exist" actions={button}>
        The scan only read the files. A state check asks the backends, and finds the units of Terragrunt
        stacks. {RUNS_CODE}
      </Notice>
    );
  }
  const amount = (status: string) =>
    rows.filter((row) => !row.already_imported && row.state_check?.status === status).length;
  const totals = Object.keys(STATUSES).map((status) => `${number(amount(status))} ${status}`);
  const others = found.other_states ?? [];
  return (
    <>
      <Notice
        role="status"
        tone={amount("unchecked") > 0 ? "warning" : "info"}
        title={`States: ${totals.join(", ")}`}
        actions={button}
      >
        {amount("absent") > 0 &&
          "Workspaces with an absent state start unselected. Select those that are new stacks."}
      </Notice>
      {others.length > 0 && (
        <Folded title={`${count(others.length, "other state")} in these backends`} open={others.length <= 5}>
          <p className="muted">No workspace below matches these states, so they are not imported.</p>
          <LongTable
            label="Other states"
            rows={others}
            rowKey={(_, index) => index}
            columns={[
              { header: "Location", cell: (location) => <code className={styles.text}>{location}</code> },
            ]}
          />
        </Folded>
      )}
    </>
  );
}

export function StateFinding({ finding: { status, location, reason } }: { finding: Finding }): ReactNode {
  const [label, tone] = STATUSES[status];
  return (
    <div className={styles.notes}>
      <Status tone={tone}>{label}</Status> {location}
      {reason && (
        <div>
          <Message text={reason} />
        </div>
      )}
    </div>
  );
}

function CheckDialog({ source, rows, isEdited, onCheck, onClose }: Props & { onClose(): void }): ReactNode {
  const [api, [search, setSearch]] = [useApi(), useSearch()];
  const pools = useAll("/api/v1/pools", {}).data ?? [];
  async function start(values: FormValues): Promise<void> {
    const page = location.href;
    const options = {
      pool: values.optional("pool"),
      aws_profiles: values.pairs("aws_profiles"),
      backend_config: values.pairs("backend_config"),
    };
    const accounts = Object.fromEntries(ACCOUNTS.map((name) => [name, values.optional(name)]));
    // The check takes its accounts from a scan, so the scan is repeated with the user's edits.
    const entries = isEdited ? rows.map(entryOf) : undefined;
    const task = await api
      .post("/api/v1/workspaces/discover", {
        body: { ...source, entries, assignments: assignmentsOf(accounts) },
      })
      .catch((error: unknown) => Promise.reject(withPath(error, rows)));
    await taskResult(api, task);
    const { id } = await api.post("/api/v1/state-checks", {
      body: { discovery_task_id: task.task_id, ...options },
    });
    onCheck(id, checkedAccounts(rows, accounts));
    // These replace `pool` and `profiles` only when the check has a result.
    const next = {
      next_pool: options.pool,
      next_profiles: new URLSearchParams(options.aws_profiles).toString(),
    };
    // The user may have left the page in the meantime.
    if (location.href === page) await setSearch({ checking: id, ...accounts, ...next });
  }
  return (
    <FormDialog title="Check states" submit="Start check" onSubmit={start} onClose={onClose}>
      <p>{RUNS_CODE} Start it only for code that you trust.</p>
      <p>
        Each backend is read with its workspace’s cloud account. To use one account for all workspaces and
        Terragrunt stacks, select it here.
      </p>
      <AwsAccountField defaultValue={search.aws_account_id} optional />
      <FieldRow>
        <TextField
          name="gcp_project_id"
          label="GCP project"
          placeholder="Unchanged"
          defaultValue={search.gcp_project_id}
        />
        <TextField
          name="azure_subscription_id"
          label="Azure subscription"
          placeholder="Unchanged"
          defaultValue={search.azure_subscription_id}
        />
      </FieldRow>
      <Folded title="More options" open={Boolean(search.pool ?? search.profiles)}>
        {pools.length > 0 && (
          <SelectField
            name="pool"
            label="Agent pool"
            hint="For backends in a private network. The new workspaces also run in this pool."
            defaultValue={search.pool}
            options={[["", NO_POOL_LABEL], ...pools.map(({ name }) => name)]}
          />
        )}
        <TextArea
          name="aws_profiles"
          label="AWS profiles"
          defaultValue={profileLines(search).join("\n")}
          rows={2}
          mono
          hint="For backends that name a profile. One name and registered account ID per line, such as state=222222222222."
        />
        <TextArea
          name="backend_config"
          label="Backend settings"
          rows={2}
          mono
          hint="For partial backend blocks. One setting per line, such as bucket=states."
        />
      </Folded>
    </FormDialog>
  );
}

/** Waits for the check, then shows a scan that includes its results. */
function Progress({ id, source }: Pick<Props, "source"> & { id: string }): ReactNode {
  const [search, setSearch] = useSearch();
  const check = useRead(
    "/api/v1/state-checks/{id}",
    { path: { id } },
    { poll: (data) => !data?.is_finished && POLL_ACTIVE_MS },
  );
  const { data: discovery, error } = useLoad(
    ["checked discovery", id],
    async (api) => {
      const task = await api.post("/api/v1/workspaces/discover", {
        body: { ...source, state_check_id: id, assignments: assignmentsOf(search) },
      });
      await taskResult(api, task);
      return task.task_id;
    },
    { enabled: check.data?.is_finished === true, immutable: true },
  );
  const { next_pool: pool, next_profiles: profiles } = search;
  useEffect(() => {
    if (discovery) void setSearch({ discovery, check: id, checking: undefined, pool, profiles });
  }, [discovery, id, pool, profiles, setSearch]);
  const failure = check.error ?? error;
  return (
    <>
      <Notice
        role="status"
        tone={failure ? "warning" : "info"}
        title={failure ? "The state check has no result" : "Checking states…"}
        actions={<Button onPress={() => setSearch({ checking: undefined })}>Continue without it</Button>}
      >
        {!failure && "The list is updated when the executors have read the backends."}
      </Notice>
      <ErrorNotice error={failure} />
    </>
  );
}

function assignmentsOf(values: Search): Schema<"PathAssignment">[] {
  return ACCOUNTS.filter((name) => values[name]).map((name) => ({ pattern: ".", [name]: values[name] }));
}
