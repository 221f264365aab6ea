import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import type { Plugin } from "vite";

/** The style elements that React Aria injects. The browser tests fail if an upgrade changes the first. */
const INJECTED_STYLES = [
  "@layer {\n  [data-react-aria-pressable] {\n    touch-action: pan-x pan-y pinch-zoom;\n  }\n}",
  "@layer {\n  * {\n    overscroll-behavior: contain;\n  }\n}",
];

const hashSource = (text: string): string => `'sha256-${createHash("sha256").update(text).digest("base64")}'`;

export const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  `style-src 'self' ${INJECTED_STYLES.map(hashSource).join(" ")}`,
  "img-src 'self' data:",
  "font-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'self'",
  "frame-ancestors 'none'",
].join("; ");

/** Writes what the server needs beside the bundle: compressed copies and the Content Security Policy. */
export function serverFiles(): Plugin {
  return {
    name: "server-files",
    writeBundle({ dir = "dist" }, bundle) {
      for (const name of Object.keys(bundle).filter((name) => /\.(js|css|html)$/.test(name))) {
        writeFileSync(join(dir, `${name}.gz`), gzipSync(readFileSync(join(dir, name)), { level: 9 }));
      }
      writeFileSync(join(dir, "csp.txt"), POLICY);
    },
  };
}
