import type { ReactNode } from "react";
import { useParam } from "@/app/location";
import { NotFound } from "@/app/NotFound";
import { Redirect } from "@/app/Redirect";

const RUN_ID = /^run-([0-9a-f]{8})([0-9a-f]{4})([0-9a-f]{4})([0-9a-f]{4})([0-9a-f]{12})$/;

/** Opens the run of the link that Terraform prints. Its organization may be an alias, so only the ID counts. */
export default function RunLinkPage(): ReactNode {
  const parts = RUN_ID.exec(useParam("id"));
  return parts ? <Redirect to={`/runs/${parts.slice(1).join("-")}`} /> : <NotFound />;
}
