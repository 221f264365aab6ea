package plumbline.tags_test

import rego.v1

import data.plumbline.tags

plan(after, unknown) := {
	"resource_changes": [{
		"address": "aws_instance.web",
		"change": {"actions": ["create"], "after": after, "after_unknown": unknown},
	}],
	"plumbline": {"required_tags": ["Owner", "Stage"]},
}

test_a_missing_tag_is_named if {
	found := tags.deny with input as plan({"tags": {"Owner": "web"}}, {})
	{finding.msg | some finding in found} == {"aws_instance.web is missing required tags: Stage"}
}

test_all_tags_pass if {
	count(tags.deny) == 0 with input as plan({"tags": {"Owner": "web", "Stage": "prod"}}, {})
}

test_default_tags_of_the_provider_count if {
	after := {"tags": {"Owner": "web"}, "tags_all": {"Owner": "web", "Stage": "prod"}}
	count(tags.deny) == 0 with input as plan(after, {})
}

test_labels_are_tags_in_lower_case if {
	count(tags.deny) == 0 with input as plan({"labels": {"owner": "web", "stage": "prod"}}, {})
}

test_an_empty_tag_is_none if {
	count(tags.deny) == 1 with input as plan({"tags": {"Owner": "", "Stage": "prod"}}, {})
}

# So the AWS provider plans a resource without any tags.
test_no_tags_at_all_is_denied if {
	count(tags.deny) == 1 with input as plan({"tags": null}, {"tags_all": true})
}

test_a_value_that_is_not_known_yet_is_a_value if {
	input_plan := plan({"tags": {"Stage": "prod"}}, {"tags": {"Owner": true}})
	count(tags.deny) == 0 with input as input_plan
}

test_tags_that_are_not_known_yet_are_only_warned_of if {
	count(tags.deny) == 0 with input as plan({"tags": null}, {"tags": true, "tags_all": true})
	count(tags.warn) == 1 with input as plan({"tags": null}, {"tags": true, "tags_all": true})
}

test_what_has_no_tags_needs_none if {
	count(tags.deny) == 0 with input as plan({"name": "x"}, {})
}

test_no_list_requires_nothing if {
	count(tags.deny) == 0 with input as object.union(plan({"tags": null}, {}), {"plumbline": {"required_tags": []}})
}
