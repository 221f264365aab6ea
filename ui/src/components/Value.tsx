import { type ReactNode, useState } from "react";
import { number } from "@/text/format";
import { hcl } from "@/text/hcl";
import { Button } from "./Button";
import styles from "./Value.module.css";

const PREVIEW_LINES = 12;
const PREVIEW_CHARACTERS = 800;

/** Any JSON value in HCL style. A string of several lines is shown as it is. */
export function Value({ value }: { value: unknown }): ReactNode {
  return <LongText text={typeof value === "string" && value.includes("\n") ? value : hcl(value)} />;
}

/** Monospaced text, of which only the beginning is shown until the user asks for all. */
export function LongText({ text }: { text: string }): ReactNode {
  const [isOpen, setOpen] = useState(false);
  const preview = text.slice(0, PREVIEW_CHARACTERS).split("\n", PREVIEW_LINES).join("\n");
  const isLong = preview.length < text.length;
  return (
    <span className={styles.value}>
      <code className="prose">{isLong && !isOpen ? `${preview}…` : text}</code>
      {isLong && (
        <Button variant="quiet" small aria-expanded={isOpen} onPress={() => setOpen(!isOpen)}>
          {isOpen ? "Show less" : `Show all ${number(text.length)} characters`}
        </Button>
      )}
    </span>
  );
}
