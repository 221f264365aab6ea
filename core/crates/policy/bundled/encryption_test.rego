package plumbline.encryption_test

import rego.v1

import data.plumbline.encryption

made(type, after, unknown) := {"resource_changes": [{
	"address": "x.this",
	"type": type,
	"change": {"actions": ["create"], "after": after, "after_unknown": unknown},
}]}

test_each_kind_of_storage_must_be_switched_on if {
	every type, switch in encryption.switches {
		count(encryption.deny) == 1 with input as made(type, {switch: false}, {})
		count(encryption.deny) == 1 with input as made(type, {switch: null}, {})
		count(encryption.deny) == 0 with input as made(type, {switch: true}, {})
	}
	count(encryption.switches) == 8
}

test_text_is_as_good if {
	count(encryption.deny) == 0 with input as made("aws_redshift_cluster", {"encrypted": "true"}, {})
	count(encryption.deny) == 1 with input as made("aws_redshift_cluster", {"encrypted": "false"}, {})
}

test_the_accounts_default_is_only_warned_of if {
	unknown := made("aws_ebs_volume", {}, {"encrypted": true})
	count(encryption.deny) == 0 with input as unknown
	count(encryption.warn) == 1 with input as unknown
}

test_disks_of_instances_are_looked_at if {
	plain := {"root_block_device": [{"encrypted": false}], "ebs_block_device": []}
	safe := {"root_block_device": [{"encrypted": true}], "ebs_block_device": []}
	count(encryption.deny) == 1 with input as made("aws_instance", plain, {})
	count(encryption.deny) == 0 with input as made("aws_instance", safe, {})
}

test_search_domains_have_a_block_for_it if {
	count(encryption.deny) == 1 with input as made("aws_opensearch_domain", {"encrypt_at_rest": []}, {})
	count(encryption.deny) == 0 with input as made("aws_opensearch_domain", {"encrypt_at_rest": [{"enabled": true}]}, {})
}

test_what_goes_away_stores_nothing if {
	gone := {"resource_changes": [{
		"address": "x.this",
		"type": "aws_ebs_volume",
		"change": {"actions": ["delete"], "before": {"encrypted": false}, "after": null},
	}]}
	count(encryption.deny) == 0 with input as gone
}
