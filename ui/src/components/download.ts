import { httpUrl } from "@/text/urls";

/** Opens a presigned URL without leaving the console. */
export function downloadUrl({ url }: { url: string }): void {
  const href = httpUrl(url);
  if (!href) throw new Error("The server returned a download URL that is not HTTP or HTTPS.");
  Object.assign(document.createElement("a"), { href, target: "_blank", rel: "noreferrer" }).click();
}

export function downloadText(fileName: string, parts: BlobPart[]): void {
  const href = URL.createObjectURL(new Blob(parts, { type: "application/octet-stream" }));
  Object.assign(document.createElement("a"), { href, download: fileName }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
