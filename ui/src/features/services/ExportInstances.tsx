import { type ReactNode, use } from "react";
import { UnitSlug, useApi } from "@/api/queries";
import type { Options, Schema } from "@/api/types";
import type { CsvSource } from "@/components/csvExport";
import { ExportCsvButton } from "@/components/ExportCsvButton";
import { loadUserNames } from "@/features/users/UserName";
import { csvTime } from "@/text/csv";

type Row = Schema<"Instance"> & { owner?: string | null };

const COLUMNS: CsvSource<Row>["columns"] = {
  Name: (row) => row.name,
  Service: (row) => row.service_type,
  Size: (row) => row.size,
  Status: (row) => row.status,
  Health: (row) => row.availability,
  Version: (row) => row.chart_version,
  "Behind the catalog": (row) => row.is_behind,
  Endpoint: (row) => row.endpoint,
  Owner: (row) => row.owner,
  "Ordered (UTC)": (row) => csvTime(row.created_at),
  "Expires (UTC)": (row) => csvTime(row.expires_at),
  Error: (row) => row.error,
  "Instance ID": (row) => row.id,
  "Business unit ID": (row) => row.business_unit_id,
};

export function ExportInstances({ filter }: { filter: Options<"/api/v1/instances">["query"] }): ReactNode {
  const api = useApi();
  const unit = use(UnitSlug);
  return (
    <ExportCsvButton
      name="instances"
      columns={COLUMNS}
      loadPage={async (page, signal) => {
        const users = await loadUserNames(unit);
        const found = await api.get("/api/v1/instances", { query: { ...filter, ...page }, signal });
        const ownerOf = (id?: string | null) => id && (users.get(id) ?? id);
        return { ...found, items: found.items.map((row) => ({ ...row, owner: ownerOf(row.requested_by) })) };
      }}
    />
  );
}
