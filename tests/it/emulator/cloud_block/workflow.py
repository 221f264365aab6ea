"""The API-driven workflow with terrasnek: create a workspace, set variables, upload, run, apply and read outputs."""

import os
import time

from terrasnek.api import TFC

TIMEOUT_SECONDS = 120
POLL_SECONDS = 0.2
CODE = """
variable "size" {}
variable "note" {}
variable "TFC_RUN_ID" {}
variable "TFC_WORKSPACE_SLUG" {}
output "inputs" { value = [var.size, var.note, var.TFC_RUN_ID, var.TFC_WORKSPACE_SLUG] }
"""

# The version check would call the package index.
api = TFC(os.environ["TFE_TOKEN"], url=os.environ["TFE_ADDRESS"], skip_version_check=True)
api.set_org("default")


def document(attributes, **related):
    relationships = {name: {"data": {"id": target}} for name, target in related.items()}
    return {"data": {"attributes": attributes, "relationships": relationships}}


def each(listed, name):
    return [one["attributes"][name] for one in listed["data"]]


def upload(attributes):
    version = api.config_versions.create(workspace, document(attributes))["data"]
    api.config_versions.upload_from_string(CODE, version["attributes"]["upload-url"])
    return version["id"]


def wait_for(run, wanted):
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while (status := api.runs.show(run)["data"]["attributes"]["status"]) != wanted:
        assert status != "errored" and time.monotonic() < deadline, f"the run is {status}, not {wanted}"
        time.sleep(POLL_SECONDS)


created = api.workspaces.create(document({"name": "web", "description": "The shop"}))["data"]
assert created["attributes"]["description"] == "The shop", created
workspace = created["id"]

size = api.workspace_vars.create(workspace, document({"key": "size", "value": "small", "category": "terraform"}))
api.workspace_vars.update(workspace, size["data"]["id"], document({"value": "large"}))
api.workspace_vars.create(workspace, document({"key": "note", "value": "<<EOT\nhello\nEOT", "hcl": True}))
secret = {"key": "PHRASE", "value": "open-sesame", "category": "env", "sensitive": True}
api.vars.create(document(secret, workspace=workspace))
assert set(each(api.workspace_vars.list(workspace), "value")) == {"large", "<<EOT\nhello\nEOT\n", None}

upload({})
[run] = [one["id"] for one in api.runs.list(workspace)["data"]]
wait_for(run, "planned")
api.runs.apply(run, {"comment": "Reviewed"})
wait_for(run, "applied")
outputs = api.state_version_outputs.show_current_for_workspace(workspace)
assert each(outputs, "value") == [["large", "hello\n", run, "default/web"]], outputs

filters = [{"keys": ["workspace", "name"], "value": "web"}, {"keys": ["organization", "name"], "value": "default"}]
assert api.state_versions.list(filters=filters)["data"][0] == api.state_versions.get_current(workspace)["data"]
assert each(api.var_sets.list_for_org(), "name") == ["shared"]
assert api.registry_modules.list()["data"] == []
assert api.workspaces.get_remote_state_consumers(workspace)["data"] == []

version = upload({"auto-queue-runs": False})
second = api.runs.create(document({"plan-only": True}, workspace=workspace))["data"]
assert second["relationships"]["configuration-version"]["data"]["id"] == version, second
wait_for(second["id"], "planned_and_finished")
