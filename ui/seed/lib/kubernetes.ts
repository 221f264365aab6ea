import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { text } from "node:stream/consumers";
import type { Installation } from "./installation";

type Kubeconfig = {
  clusters: [{ cluster: { server: string; "certificate-authority-data": string } }];
  users: [{ user: { token: string } }];
};

/** Edits an object in the emulator's cluster with a JSON merge patch, as `kubectl patch` does. */
export async function patchObject({ kubeconfig }: Installation, path: string, patch: object): Promise<void> {
  const { clusters, users } = JSON.parse(kubeconfig) as Kubeconfig;
  const { cluster } = clusters[0];
  const sent = request(cluster.server + path, {
    method: "PATCH",
    ca: Buffer.from(cluster["certificate-authority-data"], "base64"),
    headers: {
      Authorization: `Bearer ${users[0].user.token}`,
      "Content-Type": "application/merge-patch+json",
    },
  }).end(JSON.stringify(patch));
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  const body = await text(response);
  if (response.statusCode !== 200) throw new Error(`PATCH ${path} returned ${response.statusCode}: ${body}`);
}
