# Storage must be encrypted at rest. S3, DynamoDB, Azure and Google Cloud always encrypt, so they are not checked.
package plumbline.encryption

import rego.v1

import data.plumbline.plans

# The attribute that must be true. Those that are unknown until the apply follow a default of the account.
switches := {
	"aws_db_instance": "storage_encrypted",
	"aws_docdb_cluster": "storage_encrypted",
	"aws_ebs_volume": "encrypted",
	"aws_efs_file_system": "encrypted",
	"aws_elasticache_replication_group": "at_rest_encryption_enabled",
	"aws_neptune_cluster": "storage_encrypted",
	"aws_rds_cluster": "storage_encrypted",
	"aws_redshift_cluster": "encrypted",
}

disks := {"root_block_device", "ebs_block_device"}

deny contains finding(change, "is not encrypted at rest") if {
	some change in plans.written
	switch := switches[change.type]
	not is_on(change.change.after[switch])
	not plans.is_unknown(change, switch)
	not switch in masked(change)
}

deny contains finding(change, "has an unencrypted block device") if {
	some change in plans.written
	change.type == "aws_instance"
	some kind in disks
	some disk in change.change.after[kind]
	disk.encrypted == false
}

deny contains finding(change, "is not encrypted at rest") if {
	some change in plans.written
	change.type in {"aws_opensearch_domain", "aws_elasticsearch_domain"}
	not plans.is_unknown(change, "encrypt_at_rest")
	not "encrypt_at_rest" in masked(change)
	on := [setting | some setting in change.change.after.encrypt_at_rest; setting.enabled]
	count(on) == 0
}

warn contains finding(change, "may not be encrypted at rest: the setting is unknown until apply") if {
	some change in plans.written
	plans.is_unknown(change, switches[change.type])
}

warn contains plans.masked(change, attribute) if {
	some change in plans.written
	some attribute in masked(change)
}

masked(change) := {attribute |
	some attribute, setting in settings(change.type)
	hides(change.change.after[attribute], setting)
}

# The attributes that the rules read, each with the setting that counts if it is a list of blocks.
settings(type) := {switches[type]: null}

settings("aws_instance") := {kind: "encrypted" | some kind in disks}

settings(type) := {"encrypt_at_rest": "enabled"} if type in {"aws_opensearch_domain", "aws_elasticsearch_domain"}

hides(value, _) if plans.is_mask(value)

hides(blocks, _) if plans.is_mask(blocks[_])

hides(blocks, setting) if plans.is_mask(blocks[_][setting])

# Some versions of the provider write it as text.
is_on(value) if value in {true, "true"}

finding(change, what) := {"msg": sprintf("%s %s", [change.address, what]), "resource": change.address}
