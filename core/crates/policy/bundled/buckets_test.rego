package plumbline.buckets_test

import rego.v1

import data.plumbline.buckets

made(type, after) := {"resource_changes": [{
	"address": "x.this",
	"type": type,
	"change": {"actions": ["create"], "after": after, "after_unknown": {}},
}]}

removed(type, before) := {
	"address": sprintf("%s.this", [type]),
	"type": type,
	"change": {"actions": ["delete"], "before": before, "after": null},
}

open := "{\"Statement\": {\"Effect\": \"Allow\", \"Principal\": {\"AWS\": [\"*\"]}, \"Action\": \"s3:GetObject\"}}"

tls_only := "{\"Statement\": [{\"Effect\": \"Deny\", \"Principal\": \"*\", \"Action\": \"s3:*\"}]}"

one_network := "{\"Statement\": [{\"Effect\": \"Allow\", \"Principal\": \"*\", \"Condition\": {\"IpAddress\": {}}}]}"

whole_block := {
	"bucket": "logs",
	"block_public_acls": true,
	"block_public_policy": true,
	"ignore_public_acls": true,
	"restrict_public_buckets": true,
}

test_public_acls_are_denied if {
	count(buckets.deny) == 1 with input as made("aws_s3_bucket_acl", {"acl": "public-read"})
	count(buckets.deny) == 1 with input as made("aws_s3_bucket", {"acl": "public-read-write"})
	count(buckets.deny) == 1 with input as made("google_storage_bucket_acl", {"predefined_acl": "publicRead"})
}

test_private_ones_pass if {
	count(buckets.deny) == 0 with input as made("aws_s3_bucket_acl", {"acl": "private"})
	count(buckets.deny) == 0 with input as made("aws_s3_bucket", {"acl": null, "policy": null})
	count(buckets.deny) == 0 with input as made("google_storage_bucket_acl", {"predefined_acl": "private"})
}

test_grants_to_everybody_are_denied if {
	grantee := {"type": "Group", "uri": "http://acs.amazonaws.com/groups/global/AllUsers"}
	after := {"access_control_policy": [{"grant": [{"grantee": [grantee], "permission": "READ"}]}]}
	count(buckets.deny) == 1 with input as made("aws_s3_bucket_acl", after)
	count(buckets.deny) == 1 with input as made("google_storage_bucket_acl", {"role_entity": ["READER:allUsers"]})
	count(buckets.deny) == 0 with input as made("google_storage_bucket_acl", {"role_entity": ["READER:user-a@b.example"]})
}

test_a_block_must_be_whole if {
	count(buckets.deny) == 0 with input as made("aws_s3_bucket_public_access_block", whole_block)
	part := object.union(whole_block, {"block_public_policy": false})
	found := buckets.deny with input as made("aws_s3_bucket_public_access_block", part)
	{finding.msg | some finding in found} == {"x.this does not enable block_public_policy"}
}

test_a_block_goes_only_with_its_bucket if {
	block := removed("aws_s3_bucket_public_access_block", whole_block)
	bucket := removed("aws_s3_bucket", {"bucket": "logs"})
	other := removed("aws_s3_bucket", {"bucket": "other"})
	count(buckets.deny) == 1 with input as {"resource_changes": [block]}
	count(buckets.deny) == 1 with input as {"resource_changes": [block, other]}
	count(buckets.deny) == 0 with input as {"resource_changes": [block, bucket]}
}

test_a_policy_for_everybody_is_denied if {
	count(buckets.deny) == 1 with input as made("aws_s3_bucket_policy", {"policy": open})
	count(buckets.deny) == 0 with input as made("aws_s3_bucket_policy", {"policy": tls_only})
	count(buckets.deny) == 0 with input as made("aws_s3_bucket_policy", {"policy": one_network})
}

test_a_policy_that_is_not_known_yet_is_only_warned_of if {
	unknown := {"resource_changes": [{
		"address": "x.this",
		"type": "aws_s3_bucket_policy",
		"change": {"actions": ["create"], "after": {}, "after_unknown": {"policy": true}},
	}]}
	count(buckets.deny) == 0 with input as unknown
	count(buckets.warn) == 1 with input as unknown
}

test_members_of_google_are_looked_at if {
	count(buckets.deny) == 1 with input as made("google_storage_bucket_iam_member", {"member": "allUsers"})
	count(buckets.deny) == 1 with input as made("google_storage_bucket_iam_binding", {"members": ["user:a@b.example", "allAuthenticatedUsers"]})
	count(buckets.deny) == 0 with input as made("google_storage_bucket_iam_member", {"member": "user:a@b.example"})
}

test_containers_of_azure_are_looked_at if {
	count(buckets.deny) == 1 with input as made("azurerm_storage_container", {"container_access_type": "blob"})
	count(buckets.deny) == 0 with input as made("azurerm_storage_container", {"container_access_type": "private"})
}
