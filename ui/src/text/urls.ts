/** The URL if it is HTTP or HTTPS. Any other scheme could run code. */
export function httpUrl(text: string | null | undefined): string | undefined {
  if (!text || !URL.canParse(text)) return undefined;
  const url = new URL(text);
  return ["http:", "https:"].includes(url.protocol) ? url.href : undefined;
}

/** The path if it stays on this origin, otherwise `/`. */
export function localPath(text: string | null | undefined): string {
  const origin = "http://console.invalid";
  if (!text?.startsWith("/") || !URL.canParse(text, origin)) return "/";
  const url = new URL(text, origin);
  // `/.//host` is normalized to `//host`, which names another origin.
  return url.origin === origin && !url.pathname.startsWith("//") ? url.pathname + url.search + url.hash : "/";
}

/** `?a=1`, without the empty values. */
export function queryString(parameters: Record<string, string | null | undefined>): string {
  const entries = Object.entries(parameters).filter((entry): entry is [string, string] => Boolean(entry[1]));
  return entries.length > 0 ? `?${new URLSearchParams(entries)}` : "";
}
