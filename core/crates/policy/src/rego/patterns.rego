# Replacements for the regex functions: an invalid pattern is an error instead of undefined.
package OWN.patterns

import future.keywords

match(pattern, text) := result if {
	result := regex.match(pattern, text)
} else := refuse(pattern)

split(pattern, text) := result if {
	result := regex.split(pattern, text)
} else := refuse(pattern)

find_n(pattern, text, n) := result if {
	result := regex.find_n(pattern, text, n)
} else := refuse(pattern)

find_all_string_submatch_n(pattern, text, n) := result if {
	result := regex.find_all_string_submatch_n(pattern, text, n)
} else := refuse(pattern)

replace(text, pattern, value) := result if {
	result := regex.replace(text, pattern, value)
} else := refuse(pattern)

template_match(pattern, text, start, end) := result if {
	result := regex.template_match(pattern, text, start, end)
} else := conflict(pattern) if {
	every argument in [pattern, text, start, end] { is_string(argument) }
}

refuse(pattern) := conflict(pattern) if {
	is_string(pattern)
	not regex.is_valid(pattern)
}

# Rego has no other way to raise an error.
conflict(_) := result if some result in json.unmarshal("[1, 2]")
