import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { BarChart } from "@/components/Bars";
import { Facts, Section } from "@/components/Page";
import { Time } from "@/components/Time";
import { count } from "@/text/format";
import { Breakdown } from "./Breakdown";
import { Caveats, UnadoptedStates } from "./Caveats";
import { classParts, SOURCES } from "./labels";
import { NothingScanned } from "./Scans";

export function Coverage({ summary }: { summary: Schema<"InventorySummary"> }): ReactNode {
  const unit = useUnit();
  const { codification_pct: share, listed_codification_pct: listedShare } = summary;
  const isKnown = typeof share === "number";
  return (
    <>
      <Caveats summary={summary} />
      <UnadoptedStates summary={summary} />
      {!summary.scanned_at && <NothingScanned />}
      {(summary.scanned_at ?? summary.total > 0) && (
        <div className="stack loose">
          <Section
            title={isKnown ? `${share}% codified` : "Codification is unknown"}
            description={`${count(summary.total, "asset")}. Codification is the share that is in a state, leaving out ignored and service-managed assets.`}
          >
            <BarChart parts={classParts(unit, summary.counts)} />
          </Section>
          <Breakdown summary={summary} />
          {summary.scanned_at && (
            <Facts
              items={[
                ["Oldest scan", <Time at={summary.scanned_at} />],
                ["Listed by", summary.sources.map((source) => SOURCES[source]).join(", ")],
                [
                  "AWS regions",
                  summary.sources.includes("tagging_api") && "Only those in use. Scans lists them.",
                ],
                [
                  "Listed assets only",
                  typeof listedShare === "number" &&
                    listedShare !== share &&
                    `${listedShare}% codified, without the resources that are known only from a state`,
                ],
              ]}
            />
          )}
        </div>
      )}
    </>
  );
}
