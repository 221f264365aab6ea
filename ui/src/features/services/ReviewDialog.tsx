import { type ReactNode, useState } from "react";
import { useApi } from "@/api/queries";
import type { Result, Schema } from "@/api/types";
import { ActionButton, FormDialog } from "@/components/Dialog";
import { LineDiff } from "@/components/LineDiff";
import { Section } from "@/components/Page";
import { Notice } from "@/components/Status";
import { Table } from "@/components/Table";
import { count, number, words } from "@/text/format";
import { findService, useCatalog } from "./catalog";
import { PreviewResults, ScanResults } from "./PreviewResults";
import { type Look, LookStatus } from "./statuses";

export interface Review {
  /** The edited file. */
  catalog: string;
  /** The version that it would replace. */
  current?: Schema<"CatalogVersion">;
  services: Schema<"ServiceChange">[];
  instances: Result<"/api/v1/catalog/diff", "post">["instances"];
  /** Another version was applied after the edit began. */
  isOvertaken: boolean;
}

/** Instances named for an effect that needs no action. */
const EXAMPLES_MAX = 5;

const CHANGES: Record<string, Look> = {
  added: ["Added", "good", "plus"],
  changed: ["Changed", "warning", "arrow"],
  removed: ["Removed", "danger", "dash"],
};

interface Props {
  review: Review;
  /** Receives the tab that shows the result. */
  onApplied(tab: string): void;
  onClose(): void;
}

export function ReviewDialog({ review, onApplied, onClose }: Props): ReactNode {
  const api = useApi();
  const [preview, setPreview] = useState<string>();
  const [scan, setScan] = useState<string>();
  const { catalog, current, services, instances, isOvertaken } = review;
  const based_on = current?.version ?? 0;
  const hasUpgrades =
    services.some(({ upgrades }) => upgrades > 0) || instances.some(({ effect }) => effect === "upgrade");

  async function apply(): Promise<void> {
    await api.put("/api/v1/catalog", { body: { catalog, based_on } });
    onApplied(hasUpgrades ? "fleet" : "catalog");
  }
  const startPreview = async () =>
    setPreview((await api.post("/api/v1/catalog/previews", { body: { catalog } })).id);

  const offered = services.filter(({ change }) => change !== "removed").map(({ name }) => name);
  const startScan = async () =>
    setScan((await api.post("/api/v1/catalog/scans", { body: { catalog, services: offered } })).id);

  return (
    <FormDialog
      wide
      title="Review catalog changes"
      submit={`Apply as version ${based_on + 1}`}
      onSubmit={apply}
      onClose={onClose}
    >
      {isOvertaken && (
        <Notice tone="warning" title={`Version ${based_on} was applied while you were editing`}>
          Your file replaces it. Check below that you do not undo its changes.
        </Notice>
      )}
      <div className="stack loose">
        <Effects services={services} />
        {instances.length > 0 && <Plan instances={instances} />}
        {offered.length > 0 && (
          <Section
            title="Gates"
            description="Shows what the gates would find in an order of each size, and installs nothing."
            actions={<ActionButton label={scan ? "Scan again" : "Scan services"} onAction={startScan} />}
          >
            {scan && <ScanResults id={scan} />}
          </Section>
        )}
        <Section title="File">
          <LineDiff before={current?.catalog ?? ""} after={catalog} />
        </Section>
        {/* An unchanged file is previewed again if an upgrade differed from its preview. */}
        {(hasUpgrades || (current && services.length === 0)) && (
          <Section
            title="Fleet preview"
            description="Renders each upgrade against the live instance, and changes nothing. After a preview, an upgrade with any other changes halts the rollout."
            actions={
              <ActionButton label={preview ? "Preview again" : "Preview upgrades"} onAction={startPreview} />
            }
          >
            {preview && <PreviewResults id={preview} />}
          </Section>
        )}
      </div>
    </FormDialog>
  );
}

function Effects({ services }: Pick<Review, "services">): ReactNode {
  const catalog = useCatalog().data;
  function effectOf({ name, change, upgrades }: Schema<"ServiceChange">): string {
    if (change === "removed") return "Instances remain; no new orders";
    if (upgrades === 0) return "No upgrades";
    const state = findService(catalog, name)?.rollout.state ?? "rolling";
    const when = state === "rolling" ? "" : ` after you resume the ${state} rollout`;
    return `Upgrades ${count(upgrades, "instance")}${when}`;
  }
  return (
    <Table
      label="Changed services"
      rows={services}
      rowKey={({ name }) => name}
      empty={<p>The file changes no service.</p>}
      columns={[
        { header: "Service", cell: ({ name }) => <strong>{name}</strong> },
        {
          header: "Change",
          cell: ({ change }) => <LookStatus look={CHANGES[change] ?? [words(change), "neutral"]} />,
        },
        { header: "Fields", secondary: true, cell: ({ fields }) => <code>{fields.join(", ")}</code> },
        { header: "Effect on the fleet", cell: effectOf },
      ]}
    />
  );
}

function Plan({ instances }: Pick<Review, "instances">): ReactNode {
  function namesOf({ effect, names, count }: Review["instances"][number]): string {
    const shown = effect === "held" ? names : names.slice(0, EXAMPLES_MAX);
    return shown.join(", ") + (count > shown.length ? ` and ${number(count - shown.length)} more` : "");
  }
  return (
    <Table
      label="Affected instances"
      rows={instances}
      rowKey={(_, index) => index}
      columns={[
        { header: "Service", cell: ({ service }) => <strong>{service}</strong> },
        {
          header: "Effect",
          cell: ({ effect, reason }) => (
            <>
              <LookStatus
                look={[words(effect), effect === "upgrade" || effect === "refresh" ? "neutral" : "warning"]}
              />
              <p className="prose">{reason}</p>
            </>
          ),
        },
        { header: "Instances", cell: (group) => <span className="prose">{namesOf(group)}</span> },
      ]}
    />
  );
}
