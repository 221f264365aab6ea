import type { ReactNode } from "react";
import { Redirect } from "@/app/Redirect";
import { usePreferredUnit } from "@/app/UnitGate";
import { unitPath, useUser } from "@/app/user";
import { Empty } from "@/components/Await";
import { Page } from "@/components/Page";

export default function StartPage(): ReactNode {
  const { me } = useUser();
  const slug = usePreferredUnit();
  if (slug) return <Redirect to={unitPath(slug)} />;
  if (me.is_superadmin) return <Redirect to="/admin" />;
  return (
    <Page title="Welcome">
      <Empty title="You are not a member of a business unit">
        Ask an administrator to add {me.email} to one.
      </Empty>
    </Page>
  );
}
