# Buckets must not allow public read or write access.
package plumbline.buckets

import rego.v1

import data.plumbline.documents
import data.plumbline.plans

public_acls := {"public-read", "public-read-write", "authenticated-read", "publicRead", "publicReadWrite"}

switches := ["block_public_acls", "block_public_policy", "ignore_public_acls", "restrict_public_buckets"]

# The attributes that the rules read.
attributes := {
	"aws_s3_bucket": ["acl", "policy"],
	"aws_s3_bucket_acl": ["acl", "access_control_policy"],
	"aws_s3_bucket_policy": ["policy"],
	"aws_s3_bucket_public_access_block": switches,
	"azurerm_storage_container": ["container_access_type"],
	"google_storage_bucket_acl": ["predefined_acl", "role_entity"],
	"google_storage_bucket_iam_binding": ["members"],
	"google_storage_bucket_iam_member": ["member"],
	"google_storage_default_object_acl": ["predefined_acl", "role_entity"],
}

everybody := {
	"http://acs.amazonaws.com/groups/global/AllUsers",
	"http://acs.amazonaws.com/groups/global/AuthenticatedUsers",
	"allUsers",
	"allAuthenticatedUsers",
}

deny contains finding(change, "has a public ACL") if {
	some change in plans.written
	change.type in {"aws_s3_bucket", "aws_s3_bucket_acl"}
	change.change.after.acl in public_acls
}

deny contains finding(change, "has an ACL grant that allows public access") if {
	some change in plans.written
	change.type == "aws_s3_bucket_acl"
	some policy in change.change.after.access_control_policy
	some grant in policy.grant
	some grantee in grant.grantee
	grantee.uri in everybody
}

deny contains finding(change, sprintf("does not enable %s", [concat(", ", off)])) if {
	some change in plans.written
	change.type == "aws_s3_bucket_public_access_block"
	off := [switch |
		some switch in switches
		not change.change.after[switch] == true
		not plans.is_unknown(change, switch)
		not plans.is_mask(object.get(change.change.after, switch, null))
	]
	count(off) > 0
}

deny contains finding(change, "would be deleted while its bucket remains") if {
	some change in plans.destroyed
	change.type == "aws_s3_bucket_public_access_block"
	not "create" in change.change.actions
	not change.change.before.bucket in destroyed_buckets
	not plans.is_mask(object.get(change.change, ["before", "bucket"], null))
}

# A condition may say who is meant: only a person can judge that.
deny contains finding(change, "has a bucket policy that allows public access") if {
	some change in plans.written
	change.type in {"aws_s3_bucket", "aws_s3_bucket_policy"}
	some statement in documents.statements(change.change.after.policy)
	statement.Effect == "Allow"
	documents.is_for_everybody(statement)
	not statement.Condition
}

deny contains finding(change, "grants public access") if {
	some change in plans.written
	change.type in {"google_storage_bucket_iam_member", "google_storage_bucket_iam_binding"}
	some member in array.concat(
		plans.listed(object.get(change.change.after, "member", [])),
		object.get(change.change.after, "members", []),
	)
	member in everybody
}

deny contains finding(change, "has a public ACL") if {
	some change in plans.written
	change.type in {"google_storage_bucket_acl", "google_storage_default_object_acl"}
	change.change.after.predefined_acl in public_acls
}

deny contains finding(change, "has an ACL grant that allows public access") if {
	some change in plans.written
	change.type in {"google_storage_bucket_acl", "google_storage_default_object_acl"}
	some entry in change.change.after.role_entity
	split(entry, ":")[1] in everybody
}

deny contains finding(change, "allows anonymous read access") if {
	some change in plans.written
	change.type == "azurerm_storage_container"
	change.change.after.container_access_type in {"blob", "container"}
}

warn contains finding(change, "cannot be checked: its policy is unknown until apply") if {
	some change in plans.written
	change.type == "aws_s3_bucket_policy"
	plans.is_unknown(change, "policy")
}

warn contains plans.masked(change, attribute) if {
	some change in plans.written
	some attribute in attributes[change.type]
	plans.has_mask(change.change.after[attribute])
}

warn contains plans.masked(change, "bucket") if {
	some change in plans.destroyed
	change.type == "aws_s3_bucket_public_access_block"
	not "create" in change.change.actions
	plans.is_mask(change.change.before.bucket)
}

destroyed_buckets contains change.change.before.bucket if {
	some change in plans.destroyed
	change.type == "aws_s3_bucket"
}

finding(change, what) := {"msg": sprintf("%s %s", [change.address, what]), "resource": change.address}
