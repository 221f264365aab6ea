import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import { useAccess } from "@/app/access";
import { ActionButton } from "@/components/Dialog";
import { downloadUrl } from "@/components/download";
import { Notice } from "@/components/Status";
import { Time } from "@/components/Time";
import { UNCOMMITTED } from "@/features/runs/labels";
import { UserName } from "@/features/users/UserName";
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
        Uploaded by {upload.uploaded_by ? <UserName id={upload.uploaded_by} /> : "a CI job"}{" "}
        <Time at={upload.created_at} />. It did not come from a repository.
        {!isStored && " It was deleted after its retention period."}
      </p>
      <p>
        SHA-256 <code className="prose small">{upload.sha256}</code>
      </p>
    </Notice>
  );
}
