/** What a browser allows over HTTP/1.1. Over HTTP/2, one page could otherwise use up a small Lambda concurrency quota. */
export const API_REQUESTS_MAX = 6;

let running = 0;
const waiting: (() => void)[] = [];

/** Runs a request once fewer than `API_REQUESTS_MAX` are running, in the order of the calls. */
export async function withSlot<T>(request: () => Promise<T>): Promise<T> {
  if (running < API_REQUESTS_MAX) running += 1;
  else await new Promise<void>((resolve) => waiting.push(resolve));
  try {
    return await request();
  } finally {
    const next = waiting.shift();
    if (next) next();
    else running -= 1;
  }
}
