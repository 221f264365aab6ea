import { type KeyboardEvent, memo, type ReactNode, useEffect, useMemo, useRef, useState } from "react";
import styles from "./CodeEditor.module.css";
import { Field, type FieldProps } from "./Fields";
import { Icon } from "./Icon";
import { Message } from "./Message";
import type { highlight, Language, Piece } from "./syntax";

/** Longer texts are not highlighted, so that typing stays fast. */
const HIGHLIGHTED_LENGTH_MAX = 100_000;

export interface Diagnostic {
  /** Starts at 1. Absent if the message is about the whole text. */
  line?: number | null;
  message: string;
}

interface Props extends FieldProps {
  language: Language;
  defaultValue?: string;
  readOnly?: boolean;
  required?: boolean;
  /** The least height, in lines. */
  rows?: number;
  diagnostics?: Diagnostic[];
}

/** A transparent textarea over a highlighted copy of its text. Tab leaves it, as in any other field. */
export function CodeField({
  language,
  defaultValue = "",
  readOnly,
  required,
  rows = readOnly ? 1 : 12,
  diagnostics = [],
  ...field
}: Props): ReactNode {
  const input = useRef<HTMLTextAreaElement>(null);
  const [draft, setDraft] = useState<string>();
  // A textarea reports every line ending as a line feed.
  const code = draft ?? defaultValue.replaceAll(/\r\n?/g, "\n");
  const lines = useLines(code, language);
  // Parsers report an unexpected end of the text on the line after the last.
  const marked = new Set(diagnostics.map(({ line }) => line && Math.min(line, lines.length)));

  useEffect(() => {
    const form = input.current?.form;
    const reset = () => setDraft(undefined);
    form?.addEventListener("reset", reset);
    return () => form?.removeEventListener("reset", reset);
  }, []);

  function goTo(line: number): void {
    const start = code
      .split("\n", Math.min(line, lines.length) - 1)
      .reduce((length, text) => length + text.length + 1, 0);
    input.current?.setSelectionRange(start, start);
    input.current?.focus({ preventScroll: true });
    input.current?.previousElementSibling?.children[line - 1]?.scrollIntoView({ block: "nearest" });
  }

  return (
    <Field {...field}>
      {(control) => (
        <>
          <div className={styles.editor}>
            <div className={styles.sheet} style={{ minHeight: `calc(${rows}lh + 12px)` }}>
              <div className={styles.lines} aria-hidden>
                {lines.map((pieces, index) => (
                  <Line key={index} pieces={pieces} isMarked={marked.has(index + 1)} />
                ))}
              </div>
              <textarea
                {...control}
                {...{ readOnly, required }}
                ref={input}
                aria-invalid={control["aria-invalid"] || diagnostics.length > 0}
                aria-describedby={`${control.id}-diagnostics ${control["aria-describedby"]}`}
                autoCapitalize="off"
                autoComplete="off"
                autoCorrect="off"
                spellCheck={false}
                value={code}
                onChange={(event) => setDraft(event.target.value)}
                onKeyDown={readOnly ? undefined : keepIndentation}
              />
            </div>
          </div>
          {diagnostics.length > 0 && (
            <div id={`${control.id}-diagnostics`} className={styles.diagnostics} role="alert">
              {diagnostics.map(({ line, message }, index) => (
                <p key={index}>
                  <Icon name="warning" />{" "}
                  {line ? (
                    <button type="button" onClick={() => goTo(line)}>
                      Line {line}
                    </button>
                  ) : null}{" "}
                  <Message text={message} />
                </p>
              ))}
            </div>
          )}
        </>
      )}
    </Field>
  );
}

/** Only the grammars load lazily. The field works without them, so a form never submits without its text. */
function useLines(code: string, language: Language): Piece[][] {
  const [syntax, setSyntax] = useState<{ highlight: typeof highlight }>();
  useEffect(() => {
    import("./syntax").then(setSyntax, () => setSyntax(undefined));
  }, []);
  return useMemo(
    () =>
      syntax && code.length <= HIGHLIGHTED_LENGTH_MAX
        ? syntax.highlight(code, language)
        : code.split("\n").map((text) => [{ text }]),
    [syntax, code, language],
  );
}

const Line = memo(
  function Line({ pieces, isMarked }: { pieces: Piece[]; isMarked: boolean }): ReactNode {
    return (
      <div data-marked={isMarked || undefined}>
        {pieces.map(({ text, kind }, index) => (
          <span key={index} data-kind={kind} data-text={text} />
        ))}
      </div>
    );
  },
  (before, after) => JSON.stringify(before) === JSON.stringify(after),
);

function keepIndentation(event: KeyboardEvent<HTMLTextAreaElement>): void {
  if (event.key !== "Enter" || event.nativeEvent.isComposing) return;
  const { value, selectionStart } = event.currentTarget;
  const before = value.slice(0, selectionStart);
  const indentation = /^[ \t]+/.exec(before.slice(before.lastIndexOf("\n") + 1))?.[0];
  // execCommand is the only way to insert text that the user can undo.
  if (indentation && document.execCommand("insertText", false, `\n${indentation}`)) event.preventDefault();
}
