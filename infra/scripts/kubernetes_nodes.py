"""Reports the status of pods and PersistentVolumeClaims in a cluster without nodes.

Usage: kubernetes_nodes.py SERVER, with a token in KUBERNETES_TOKEN and the server's certificate in SSL_CERT_FILE.
Pods run, end or stay pending by the rules of local-emulator/kubernetes/src/readiness.rs.
Claims are bound and expanded at once, unless they have the annotation plumbline.test/never-ready.
"""

import http.client
import json
import os
import ssl
import sys
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from typing import Any

Json = dict[str, Any]

SERVER, TOKEN = sys.argv[1], os.environ["KUBERNETES_TOKEN"]
RETRY_SECONDS = 0.3
OPENER = urllib.request.build_opener(
    urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=ssl.create_default_context())
)


def request(method: str, path: str, body: Json | None = None) -> urllib.request.Request:
    headers = {"Authorization": f"Bearer {TOKEN}", "Content-Type": "application/merge-patch+json"}
    data = None if body is None else json.dumps(body).encode()
    return urllib.request.Request(SERVER + path, data=data, headers=headers, method=method)


def pod_status(pod: Json) -> Json | None:
    """The pod's next status; None while it stays as it is."""
    if pod["status"].get("phase") != "Pending":
        return None
    images = [container["image"] for container in pod["spec"]["containers"]]
    annotations = pod["metadata"].get("annotations", {})

    def is_marked(mark: str) -> bool:
        return annotations.get(f"plumbline.test/{mark}") == "true" or any(i.endswith(f":{mark}") for i in images)

    ready_images = annotations.get("plumbline.test/ready-images")
    if is_marked("fails"):
        phase = "Failed"
    elif is_marked("never-ready") or (ready_images and not set(images) <= set(ready_images.split(","))):
        return None
    else:
        phase = "Running" if pod["spec"]["restartPolicy"] == "Always" else "Succeeded"
    # Without the time, a pod never counts as available under minReadySeconds.
    condition = {"status": str(phase == "Running"), "lastTransitionTime": time.strftime("%FT%TZ", time.gmtime())}
    return {"phase": phase, "conditions": [{"type": kind, **condition} for kind in ("Ready", "ContainersReady")]}


def claim_status(claim: Json) -> Json | None:
    if claim["metadata"].get("annotations", {}).get("plumbline.test/never-ready") == "true":
        return None
    bound = {"phase": "Bound", "capacity": claim["spec"]["resources"]["requests"]}
    return None if bound.items() <= claim["status"].items() else bound


def set_status(plural: str, metadata: Json, status: Json) -> None:
    path = f"/api/v1/namespaces/{metadata['namespace']}/{plural}/{metadata['name']}/status"
    # With the UID, the server rejects the patch if another object has taken the name.
    patch = {"metadata": {"uid": metadata["uid"]}, "status": status}
    try:
        OPENER.open(request("PATCH", path, patch), timeout=30).close()
    except urllib.error.HTTPError as error:
        if error.code != http.HTTPStatus.NOT_FOUND:
            raise


def watch(plural: str, next_status: Callable[[Json], Json | None]) -> None:
    """Each watch starts with an event for every existing object, so reconnecting also retries failed patches."""
    while True:
        try:
            with OPENER.open(request("GET", f"/api/v1/{plural}?watch=true&resourceVersion=0")) as events:
                for event in map(json.loads, events):
                    if event["type"] in ("ADDED", "MODIFIED") and (status := next_status(event["object"])):
                        set_status(plural, event["object"]["metadata"], status)
        except (OSError, ValueError, http.client.HTTPException) as error:
            print(error, flush=True)
        time.sleep(RETRY_SECONDS)


threading.Thread(target=watch, args=("persistentvolumeclaims", claim_status), daemon=True).start()
watch("pods", pod_status)
