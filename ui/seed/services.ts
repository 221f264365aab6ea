import { type Api, byId, data, type Schemas } from "./lib/api";
import type { Installation } from "./lib/installation";
import { waitFor } from "./lib/wait";
import { sourceFile } from "./sources";

/** Orders an instance and waits until it is ready. */
export async function orderInstance(api: Api, body: Schemas["NewInstance"]): Promise<string> {
  const { id } = await data(api.POST("/api/v1/instances", { body }));
  return waitFor(`instance ${id}`, async () => {
    const { status, error } = await data(api.GET("/api/v1/instances/{id}", byId(id)));
    if (status === "failed") throw new Error(`the ${body.service_type} instance failed: ${error}`);
    return status === "ready" && id;
  });
}

/** Adds a Terraform service to the example catalog, orders each service and returns the instance IDs. */
export async function createInstances(installation: Installation, superadmin: Api, operator: Api) {
  const catalog = sourceFile(installation, "catalog.yaml");
  await superadmin.PUT("/api/v1/catalog", { body: { catalog, based_on: 1 } });
  const [web, bucket] = await Promise.all([
    orderInstance(operator, { service_type: "web", size: "small" }),
    orderInstance(operator, { service_type: "bucket", size: "large" }),
  ]);
  return { web, bucket };
}
