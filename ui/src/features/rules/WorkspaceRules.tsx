import type { ReactNode } from "react";
import { POLL_LIST_MS, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Await } from "@/components/Await";
import { Link } from "@/components/Link";
import { Section } from "@/components/Page";
import { WorkspaceAccess } from "@/features/access/grants/WorkspaceAccess";
import { AcceptFindingsButton } from "@/features/workspace-details/Baseline";
import { Exceptions } from "./Exceptions";
import { RULE_KINDS } from "./kinds";
import styles from "./Rules.module.css";

/** What governs a workspace, what is exempt from that, and what a user can do there. */
export function WorkspaceRules({ workspace }: { workspace: Schema<"Workspace"> }): ReactNode {
  const { can, path } = useUnit();
  const { id } = workspace;
  const query = useRead("/api/v1/workspaces/{id}/rules", { path: { id } }, { poll: POLL_LIST_MS });
  return (
    <div className="stack loose">
      <Section title="Rules for this workspace" actions={<Link href={path("rules")}>All rules</Link>}>
        <Await query={query}>
          {({ answers }) => (
            <dl className={styles.rules}>
              {answers.map(({ topic, question, statements }) => (
                <div key={topic}>
                  <dt>{question}</dt>
                  <dd className="stack tight">
                    {statements.map(({ text, kind, rule }, index) => (
                      <p key={index}>
                        {text}{" "}
                        {kind && kind !== "gate" && (
                          <Link href={path("rules", { tab: RULE_KINDS[kind].tab })}>{rule}</Link>
                        )}
                      </p>
                    ))}
                  </dd>
                </div>
              ))}
            </dl>
          )}
        </Await>
      </Section>
      <Exceptions
        workspaceId={id}
        actions={
          can("administer_gates") &&
          workspace.kind === "terraform" && <AcceptFindingsButton id={id} label="Accept scan findings" />
        }
      />
      <WorkspaceAccess workspace={workspace} />
    </div>
  );
}
