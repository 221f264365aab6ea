import { type Api, data, type Schemas } from "./api";

export type Workspace = Schemas["Workspace"];

export function createWorkspace(api: Api, body: Schemas["NewWorkspace"]): Promise<Workspace> {
  return data(api.POST("/api/v1/workspaces", { body }));
}

/** Terraform or OpenTofu, whichever the emulator found: it records that in its example workspace. */
export async function installedTool(defaultUnit: Api): Promise<Workspace["tool"]> {
  const { items } = await data(
    defaultUnit.GET("/api/v1/workspaces", { params: { query: { q: "example" } } }),
  );
  return items.find(({ name }) => name === "example")?.tool ?? "terraform";
}
