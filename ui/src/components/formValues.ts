import { invalidField } from "@/api/errors";
import type { Version } from "@/api/types";

/** What a form's fields hold, by name. A value that cannot be read throws an error for its field. */
export class FormValues {
  constructor(
    private readonly data: FormData,
    /** The version of the object when the user began to edit it. */
    readonly version: Version,
  ) {}

  /** Exactly as typed, for passwords, code and the values of variables. */
  raw(name: string): string {
    const value = this.data.get(name);
    return typeof value === "string" ? value : "";
  }

  text<T extends string = string>(name: string): T {
    return this.raw(name).trim() as T;
  }

  optional<T extends string = string>(name: string): T | undefined {
    return this.text<T>(name) || undefined;
  }

  number(name: string): number | undefined {
    const text = this.optional(name);
    if (text === undefined) return undefined;
    if (!/^-?\d*\.?\d+$/.test(text)) throw invalidField(name, "Enter a number, such as 12 or 0.5.");
    return Number(text);
  }

  flag(name: string): boolean {
    return this.data.has(name);
  }

  /** The values of the checked boxes that share a name. */
  all<T extends string = string>(name: string): T[] {
    return this.data.getAll(name) as T[];
  }

  lines(name: string): string[] {
    return this.raw(name)
      .split("\n")
      .map((line) => line.trim())
      .filter(Boolean);
  }

  /** One `key=value` per line. */
  pairs(name: string): Record<string, string> {
    const pairs = new Map<string, string>();
    for (const line of this.lines(name)) {
      const at = line.indexOf("=");
      if (at < 1) throw invalidField(name, "Write each line as key=value.");
      const key = line.slice(0, at).trim();
      if (pairs.has(key)) throw invalidField(name, `The key ${key} is listed twice.`);
      pairs.set(key, line.slice(at + 1).trim());
    }
    return Object.fromEntries(pairs);
  }

  /** A `datetime-local` field in the browser's time zone, as RFC 3339. */
  time(name: string): string | undefined {
    const text = this.optional(name);
    return text && new Date(text).toISOString();
  }
}
