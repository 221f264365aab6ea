/** The source text access of ES2026, which older browsers lack. */
const { rawJSON, isRawJSON } = JSON as {
  rawJSON?(text: string): object;
  isRawJSON?(value: unknown): boolean;
};

/** Like `JSON.parse`, but an integer that would be rounded is kept as a value that `JSON.stringify` writes exactly. */
export function parseJson(text: string): unknown {
  // A reviver makes parsing several times slower.
  if (!rawJSON || !/[:,[]\s*-?\d{16}/.test(text)) return JSON.parse(text);
  return JSON.parse(text, (_, value: unknown, { source }: { source?: string } = {}) =>
    Number.isInteger(value) && !Number.isSafeInteger(value) && source ? rawJSON(source) : value,
  );
}

/** Whether a value of `parseJson` is an array or an object. */
export function isCollection(value: unknown): value is object {
  return typeof value === "object" && value !== null && !isRawJSON?.(value);
}
