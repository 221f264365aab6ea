import { fileURLToPath } from "node:url";
import react from "@vitejs/plugin-react";
import { defineConfig } from "vitest/config";
import { fewRequests } from "./build/requests.ts";
import { POLICY, serverFiles } from "./build/serverFiles.ts";

export default defineConfig({
  plugins: [react(), fewRequests(), serverFiles()],
  resolve: { alias: { "@": fileURLToPath(new URL("src", import.meta.url)) } },
  // The Content Security Policy allows no inline fonts.
  build: {
    assetsInlineLimit: 0,
    cssCodeSplit: false,
    reportCompressedSize: false,
    chunkSizeWarningLimit: 600,
  },
  server: {
    host: "127.0.0.1",
    fs: { allow: [".", "../docs"] },
    // Keeps the Host header, which the API compares with Origin before it reads the refresh cookie.
    proxy: { "/api/": { target: process.env.PLUMB_SERVER ?? "http://127.0.0.1:8080", changeOrigin: false } },
  },
  preview: { headers: { "Content-Security-Policy": POLICY } },
  test: { include: ["src/**/*.test.ts"] },
});
