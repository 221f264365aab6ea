/** The pages of a business unit, in the groups of the sidebar. */
export const NAVIGATION: { label: string; page: string }[][] = [
  [
    { label: "Home", page: "" },
    { label: "Runs", page: "runs" },
    { label: "Workspaces", page: "workspaces" },
    { label: "Services", page: "services" },
  ],
  [
    { label: "Estate", page: "estate" },
    { label: "Drift", page: "drift" },
    { label: "Inventory", page: "inventory" },
    { label: "Repositories", page: "repositories" },
    { label: "Modules", page: "modules" },
  ],
  [
    { label: "Policies", page: "policies" },
    { label: "Auto-apply", page: "auto-apply" },
    { label: "Audit log", page: "audit" },
    { label: "Settings", page: "settings" },
  ],
];
