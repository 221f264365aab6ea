# Resources must not be destroyed unless the run was started with allow_destroy.
package plumbline.destroy

import rego.v1

import data.plumbline.plans

deny contains finding if {
	not input.plumbline.allow_destroy
	some change in plans.destroyed
	finding := {
		"msg": sprintf("%s would be %s: start the run with allow_destroy to permit this", [
			change.address,
			fate(change),
		]),
		"resource": change.address,
	}
}

fate(change) := "destroyed and recreated" if "create" in change.change.actions

# What an interrupted replacement left over has the address of its successor.
else := "destroyed (deposed object)" if change.deposed

else := "destroyed"
