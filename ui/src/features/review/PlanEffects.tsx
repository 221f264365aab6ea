import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { Link } from "@/components/Link";
import { Message } from "@/components/Message";
import { Notice, type Tone } from "@/components/Status";
import { LongText } from "@/components/Value";
import { revealHidden } from "@/text/diff";
import { number, sentence } from "@/text/format";
import styles from "./NoticeList.module.css";

type Review = Schema<"RunReview">;

interface Props {
  runId: string;
  review?: Review;
  /** The address of a page of the business unit. */
  path(page: string): string;
  /** The button that resolves an objection. */
  button?(objection: Schema<"RunObjection">): ReactNode;
  /** Its remedy beside that button. */
  remedy?(objection: Schema<"RunObjection">): ReactNode;
}

/** In a longer list, further entries start folded. */
const SHOWN_MAX = 5;

/** Objections that have a notice of their own, or a place in the decision panel. */
const SHOWN_ELSEWHERE = ["approval_rule", "mock_outputs", "stale", "window"];

const obstacles = ({ objections }: Review) =>
  objections.filter(({ code, overruled_by: who }) => who !== "user" && !SHOWN_ELSEWHERE.includes(code));

/** Only a plan that can be approved has objections. */
const isUnexamined = (review: Review) => !review.is_examined && review.objections.length > 0;

/** Which time window would hold the apply, and until when, as a sentence. */
export function windowOf(review?: Review): string | undefined {
  const found = review?.objections.find(({ code }) => code === "window");
  return found && sentence(found.message);
}

export function hasEffects(review?: Review): boolean {
  if (!review) return false;
  const lists = [review.cautions, review.commands, review.dependents, review.undoes, obstacles(review)];
  return lists.some((list) => list.length > 0) || review.omitted > 0 || isUnexamined(review);
}

/** What the apply does beyond its changes, cautions first, and what must be resolved before it. */
export function PlanEffects({ runId, review, path, button, remedy }: Props): ReactNode {
  if (!review || !hasEffects(review)) return null;
  return (
    <ul className={styles.list} aria-label="Effects of the plan">
      <Group title="Cautions" tone="danger">
        {review.cautions.map(({ address, summary, attribute }, index) => (
          <p key={index} className="prose">
            <code>{revealHidden(address)}</code> {summary}
            {attribute && <code className="muted"> ({revealHidden(attribute)})</code>}
          </p>
        ))}
      </Group>
      <Group title="Commands that the apply runs">
        {review.commands.map(({ source, text }, index) => (
          <div key={index}>
            <p className="prose">{revealHidden(source)}</p>
            {text && <LongText text={revealHidden(text)} />}
          </div>
        ))}
      </Group>
      {(review.omitted > 0 || isUnexamined(review)) && (
        <li>
          <Notice tone="warning" title="Effects that are not shown">
            {review.is_examined
              ? `${number(review.omitted)} more commands, cautions or resource types were left out.`
              : "The plan was not examined for commands and cautions."}
          </Notice>
        </li>
      )}
      <Group title="Deployed workspaces that depend on this one">
        {review.dependents.map(({ id, name, environment }) => (
          <p key={id} className="prose">
            <Link href={path(`workspaces/${id}`)}>{name}</Link> in {environment}
          </p>
        ))}
      </Group>
      <Group title="Earlier decisions">
        {review.undoes.map(({ code, run_id: id, message }) => (
          <p key={code + id} className="prose">
            {sentence(message)} {id !== runId && <Link href={path(`runs/${id}`)}>Open that run</Link>}
          </p>
        ))}
      </Group>
      <Group title="To resolve before the apply">
        {obstacles(review).map((objection, index) => (
          <div key={index} className="row">
            <p className="prose">
              <Message text={sentence(objection.message)} /> {remedy?.(objection) ?? objection.remedy}
            </p>
            {button?.(objection)}
          </div>
        ))}
      </Group>
    </ul>
  );
}

interface GroupProps {
  title: string;
  tone?: Tone;
  children: ReactNode[];
}

function Group({ title, tone = "warning", children }: GroupProps): ReactNode {
  if (children.length === 0) return null;
  return (
    <li>
      <Notice tone={tone} title={title}>
        <div className="stack tight">
          {children.slice(0, SHOWN_MAX)}
          {children.length > SHOWN_MAX && (
            <details>
              <summary>{number(children.length - SHOWN_MAX)} more</summary>
              <div className="stack tight">{children.slice(SHOWN_MAX)}</div>
            </details>
          )}
        </div>
      </Notice>
    </li>
  );
}
