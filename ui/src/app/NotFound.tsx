import type { ReactNode } from "react";
import { Link } from "@/components/Link";
import { Page } from "@/components/Page";

export function NotFound({
  children = "There is no page at this address.",
}: {
  children?: ReactNode;
}): ReactNode {
  return (
    <Page title="Not found">
      <p>
        {children} <Link href="/">Go to the home page</Link>
      </p>
    </Page>
  );
}
