import { expect, test } from "vitest";
import { API_REQUESTS_MAX, withSlot } from "./slots";

test("requests beyond the limit wait, and a failed request frees its slot", async () => {
  for (const burst of ["first", "second"]) {
    let [running, peak] = [0, 0];
    const fail = async () => {
      peak = Math.max(peak, ++running);
      await Promise.resolve();
      running -= 1;
      throw new Error("unavailable");
    };
    await Promise.all(
      Array.from({ length: 20 }, () => expect(withSlot(fail)).rejects.toThrow("unavailable")),
    );
    expect(peak, burst).toBe(API_REQUESTS_MAX);
  }
});
