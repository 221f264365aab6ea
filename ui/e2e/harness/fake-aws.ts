import { once } from "node:events";
import { createServer, type Server } from "node:http";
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
  return { ...(await listen(server)), deniedRegions };
}

/** Lists the keys of these S3 buckets on loopback, and denies access to other buckets. Every object is a state with an output. */
export function startFakeS3(buckets: Record<string, string[]>) {
  return listen(
    createServer((request, response) => {
      const { pathname, searchParams } = new URL(request.url ?? "", "http://127.0.0.1");
      const [, bucket = "", object] = pathname.split("/");
      const keys = buckets[bucket]?.filter((key) => key.startsWith(searchParams.get("prefix") ?? ""));
      if (!keys) return response.writeHead(403).end("<Error><Code>AccessDenied</Code></Error>");
      if (object)
        return response.end(
          JSON.stringify({
            version: 4,
            terraform_version: "1.5.7",
            outputs: { id: { value: "a", type: "string" } },
          }),
        );
      const contents = keys.map((key) => `<Contents><Key>${key}</Key></Contents>`).join("");
      return response.end(`<ListBucketResult>${contents}<IsTruncated>false</IsTruncated></ListBucketResult>`);
    }),
  );
}

async function listen(server: Server) {
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { url, stop: () => server.close().closeAllConnections() };
}
