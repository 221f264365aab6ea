import type { Files } from "../../seed/lib/git";

const main = (text: string): Files => ({ "main.tf": text });

/** Repository contents for test workspaces. None needs a provider. */
export const stacks = {
  /** `count` resources, an output and a sensitive output. Push another `version` to plan updates. */
  basic: ({ version = "1", count = 1 } = {}) =>
    main(`
resource "terraform_data" "server" {
  count = ${count}
  input = { version = "${version}", size = "t3.medium" }
}
output "version" { value = "${version}" }
output "token" {
  value     = "token-${version}"
  sensitive = true
}
`),

  /** The plan fails with "Reference to undeclared input variable". */
  broken: () => main(`output "name" { value = var.missing }\n`),

  /** The apply logs "tick N" every second until it is cancelled, for at most ten minutes. */
  slowApply: () =>
    main(`
resource "terraform_data" "migration" {
  provisioner "local-exec" {
    command = "for n in $(seq 600); do echo tick $n; sleep 1; done"
  }
}
`),

  /** A Helm chart. Apply it with `crd: true` and push it without to plan a `stateful_destroy`. */
  chart: ({ version = "1", crd = false } = {}): Files => ({
    "plumbline.yaml": "helm: { release_name: app }\n",
    "Chart.yaml": "apiVersion: v2\nname: app\nversion: 1.0.0\n",
    "templates/settings.yaml": `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: app }\ndata: { version: "${version}" }\n`,
    "templates/crd.yaml": crd ? CRD : "",
  }),
};

// Definitions are cluster-wide, so the name includes the business unit's namespace.
const CRD = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: records.{{ .Release.Namespace }}.example.com
spec:
  group: {{ .Release.Namespace }}.example.com
  scope: Namespaced
  names: { kind: Record, plural: records }
  versions:
    - { name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }
`;
