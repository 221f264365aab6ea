import { type ReactNode, useEffect, useEffectEvent, useState } from "react";
import { taskResult, useAction } from "@/api/actions";
import { useApi } from "@/api/queries";
import type { Api } from "@/api/transport";
import type { Schema } from "@/api/types";
import { ErrorNotice } from "@/components/Await";
import { Button } from "@/components/Button";
import { Dialog } from "@/components/Dialog";
import { Facts } from "@/components/Page";
import { Notice, Status } from "@/components/Status";

/** The result of a connection test. Its other fields say what the credentials gave access to. */
type TestResult = { ok: boolean; detail?: string | null } & Record<string, unknown>;

const FINDINGS = {
  caller_arn: "Caller",
  assumed_arns: "Assumed roles",
  subscription_name: "Subscription",
  client_email: "Service account",
  context: "Context",
  server_version: "Kubernetes version",
  team_name: "Slack workspace",
  bot_name: "Bot",
  repo_url: "Repository",
};

interface Props {
  title: string;
  start(api: Api): Promise<Schema<"TaskAccepted">>;
  success: string;
  onClose(): void;
}

/** Starts a connection test when it opens, and shows the result. */
export function TestDialog({ title, start, success, onClose }: Props): ReactNode {
  const api = useApi();
  const [result, setResult] = useState<TestResult>();
  const test = useAction(async () => {
    setResult(undefined);
    setResult(await taskResult<TestResult>(api, await start(api)));
  });
  const run = useEffectEvent(() => void test.run());
  useEffect(() => run(), []);
  return (
    <Dialog title={title} onClose={onClose}>
      <div className="stack" role="status">
        {result ? (
          <TestOutcome result={result} success={success} />
        ) : (
          !test.error && <Status icon="running">Testing…</Status>
        )}
      </div>
      <ErrorNotice error={test.error} title="The test did not finish" />
      <div className="row">
        <Button onPress={onClose}>Done</Button>
        {!result?.ok && !test.isPending && <Button onPress={() => test.run()}>Test again</Button>}
      </div>
    </Dialog>
  );
}

export function TestOutcome({ result, success }: { result: TestResult; success?: string }): ReactNode {
  const { ok, detail } = result;
  const facts = Object.entries(FINDINGS).map(([name, label]): [string, ReactNode] => {
    const text = [result[name] ?? []].flat().join("\n");
    return [label, text && <code className="prose">{text}</code>];
  });
  return (
    <>
      <Notice tone={ok ? "good" : "danger"} title={ok ? "Test passed" : "Test failed"}>
        <p className="prose">{detail ?? (ok && success)}</p>
      </Notice>
      {facts.some(([, value]) => value) && <Facts items={facts} />}
    </>
  );
}
