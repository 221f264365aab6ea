import type { ReactNode } from "react";
import { useLoad } from "@/api/queries";
import styles from "./Shell.module.css";
import { useUser } from "./user";

const PING_MS = 30_000;
const SHOWN_MAX = 4;

/** Reports that the user is here, and shows who else has this business unit open. */
export function Presence({ slug }: { slug: string }): ReactNode {
  const { me } = useUser();
  const { data } = useLoad(
    ["presence"],
    async (api) => {
      await api.post("/api/v1/presence", { body: { bu_slug: slug } });
      return api.get("/api/v1/presence");
    },
    { poll: PING_MS },
  );
  const names = (data?.items ?? [])
    .filter(({ user_id, bu_slug }) => user_id !== me.id && bu_slug === slug)
    .map(({ display_name, email }) => display_name ?? email);
  if (names.length === 0) return null;
  return (
    <div className={styles.presence} role="img" aria-label={`Also here: ${names.join(", ")}`}>
      <span className="muted small">Here</span>
      {names.slice(0, SHOWN_MAX).map((name, index) => (
        <abbr key={index} title={name}>
          {initials(name)}
        </abbr>
      ))}
      {names.length > SHOWN_MAX && (
        <abbr title={names.slice(SHOWN_MAX).join(", ")}>+{names.length - SHOWN_MAX}</abbr>
      )}
    </div>
  );
}

function initials(name: string): string {
  return name
    .split(/\s+/, 2)
    .map((word) => [...word][0])
    .join("")
    .toUpperCase();
}
