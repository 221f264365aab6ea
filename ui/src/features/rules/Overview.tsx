import type { ReactNode } from "react";
import { POLL_LIST_MS, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Await } from "@/components/Await";
import { DialogButton } from "@/components/Dialog";
import { Link } from "@/components/Link";
import { Section } from "@/components/Page";
import { IntegrationDialog } from "@/features/settings/IntegrationSection";
import { type IntegrationName, INTEGRATIONS } from "@/features/settings/integrations";
import { count } from "@/text/format";
import { RULE_KINDS } from "./kinds";
import styles from "./Rules.module.css";

type Props = { rule: Schema<"RuleSummary"> };

const NAMES_MAX = 5;
const GATES: Partial<Record<string, IntegrationName>> = { scan: "checkov", policy: "opa", budget: "budget" };

/** Every rule as a sentence, in the order in which a run meets them. */
export function Overview(): ReactNode {
  const { can, path } = useUnit();
  return (
    <Await query={useRead("/api/v1/rules", {}, { poll: POLL_LIST_MS })}>
      {({ items }) => (
        <div className="stack loose">
          {Object.entries(RULE_KINDS).map(([kind, { title, tab, none }]) => {
            const rules = items.filter((rule) => rule.kind === kind);
            const edit = (
              <Link href={path("rules", { tab })} aria-label={`Edit: ${title}`}>
                Edit
              </Link>
            );
            return (
              <Section
                key={kind}
                title={title}
                description={rules.length === 0 && none}
                actions={can("administer_gates") && edit}
              >
                {rules.length > 0 && (
                  <ul className={styles.rules}>
                    {rules.map((rule) => (
                      <Rule key={rule.id ?? rule.name} rule={rule} />
                    ))}
                  </ul>
                )}
              </Section>
            );
          })}
        </div>
      )}
    </Await>
  );
}

function Rule({ rule }: Props): ReactNode {
  const { can, path } = useUnit();
  const gate = rule.kind === "gate" && GATES[rule.name];
  const name = gate ? INTEGRATIONS[gate].title : rule.name;
  return (
    <li>
      <strong>
        {rule.kind === "policy" && rule.id ? <Link href={path(`policies/${rule.id}`)}>{name}</Link> : name}
      </strong>
      <p>{rule.summary}</p>
      <div className="row spread">
        <Workspaces rule={rule} />
        {gate && can("administer_integrations") && (
          <DialogButton small label="Change mode" aria-label={`Change mode: ${name}`}>
            {(close) => <IntegrationDialog name={gate} onClose={close} />}
          </DialogButton>
        )}
      </div>
    </li>
  );
}

function Workspaces({ rule: { id, kind, workspaces, workspace_count: total } }: Props): ReactNode {
  const { path } = useUnit();
  if (kind === "gate" || kind === "policy") return <span className="muted">All workspaces</span>;
  if (total === 0) return <span className="muted">No workspace</span>;
  const rule = id ?? undefined;
  return (
    <p>
      {workspaces.slice(0, NAMES_MAX).map((name, index) => {
        const [q, environment] = name.split("@");
        return (
          <span key={index}>
            {index > 0 && ", "}
            <Link href={path("workspaces", { rule, q, environment })}>{name}</Link>
          </span>
        );
      })}
      {total > 1 && (
        <>
          {" · "}
          <Link href={path("workspaces", { rule })}>all {count(total, "workspace")}</Link>
        </>
      )}
    </p>
  );
}
