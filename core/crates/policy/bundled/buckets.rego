# Buckets must not allow public read or write access.
package plumbline.buckets

import rego.v1

import data.plumbline.documents
import data.plumbline.plans

public_acls := {"public-read", "public-read-write", "authenticated-read", "publicRead", "publicReadWrite"}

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
	switches := ["block_public_acls", "block_public_policy", "ignore_public_acls", "restrict_public_buckets"]
	off := [switch |
		some switch in switches
		not change.change.after[switch] == true
		not plans.is_unknown(change, switch)
	]
	count(off) > 0
}

deny contains finding(change, "would be deleted while its bucket remains") if {
	some change in plans.destroyed
	change.type == "aws_s3_bucket_public_access_block"
	not "create" in change.change.actions
	not change.change.before.bucket in destroyed_buckets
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

destroyed_buckets contains change.change.before.bucket if {
	some change in plans.destroyed
	change.type == "aws_s3_bucket"
}

finding(change, what) := {"msg": sprintf("%s %s", [change.address, what]), "resource": change.address}
