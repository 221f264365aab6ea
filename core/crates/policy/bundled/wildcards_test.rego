package plumbline.wildcards_test

import rego.v1

import data.plumbline.wildcards

made(type, after) := {"resource_changes": [{
	"address": "x.this",
	"type": type,
	"change": {"actions": ["update"], "after": after, "after_unknown": {}},
}]}

document(statement) := json.marshal({"Version": "2012-10-17", "Statement": [statement]})

allow(action, resource) := document({"Effect": "Allow", "Action": action, "Resource": resource})

messages(type, after) := said if {
	said := {finding.msg | some finding in wildcards.deny} with input as made(type, after)
}

test_every_action_is_denied if {
	messages("aws_iam_policy", {"policy": allow("*", "*")}) == {"x.this allows every action"}
	messages("aws_iam_role_policy", {"policy": allow(["s3:GetObject", "*"], "arn:aws:s3:::a/*")}) == {"x.this allows every action"}
}

test_a_whole_service_needs_a_resource if {
	messages("aws_iam_user_policy", {"policy": allow(["iam:*"], ["*"])}) == {"x.this allows every action of a service on every resource"}
	messages("aws_iam_user_policy", {"policy": allow("s3:*", "arn:aws:s3:::logs/*")}) == set()
}

test_named_actions_pass if {
	messages("aws_iam_policy", {"policy": allow(["s3:Get*", "s3:PutObject"], "*")}) == set()
}

test_a_denial_may_have_any_wildcard if {
	denial := document({"Effect": "Deny", "Action": "*", "Resource": "*"})
	messages("aws_iam_policy", {"policy": denial}) == set()
}

test_all_but_some_is_denied if {
	rest := document({"Effect": "Allow", "NotAction": "iam:*", "Resource": "*"})
	messages("aws_iam_group_policy", {"policy": rest}) == {"x.this allows every action not listed in NotAction"}
}

test_inline_policies_of_roles_are_read if {
	messages("aws_iam_role", {"inline_policy": [{"policy": allow("*", "*")}]}) == {"x.this allows every action"}
}

test_a_role_for_everybody_is_denied if {
	anybody := document({"Effect": "Allow", "Principal": {"AWS": "*"}, "Action": "sts:AssumeRole"})
	service := document({"Effect": "Allow", "Principal": {"Service": "ec2.amazonaws.com"}, "Action": "sts:AssumeRole"})
	messages("aws_iam_role", {"assume_role_policy": anybody}) == {"x.this allows any principal to assume the role"}
	messages("aws_iam_role", {"assume_role_policy": service}) == set()
}

test_the_ready_made_policy_for_everything_is_denied if {
	full := "arn:aws:iam::aws:policy/AdministratorAccess"
	messages("aws_iam_role_policy_attachment", {"policy_arn": full}) == {"x.this attaches AdministratorAccess"}
	messages("aws_iam_role_policy_attachment", {"policy_arn": "arn:aws:iam::aws:policy/ReadOnlyAccess"}) == set()
}

test_roles_of_azure_are_read if {
	messages("azurerm_role_definition", {"permissions": [{"actions": ["*"]}]}) == {"x.this allows every action"}
	messages("azurerm_role_definition", {"permissions": [{"actions": ["Microsoft.Compute/*/read"]}]}) == set()
}

test_what_is_not_known_yet_is_only_warned_of if {
	unknown := {"resource_changes": [{
		"address": "x.this",
		"type": "aws_iam_policy",
		"change": {"actions": ["create"], "after": {}, "after_unknown": {"policy": true}},
	}]}
	count(wildcards.deny) == 0 with input as unknown
	count(wildcards.warn) == 1 with input as unknown
}
