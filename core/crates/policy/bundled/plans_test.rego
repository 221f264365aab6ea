package plumbline.plans_test

import rego.v1

import data.plumbline.plans

changes := {"resource_changes": [
	{"address": "a.created", "change": {"actions": ["create"]}},
	{"address": "a.updated", "change": {"actions": ["update"]}},
	{"address": "a.replaced", "change": {"actions": ["create", "delete"]}},
	{"address": "a.deleted", "change": {"actions": ["delete"]}},
	{"address": "a.same", "change": {"actions": ["no-op"]}},
	{"address": "a.forgotten", "change": {"actions": ["forget"]}},
	{"address": "data.a.read", "change": {"actions": ["read"]}},
]}

test_written_is_what_exists_afterwards_and_was_touched if {
	addresses := [change.address | some change in plans.written] with input as changes
	addresses == ["a.created", "a.updated", "a.replaced"]
}

test_destroyed_has_replacements_too if {
	addresses := [change.address | some change in plans.destroyed] with input as changes
	addresses == ["a.replaced", "a.deleted"]
}

test_a_plan_without_changes_has_neither if {
	plans.written == [] with input as {}
	plans.destroyed == [] with input as {}
}
