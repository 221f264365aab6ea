package backups

import rego.v1

days_min := 14

warn contains finding if {
	some change in input.resource_changes
	days := change.change.after.input.backup_days
	days < days_min
	finding := {
		"msg": sprintf("Backup retention is %d of the required %d days", [days, days_min]),
		"resource": change.address,
		"guideline": "https://wiki.example.com/backups",
	}
}
