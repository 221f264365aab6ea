// Controls whose value is a parameter of the page's URL.

import { type ReactNode, useEffect, useEffectEvent, useState } from "react";
import { useSearch } from "@/app/location";
import { Button } from "./Button";
import { type Option, Options } from "./Fields";
import styles from "./Form.module.css";

const TYPING_PAUSE_MS = 250;

export function SearchFilter({ name = "q", label }: { name?: string; label: string }): ReactNode {
  const [search, setSearch] = useSearch();
  // Set from a keystroke until the URL has caught up.
  const [draft, setDraft] = useState<string>();
  const commit = useEffectEvent(async (text: string) => {
    await setSearch({ [name]: text });
    setDraft((latest) => (latest === text ? undefined : latest));
  });
  useEffect(() => {
    if (draft === undefined) return;
    const timer = setTimeout(() => void commit(draft), TYPING_PAUSE_MS);
    return () => clearTimeout(timer);
  }, [draft]);
  return (
    <input
      type="search"
      className={styles.control}
      aria-label={label}
      placeholder={label}
      spellCheck={false}
      value={draft ?? search[name] ?? ""}
      onChange={(event) => setDraft(event.target.value)}
    />
  );
}

interface SelectProps {
  name: string;
  label: string;
  options: readonly Option[];
  /** The label of the empty value. */
  any?: string;
}

export function SelectFilter({
  name,
  label,
  options,
  any = `Any ${label.toLowerCase()}`,
}: SelectProps): ReactNode {
  const [search, setSearch] = useSearch();
  return (
    <select
      className={`${styles.control} ${styles.filter}`}
      aria-label={label}
      value={search[name] ?? ""}
      onChange={(event) => void setSearch({ [name]: event.target.value })}
    >
      <Options options={[["", any], ...options]} current={search[name]} />
    </select>
  );
}

/** Removes all parameters except those that are not filters. */
export function ClearFilters({ keep = [] }: { keep?: string[] }): ReactNode {
  const [search, setSearch] = useSearch();
  const kept = Object.fromEntries(keep.map((name) => [name, search[name]]));
  return (
    <Button variant="quiet" onPress={() => setSearch(kept, { clear: true })}>
      Clear filters
    </Button>
  );
}
