package public_access

import rego.v1

deny contains finding if {
	some change in input.resource_changes
	change.change.after.input.public
	finding := {
		"msg": sprintf("%s is reachable from the internet", [change.address]),
		"resource": change.address,
		"guideline": "https://wiki.example.com/public-access",
	}
}
