# IAM policies and roles must not grant wildcard permissions.
package plumbline.wildcards

import rego.v1

import data.plumbline.documents
import data.plumbline.plans

policies := {"aws_iam_policy", "aws_iam_role_policy", "aws_iam_user_policy", "aws_iam_group_policy"}

attachments := {"aws_iam_role_policy_attachment", "aws_iam_user_policy_attachment", "aws_iam_group_policy_attachment"}

deny contains finding(change, reason) if {
	some change in plans.written
	some text in texts(change)
	some statement in documents.statements(text)
	statement.Effect == "Allow"
	reason := excess(statement)
}

deny contains finding(change, "allows any principal to assume the role") if {
	some change in plans.written
	change.type == "aws_iam_role"
	some statement in documents.statements(change.change.after.assume_role_policy)
	statement.Effect == "Allow"
	documents.is_for_everybody(statement)
	not statement.Condition
}

deny contains finding(change, "attaches AdministratorAccess") if {
	some change in plans.written
	change.type in attachments
	endswith(change.change.after.policy_arn, ":policy/AdministratorAccess")
}

deny contains finding(change, "allows every action") if {
	some change in plans.written
	change.type == "azurerm_role_definition"
	some permissions in change.change.after.permissions
	"*" in permissions.actions
}

warn contains finding(change, "cannot be checked: its policy is unknown until apply") if {
	some change in plans.written
	change.type in policies
	plans.is_unknown(change, "policy")
}

warn contains plans.masked(change, attribute) if {
	some change in plans.written
	some attribute in attributes(change.type)
	plans.has_mask(change.change.after[attribute])
}

# The attributes that the rules read.
attributes(type) := ["policy"] if type in policies

attributes(type) := ["policy_arn"] if type in attachments

attributes("aws_iam_role") := ["assume_role_policy", "inline_policy"]

attributes("azurerm_role_definition") := ["permissions"]

texts(change) := [change.change.after.policy] if change.type in policies

texts(change) := [inline.policy | some inline in change.change.after.inline_policy] if change.type == "aws_iam_role"

excess(statement) := "allows every action" if {
	some action in plans.listed(statement.Action)
	action in {"*", "*:*"}
} else := "allows every action not listed in NotAction" if {
	statement.NotAction
} else := "allows every action of a service on every resource" if {
	"*" in plans.listed(statement.Resource)
	some action in plans.listed(statement.Action)
	endswith(action, ":*")
}

finding(change, what) := {"msg": sprintf("%s %s", [change.address, what]), "resource": change.address}
