// The words of a question, and the manual's words for them.

const FILLERS = new Set(
  "a an the i my we our it is are do does can how what why where when to of in on for with mean".split(" "),
);

/** Each word also finds the others of its group. */
const SYNONYMS = [
  ["retry", "rerun", "re-run", "repeat", "plan again"],
  ["cancel", "abort", "stop"],
  ["delete", "remove", "destroy", "teardown"],
  ["create", "add", "invite"],
  ["rollback", "roll back", "revert", "undo"],
  ["stuck", "hang", "pending", "stays"],
  ["waive", "ignore", "skip", "suppress", "exempt"],
  ["notification", "notify", "alert"],
  ["schedule", "cron", "nightly", "recurring"],
  ["secret", "password"],
  ["user", "member", "colleague"],
  ["permission", "role", "rbac"],
  ["another", "different", "other"],
  ["api key", "token"],
  ["login", "sign in"],
  ["sso", "single sign-on"],
  ["cost", "price", "budget"],
  ["scan", "checkov"],
  ["policy", "policies", "rego"],
  ["auto-apply", "autoapply", "auto-approve"],
  ["status", "health"],
  ["warning", "notice"],
  ["finding", "violation"],
  ["git host", "forge"],
  ["unmanaged", "untracked"],
];

/** Words match as substrings, so "approving" and "approve" both become "approv", which also finds "approval". */
function stem(word: string): string {
  return /^([a-z]{4,}?)(?:ing|ed|es|e|(?<!s)s)$/.exec(word)?.[1] ?? word;
}

/** For each word that matters, its stem and then those of its synonyms. */
export function termsOf(words: string[]): [string, ...string[]][] {
  const meaningful = words.filter((word) => !FILLERS.has(word));
  return (meaningful.length > 0 ? meaningful : words).map(stem).map((word) => {
    const synonyms = SYNONYMS.map((group) => group.map(stem)).filter((group) => group.includes(word));
    return [word, ...synonyms.flat()];
  });
}
