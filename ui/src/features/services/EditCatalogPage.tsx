import { useBlocker } from "@tanstack/react-router";
import { type ReactNode, useId, useRef, useState } from "react";
import { ApiError } from "@/api/errors";
import { UnitSlug, useApi, useLoad } from "@/api/queries";
import type { Api } from "@/api/transport";
import { useGoTo, useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Await } from "@/components/Await";
import { LinkButton } from "@/components/Button";
import { CodeField, type Diagnostic } from "@/components/CodeEditor";
import { FormDialog } from "@/components/Dialog";
import { Form } from "@/components/Form";
import { Page } from "@/components/Page";
import { Notice } from "@/components/Status";
import { type Review, ReviewDialog } from "./ReviewDialog";
import styles from "./services.module.css";

const STARTER = `services: {}
# To publish a service, remove the {} above and adapt this example:
#  postgres:
#    description: A database for one team
#    helm:
#      chart: postgresql
#      repo: https://charts.example.com
#      version: 15.5.0
#      cluster: main
#    sizes:
#      small: { values: { storage: 10Gi } }
#    ttl: { default: 7d, maximum: 90d }
`;

interface Draft {
  text: string;
  /** The catalog's version when the editor opened. */
  basedOn: number;
}

export default function EditCatalogPage(): ReactNode {
  const unit = useUnit();
  const [{ from }] = useSearch();
  const isAllowed = unit.can("administer_platform");
  // Loaded once for each visit: never from an older cache, and never replaced during an edit.
  const draft = useLoad(["catalog draft", useId(), from], (api) => loadDraft(api, from), {
    enabled: isAllowed,
    immutable: true,
  });
  return (
    <Page
      title="Edit catalog"
      crumbs={[["Services", unit.path("services")]]}
      description="All business units share this catalog. Nothing changes until you review and apply your edit."
    >
      {isAllowed ? (
        <Await query={draft}>
          {(draft) => (
            <UnitSlug value="all">
              {from && <Notice>This is version {from}. Applying it creates a new version.</Notice>}
              <Editor key={from} draft={draft} />
            </UnitSlug>
          )}
        </Await>
      ) : (
        <Notice tone="warning" icon="lock">
          Only superadmins can edit the catalog.
        </Notice>
      )}
    </Page>
  );
}

async function loadDraft(api: Api, from: string | undefined): Promise<Draft> {
  const [current] = await api.get("/api/v1/catalog/versions");
  const basedOn = current?.version ?? 0;
  if (!from) return { basedOn, text: current?.catalog ?? STARTER };
  const [earlier] = await api.get("/api/v1/catalog/versions", { query: { before: Number(from) + 1 } });
  if (earlier?.version !== Number(from))
    throw new ApiError(404, { detail: `The catalog has no version ${from}.` });
  return { basedOn, text: earlier.catalog };
}

function Editor({ draft }: { draft: Draft }): ReactNode {
  const [api, unit, goTo] = [useApi(), useUnit(), useGoTo()];
  const [review, setReview] = useState<Review>();
  const [diagnostics, setDiagnostics] = useState<Diagnostic[]>();
  const isEdited = useRef(false);
  const blocker = useBlocker({
    shouldBlockFn: () => isEdited.current,
    enableBeforeUnload: () => isEdited.current,
    withResolver: true,
  });

  async function compare(catalog: string): Promise<void> {
    setDiagnostics(undefined);
    try {
      const [current] = await api.get("/api/v1/catalog/versions");
      const { services, instances } = await api.post("/api/v1/catalog/diff", { body: { catalog } });
      setReview({
        catalog,
        current,
        services,
        instances,
        isOvertaken: (current?.version ?? 0) !== draft.basedOn,
      });
    } catch (error) {
      if (!(error instanceof ApiError) || error.field !== "catalog") throw error;
      const [message = "", line] = error.message.replace("`catalog`: ", "").split(/ \(line (\d+)\)\.?$/);
      setDiagnostics([{ message, line: line ? Number(line) : undefined }]);
    }
  }

  function leave(tab: string): void {
    isEdited.current = false;
    goTo(unit.path("services", { tab }));
  }

  return (
    <>
      <div className={styles.editor} onChangeCapture={() => (isEdited.current = true)}>
        <Form
          submit="Review changes"
          onSubmit={(values) => compare(values.raw("catalog"))}
          actions={<LinkButton href={unit.path("services")}>Cancel</LinkButton>}
        >
          <CodeField
            required
            name="catalog"
            label="Catalog file"
            language="yaml"
            rows={20}
            hint="Every user can read the catalog, so keep secrets out of it."
            defaultValue={draft.text}
            diagnostics={diagnostics}
          />
        </Form>
      </div>
      {review && <ReviewDialog review={review} onApplied={leave} onClose={() => setReview(undefined)} />}
      {blocker.status === "blocked" && (
        <FormDialog
          danger
          title="Discard your edit?"
          submit="Discard"
          onSubmit={blocker.proceed}
          onClose={blocker.reset}
        >
          <p>Your changes to the catalog have not been applied.</p>
        </FormDialog>
      )}
    </>
  );
}
