# Wrappers for the JSON Schema functions, which would load `$ref` targets from files and the network.
package OWN.schemas

import future.keywords

match_schema(document, schema) := json.match_schema(document, local(schema))

verify_schema(schema) := json.verify_schema(local(schema))

# An ID changes the address that references are relative to.
local(schema) := result if {
	is_object(parsed(schema))
	result := object.remove(parsed(schema), {"id", "$id"})
	references := values(result, {"$ref"})
	count([reference | some reference in references; not startswith(reference, "#")]) == 0
	count(references) * count(values(result, {"id", "$id"})) == 0
} else := conflict(schema) if {
	is_object(parsed(schema))
} else := parsed(schema) if {
	is_boolean(parsed(schema))
} else := "not a schema"

parsed(schema) := json.unmarshal(schema) if is_string(schema)

parsed(schema) := schema if not is_string(schema)

values(schema, keys) := [value |
	walk(schema, [path, value])
	is_string(value)
	path[count(path) - 1] in keys
]

# Rego has no other way to raise an error.
conflict(_) := result if some result in json.unmarshal("[1, 2]")
