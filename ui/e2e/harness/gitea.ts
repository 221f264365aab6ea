import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { chownSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { waitFor } from "../../seed/lib/wait";

/** Gitea refuses to run as root. */
const NOBODY = { uid: 65534, gid: 65534 };

const settings = (port: number) => `
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = ${port}
ROOT_URL = http://127.0.0.1:${port}/
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
SQLITE_JOURNAL_MODE = MEMORY
SQLITE_TIMEOUT = 20000
[security]
INSTALL_LOCK = true
[log]
LEVEL = Warn
[queue]
TYPE = channel
[indexer]
ISSUE_INDEXER_TYPE = db
[webhook]
ALLOWED_HOST_LIST = loopback
[i18n]
LANGS = en-US
NAMES = English
${["cron", "cron.update_checker", "actions", "packages", "mirror", "oauth2"].map((name) => `[${name}]\nENABLED = false`).join("\n")}
`;

export interface Gitea {
  url: string;
  /** The access token of the administrator `acme`. */
  token: string;
  /** Calls the API as `acme`: a POST if there is a body. */
  call<T>(path: string, body?: object): Promise<T>;
}

/** Runs a Gitea on loopback while `use` runs. */
export async function withGitea(program: string, use: (gitea: Gitea) => Promise<void>): Promise<void> {
  const home = mkdtempSync(join(tmpdir(), "plumbline-gitea-"));
  const config = join(home, "app.ini");
  const port = await freePort();
  writeFileSync(config, settings(port));
  const account = process.getuid?.() === 0 ? NOBODY : undefined;
  if (account) for (const path of [config, home]) chownSync(path, account.uid, account.gid);
  // The package brings its own Git.
  const env = {
    PATH: `${dirname(program)}:${process.env.PATH}`,
    HOME: home,
    GITEA_WORK_DIR: home,
    USER: "gitea",
  };
  const options = { ...account, cwd: home, env };

  // The parent-death signal stops Gitea even if this process is killed, and the group includes its Git processes.
  const command = ["--pdeathsig", "KILL", program, "--config", config, "web"];
  const child = spawn("setpriv", command, { ...options, detached: true });
  let log = "";
  for (const output of [child.stdout, child.stderr]) output.on("data", (chunk) => (log += String(chunk)));
  const exited = once(child, "exit");
  const isRunning = () => child.exitCode === null && child.signalCode === null;
  try {
    const url = `http://127.0.0.1:${port}`;
    await waitFor("Gitea", () => {
      if (!isRunning()) throw new Error(`Gitea did not start: ${log}`);
      return fetch(`${url}/api/healthz`).catch(() => false);
    });
    const create = "admin user create --admin --username acme --email acme@example.com --random-password";
    const flags = [...create.split(" "), "--must-change-password=false", "--access-token"];
    const printed = execFileSync(program, ["--config", config, ...flags], { ...options, encoding: "utf8" });
    const token = /^Access token.* (\w+)$/m.exec(printed)?.[1];
    if (!token) throw new Error("Gitea printed no access token");
    await use({ url, token, call: (path, body) => call(`${url}/api/v1/${path}`, token, body) });
  } finally {
    if (child.pid && isRunning()) process.kill(-child.pid, "SIGKILL");
    await exited;
    rmSync(home, { recursive: true, force: true, maxRetries: 5 });
  }
}

async function call<T>(url: string, token: string, body?: object): Promise<T> {
  const response = await fetch(url, {
    method: body ? "POST" : "GET",
    headers: { Authorization: `Bearer ${token}`, "Content-Type": "application/json" },
    body: body && JSON.stringify(body),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${url} returned ${response.status}: ${text}`);
  return JSON.parse(text || "null") as T;
}

async function freePort(): Promise<number> {
  const server = createServer();
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  return port;
}
