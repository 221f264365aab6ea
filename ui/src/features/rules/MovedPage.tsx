import type { ReactNode } from "react";
import { useSearch } from "@/app/location";
import { sectionOf } from "@/app/navigation";
import { Redirect } from "@/app/Redirect";
import { useUnit } from "@/app/user";

/** The pages that became tabs of Rules. Each tab's ID is that of its page, or of its earlier tab. */
export default function MovedPage(): ReactNode {
  const [{ tab = sectionOf(location.pathname) }] = useSearch();
  return <Redirect to={useUnit().path("rules", { tab })} />;
}
