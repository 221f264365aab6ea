import { type ReactNode, useState } from "react";
import { apiOf } from "@/api/client";
import { hasStatus } from "@/api/errors";
import { useLoad } from "@/api/queries";
import { useParam, useSearch } from "@/app/location";
import { NotFound } from "@/app/NotFound";
import { Redirect } from "@/app/Redirect";
import { type User, unitPath, useUser } from "@/app/user";
import { Await } from "@/components/Await";

/** The console page of each API collection. */
const PAGES = {
  runs: "runs",
  workspaces: "workspaces",
  "pull-requests": "repositories/pull-requests",
  instances: "services/instances",
};
type Collection = keyof typeof PAGES;

/** Finds the business unit of an object, and goes to its page there. */
export default function LocatePage(): ReactNode {
  const user = useUser();
  const [search] = useSearch();
  const id = useParam("id");
  const [collection] = useState(() => location.pathname.split("/")[1]?.toLowerCase() as Collection);
  const unit = useLoad(["unit of", collection, id], () => findUnit(user, collection, id));
  return (
    <Await query={unit}>
      {(slug) =>
        slug ? (
          <Redirect to={unitPath(slug, `${PAGES[collection]}/${encodeURIComponent(id)}`, search)} />
        ) : (
          <NotFound>This link leads to nothing in any of your business units.</NotFound>
        )
      }
    </Await>
  );
}

export async function findUnit(
  { me, units }: User,
  collection: Collection,
  id: string,
): Promise<string | null> {
  for (const slug of me.is_superadmin ? ["all"] : units.map((unit) => unit.slug)) {
    const api = apiOf(slug);
    try {
      const found = await api.get(`/api/v1/${collection}/{id}`, { path: { id } });
      if (!me.is_superadmin) return slug;
      return (await api.get("/api/v1/business-units/{id}", { path: { id: found.business_unit_id } })).slug;
    } catch (error) {
      if (!hasStatus(error, 400, 403, 404, 422)) throw error;
    }
  }
  return null;
}
