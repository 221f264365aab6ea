import type { Schema } from "@/api/types";

/** An account, a region of an account, or a folder in a region. */
export interface Place {
  label: string;
  filter: { account: string; region?: string; folder?: string };
  /** The workspaces here and below. */
  count: number;
  children: Place[];
}

/** Nests locations by account, region and folder. A folder that holds only one other is merged with it. */
export function placesOf(locations: Schema<"LocationFacet">[]): Place[] {
  const top: Place[] = [];
  for (const { aws_account_id: account, region, folder, count } of locations) {
    const parts = folder === "." ? [] : folder.split("/");
    const route: [string, Place["filter"]][] = [
      [account, { account }],
      [region, { account, region }],
      ...parts.map((part, at): [string, Place["filter"]] => [
        part,
        { account, region, folder: parts.slice(0, at + 1).join("/") },
      ]),
    ];
    let siblings = top;
    for (const [label, filter] of route) {
      let place = siblings.find((sibling) => sibling.label === label);
      if (!place) siblings.push((place = { label, filter, count: 0, children: [] }));
      place.count += count;
      siblings = place.children;
    }
  }
  return tidy(top);
}

function tidy(places: Place[]): Place[] {
  return places.map(merge).sort((a, b) => a.label.localeCompare(b.label, "en", { numeric: true }));
}

function merge(place: Place): Place {
  const [child] = place.children;
  return place.filter.folder && child?.count === place.count
    ? merge({ ...child, label: `${place.label}/${child.label}` })
    : { ...place, children: tidy(place.children) };
}
