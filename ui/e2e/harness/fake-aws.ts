import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";

/** Tags by ARN, by region. */
export type Listings = Record<string, Record<string, Record<string, string>>>;

/** Serves the two calls of an inventory scan on loopback: STS's `GetCallerIdentity` and the Tagging API's `GetResources`. */
export async function startFakeAws(account: string, listings: Listings) {
  const deniedRegions = new Set<string>();

  function respond(body: string, target: unknown, region: string): [status: number, body: string] {
    if (body.includes("Action=GetCallerIdentity")) {
      const caller = `<Arn>arn:aws:iam::${account}:user/scanner</Arn><Account>${account}</Account>`;
      return [200, `<GetCallerIdentityResult>${caller}</GetCallerIdentityResult>`];
    }
    if (!String(target).endsWith(".GetResources")) return [404, ""];
    if (deniedRegions.has(region)) return [400, JSON.stringify({ __type: "AccessDeniedException" })];
    const resources = Object.entries(listings[region] ?? {}).map(([arn, tags]) => ({
      ResourceARN: arn,
      Tags: Object.entries(tags).map(([Key, Value]) => ({ Key, Value })),
    }));
    return [200, JSON.stringify({ PaginationToken: "", ResourceTagMappingList: resources })];
  }

  const server = createServer((request, response) => {
    // With one endpoint for all regions, only the signature's scope names the region.
    const region = request.headers.authorization?.split("/")[2] ?? "";
    void text(request).then((sent) => {
      const [status, body] = respond(sent, request.headers["x-amz-target"], region);
      response.writeHead(status).end(body);
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { url, deniedRegions, stop: () => server.close().closeAllConnections() };
}
