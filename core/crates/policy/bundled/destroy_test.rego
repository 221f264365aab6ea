package plumbline.destroy_test

import rego.v1

import data.plumbline.destroy

plan(actions, facts) := {
	"resource_changes": [{"address": "aws_db_instance.main", "change": {"actions": actions}}],
	"plumbline": facts,
}

test_a_delete_is_denied if {
	found := destroy.deny with input as plan(["delete"], {"allow_destroy": false})
	{finding.resource | some finding in found} == {"aws_db_instance.main"}
}

test_a_replacement_is_denied_in_either_order if {
	count(destroy.deny) == 1 with input as plan(["delete", "create"], {"allow_destroy": false})
	count(destroy.deny) == 1 with input as plan(["create", "delete"], {"allow_destroy": false})
}

test_the_flag_of_the_run_allows_it if {
	count(destroy.deny) == 0 with input as plan(["delete"], {"allow_destroy": true})
}

test_nobody_said_anything_is_a_no if {
	count(destroy.deny) == 1 with input as plan(["delete"], {})
}

test_to_forget_is_not_to_destroy if {
	count(destroy.deny) == 0 with input as plan(["forget"], {})
	count(destroy.deny) == 0 with input as plan(["update"], {})
}
