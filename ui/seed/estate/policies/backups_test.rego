package backups

import rego.v1

plan(days) := {"resource_changes": [{"address": "database", "change": {"after": {"input": {"backup_days": days}}}}]}

test_short_retention_warns if count(warn) == 1 with input as plan(1)

test_long_retention_passes if count(warn) == 0 with input as plan(35)
