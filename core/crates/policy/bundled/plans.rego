# The resources that a plan creates, updates and destroys. Shared by the other policies.
package plumbline.plans

import rego.v1

# Reads change nothing, and neither do no-ops, imports and moves by themselves.
written := [change |
	some change in input.resource_changes
	some action in change.change.actions
	action in {"create", "update"}
]

destroyed := [change |
	some change in input.resource_changes
	"delete" in change.change.actions
]

# Whether an attribute will be known only after the apply.
is_unknown(change, attribute) if change.change.after_unknown[attribute] == true

# A redacted plan has a mask in place of each sensitive value. Runs evaluate the real values.
is_mask(value) if {
	is_string(value)
	contains(value, "(sensitive value")
}

has_mask(value) if {
	walk(value, [_, part])
	is_mask(part)
}

masked(change, attribute) := {
	"msg": sprintf("%s could not be judged: the value of %s is hidden because it is sensitive", [change.address, attribute]),
	"resource": change.address,
}

# A list, also of what stands alone.
listed(value) := value if is_array(value)

listed(value) := [value] if not is_array(value)
