import type { ReactNode } from "react";

/** Text from the API, which marks commands and field names with backticks. */
export function Message({ text = "" }: { text?: string }): ReactNode {
  return text.split(/`([^`\n]+)`/).map((part, index) => (index % 2 ? <code key={index}>{part}</code> : part));
}
