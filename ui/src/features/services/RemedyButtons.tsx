import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { findService, useCatalog } from "./catalog";
import { InstanceActions } from "./InstanceActions";

export default function RemedyButtons({ instance }: { instance: Schema<"Instance"> }): ReactNode {
  const view = findService(useCatalog().data, instance.service_type);
  return (
    <div className="row">
      <InstanceActions {...{ instance, view }} />
    </div>
  );
}
