// Marks the objects that a setup file manages.

import type { ReactNode } from "react";
import { useAll } from "@/api/queries";
import { Notice, Tag } from "./Status";

/** A section of the file, or the ID of a parent. Objects with the same scope share one request. */
export type ManagedScope = { section: string } | { within: string };

interface Props {
  id: string;
  scope?: ManagedScope;
}

export function ManagedTag(props: Props): ReactNode {
  const file = useFile(props);
  return file && <Tag>Setup file: {file}</Tag>;
}

/** For a form that edits the object. */
export function ManagedNotice(props: Props): ReactNode {
  const file = useFile(props);
  return (
    file && (
      <Notice tone="warning">
        The setup file <code>{file}</code> manages this object. Make the same change in the file.
      </Notice>
    )
  );
}

function useFile({ id, scope = { within: id } }: Props): string | undefined {
  const { data } = useAll("/api/v1/setup/objects", { query: scope });
  return data?.find(({ object_id }) => object_id === id)?.file;
}
