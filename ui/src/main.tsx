import "./styles/base.css";
import { QueryClientProvider } from "@tanstack/react-query";
import { RouterProvider } from "@tanstack/react-router";
import { StrictMode } from "react";
import { createRoot } from "react-dom/client";
import { queryClient } from "./api/queries";
import { accessToken } from "./api/session";
import { router } from "./app/router";

// Starts the first requests before React renders. A page that needs a session reports the failure.
accessToken().catch(() => undefined);
void router.load();
// A font that arrives after the page makes the browser lay it out again.
document.fonts.forEach((font) => void font.load().catch(() => undefined));

createRoot(document.getElementById("root") as HTMLElement).render(
  <StrictMode>
    <QueryClientProvider client={queryClient}>
      <RouterProvider router={router} />
    </QueryClientProvider>
  </StrictMode>,
);
