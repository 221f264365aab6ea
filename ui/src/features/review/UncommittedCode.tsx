import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useAccess } from "@/app/access";
import { ActionButton } from "@/components/Dialog";
import { downloadUrl } from "@/components/download";
import { Notice } from "@/components/Status";
import { Time } from "@/components/Time";
import { UNCOMMITTED } from "@/features/runs/labels";
import type { Run } from "./queries";

/** Who uploaded a run's code, its digest and its download. Nothing for a run of a commit. */
export function UncommittedCode({ run }: { run: Run }): ReactNode {
  const { may } = useAccess(run);
  const api = useApi();
  const { upload } = run;
  if (!upload) return null;
  const isStored = upload.status === "uploaded";
  const download = async () =>
    downloadUrl(
      await api.get("/api/v1/workspaces/{id}/uploads/{upload_id}/download", {
        path: { id: upload.workspace_id, upload_id: upload.id },
        query: { redirect: false },
      }),
    );
  const uploader = uploaderOf(run, upload);
  return (
    <Notice
      tone="warning"
      title={UNCOMMITTED}
      actions={
        isStored &&
        (may("approve") || may("apply")) && <ActionButton label="Download code" onAction={download} />
      }
    >
      <p>
        Uploaded{uploader && ` by ${uploader}`} <Time at={upload.created_at} />. It did not come from the
        repository.{!isStored && " It was deleted after its retention period."}
      </p>
      <p>
        SHA-256 <code className="prose">{upload.sha256}</code>
      </p>
    </Notice>
  );
}

/** A destroy or a repeated run can use the upload of another user. */
function uploaderOf(run: Run, { uploaded_by: id }: Schema<"SourceUpload">): string | null | undefined {
  return id && ((id === run.triggered_by && run.triggered_by_name) || `user ${id}`);
}
