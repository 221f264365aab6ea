import { type ReactNode, useState } from "react";
import { Autocomplete, Input, Menu, MenuItem, TextField } from "react-aria-components";
import { useRead } from "@/api/queries";
import { Dialog } from "@/components/Dialog";
import menuStyles from "@/components/Dialog.module.css";
import formStyles from "@/components/Form.module.css";
import { NAVIGATION } from "./navigation";
import { unitPath, useUser } from "./user";

const WORKSPACES_MAX = 8;
const UUID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/;

export default function JumpDialog({ slug, onClose }: { slug: string; onClose(): void }): ReactNode {
  const { units } = useUser();
  const [text, setText] = useState("");
  const q = text.trim().toLowerCase();
  const workspaces = useRead(
    "/api/v1/workspaces",
    { query: { q, order: "name", limit: WORKSPACES_MAX } },
    { enabled: q !== "" },
  );
  const targets = [
    ...[
      ...NAVIGATION.flat().map(({ label, page }) => ({ label, note: "Page", id: unitPath(slug, page) })),
      ...units
        .filter((unit) => q && unit.slug !== slug)
        .map((unit) => ({ label: unit.name, note: "Business unit", id: unitPath(unit.slug) })),
    ].filter(({ label }) => label.toLowerCase().includes(q)),
    ...(workspaces.data?.items ?? []).map(({ id, name, environment }) => ({
      label: name,
      note: `Workspace · ${environment}`,
      id: unitPath(slug, `workspaces/${id}`),
    })),
    ...(UUID.test(q) ? [{ label: q, note: "Run", id: `/runs/${q}` }] : []),
  ];
  return (
    <Dialog title="Jump to" onClose={onClose}>
      <Autocomplete inputValue={text} onInputChange={setText}>
        <TextField aria-label="Page, workspace or run ID" className={formStyles.field} autoFocus>
          <Input className={formStyles.control} placeholder="Page, workspace or run ID" />
        </TextField>
        <Menu
          aria-label="Results"
          className={menuStyles.menu}
          items={targets}
          onAction={onClose}
          renderEmptyState={() => (
            <span className="muted">{workspaces.isFetching ? "Searching…" : "Nothing matches."}</span>
          )}
        >
          {({ id, label, note }) => (
            <MenuItem className={menuStyles.item} href={id} textValue={label}>
              {label}
              <span className="muted small nowrap">{note}</span>
            </MenuItem>
          )}
        </Menu>
      </Autocomplete>
      {workspaces.data?.next_cursor && (
        <p className="muted small">More workspaces match. Type more of the name.</p>
      )}
    </Dialog>
  );
}
