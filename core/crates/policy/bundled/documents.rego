# Parses IAM policy documents, which are JSON strings in resource attributes.
package plumbline.documents

import rego.v1

import data.plumbline.plans

statements(text) := plans.listed(json.unmarshal(text).Statement)

# Everybody is `"*"` or `{"AWS": "*"}`, alone or in a list.
is_for_everybody(statement) if statement.Principal == "*"

is_for_everybody(statement) if "*" in plans.listed(statement.Principal.AWS)
