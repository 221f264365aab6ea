import type { PageRoute } from "@/app/location";

export default [
  { scope: "unit", path: "settings", load: () => import("./SettingsPage") },
  { scope: "unit", path: "settings/$section", load: () => import("./SettingsPage") },
] satisfies PageRoute[];
