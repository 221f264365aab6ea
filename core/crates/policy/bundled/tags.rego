# Taggable resources must have the business unit's required tags.
package plumbline.tags

import rego.v1

import data.plumbline.plans

# Providers name them differently. The second of each pair has the provider's default tags, too.
attributes := {"tags", "tags_all", "labels", "effective_labels"}

deny contains finding if {
	some change in plans.written
	is_taggable(change)
	not is_undecided(change)
	missing := [tag | some tag in input.plumbline.required_tags; not has_tag(change, tag)]
	count(missing) > 0
	count(masked(change)) == 0
	finding := {
		"msg": sprintf("%s is missing required tags: %s", [change.address, concat(", ", missing)]),
		"resource": change.address,
	}
}

warn contains finding if {
	count(input.plumbline.required_tags) > 0
	some change in plans.written
	is_undecided(change)
	finding := {
		"msg": sprintf("%s cannot be checked: its tags are unknown until apply", [change.address]),
		"resource": change.address,
	}
}

warn contains plans.masked(change, attribute) if {
	count(input.plumbline.required_tags) > 0
	some change in plans.written
	some attribute in masked(change)
}

# A masked value may be empty, which does not count as a tag.
warn contains plans.masked(change, sprintf("the tag %s", [tag])) if {
	some tag in input.plumbline.required_tags
	some change in plans.written
	some attribute in attributes
	some name, value in change.change.after[attribute]
	lower(name) == lower(tag)
	plans.is_mask(value)
}

masked(change) := {attribute | some attribute in attributes; plans.is_mask(change.change.after[attribute])}

is_taggable(change) if {
	some attribute, _ in change.change.after
	attribute in attributes
}

has_tag(change, tag) if {
	some attribute in attributes
	some name, value in change.change.after[attribute]
	lower(name) == lower(tag)
	value != ""
}

# The name is known, and only the value is not.
has_tag(change, tag) if {
	some attribute in attributes
	change.change.after_unknown[attribute][tag] == true
}

is_undecided(change) if plans.is_unknown(change, "tags")

is_undecided(change) if plans.is_unknown(change, "labels")

# One unknown value hides the provider's default tags. `tags_all` alone says nothing: it is also unknown where there are no
# tags at all.
is_undecided(change) if {
	plans.is_unknown(change, "tags_all")
	some value in change.change.after_unknown.tags
	value == true
}
