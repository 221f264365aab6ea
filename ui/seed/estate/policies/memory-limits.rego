package memory_limits

import rego.v1

warn contains message if {
	input.kind == "Deployment"
	some container in input.spec.template.spec.containers
	not container.resources.limits.memory
	message := sprintf("Container %s has no memory limit", [container.name])
}
