import type { ReactNode } from "react";
import { Notice } from "@/components/Status";

export function CheckFailure(): ReactNode {
  return (
    <Notice tone="warning" title="The variable check failed">
      Warnings about readable secrets and wrong types are unavailable.
    </Notice>
  );
}
