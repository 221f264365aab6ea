# Nothing is destroyed, unless whoever triggered the run has said so.
package plumbline.destroy

import rego.v1

import data.plumbline.plans

deny contains finding if {
	not input.plumbline.allow_destroy
	some change in plans.destroyed
	finding := {
		"msg": sprintf("%s would be %s: trigger the run with allow_destroy if it shall", [
			change.address,
			fate(change),
		]),
		"resource": change.address,
	}
}

fate(change) := "destroyed and made anew" if "create" in change.change.actions

# What an interrupted replacement left over has the address of its successor.
else := "destroyed in its old copy" if change.deposed

else := "destroyed"
