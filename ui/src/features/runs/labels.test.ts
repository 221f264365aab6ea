import { expect, test } from "vitest";
import { runTitle } from "./labels";

test.each([
  ["push", "push to main", "Add a queue", "Add a queue"],
  ["push", "push to main", null, "Push to main"],
  ["instance", "instance_provision of queue-1", "Add a queue", "Provision queue-1"],
  ["schedule", "schedule nightly", null, "Schedule: nightly"],
  ["user", "schedule the move", "Add a queue", "schedule the move"],
  ["pull_request", "pull request 7", "Add a queue", "Add a queue"],
  ["pull_request", "Destroy plan for pull request 7", "Add a queue", "Destroy plan for pull request 7"],
  ["drift_repair", null, "Add a queue", "Drift repair"],
  ["user", null, null, undefined],
])(
  "the title of a %s run with the message %j and the commit %j",
  (trigger_source, message, commit_subject, title) => {
    expect(runTitle({ trigger_source, message, commit_subject })).toBe(title);
  },
);
