#!/usr/bin/env python3
"""A fake of GitHub's release API for the real `gh`: github.py PORT CERTIFICATE KEY DIRECTORY.

Assets are stored in DIRECTORY/RELEASE_ID. A request fails with 403 if "METHOD PATH" contains a line of DIRECTORY/faults.
"""

import itertools
import json
import ssl
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, urlsplit

PORT, CERTIFICATE, KEY, DIRECTORY = sys.argv[1:]
RELEASES = "/api/v3/repos/acme/plumbline/releases"
releases: dict[str, dict[str, Any]] = {}
ids = itertools.count(1)


def published(tag: str) -> list[dict[str, Any]]:
    return [release for release in releases.values() if release["tag_name"] == tag and not release["draft"]]


def save(release: dict[str, Any], status: int) -> tuple[int, object]:
    # A tag can have many drafts, but only one published release.
    if not release["draft"] and any(other["id"] != release["id"] for other in published(release["tag_name"])):
        return 422, {"message": "Validation Failed"}
    releases[str(release["id"])] = release
    return status, release


def route(method: str, target: str, body: bytes) -> tuple[int, object]:
    if any(fault in f"{method} {target}" for fault in Path(DIRECTORY, "faults").read_text().splitlines()):
        return 403, {"message": "injected fault"}
    url = urlsplit(target)
    match [method, *url.path.removeprefix(RELEASES).split("/")[1:]]:
        case ["POST", "api", "graphql"] if b"RepositoryFindRef" in body:
            return 200, {"data": {"repository": {"ref": {"id": "tag"}}}}
        case ["GET"]:
            return 200, list(releases.values())
        case ["GET" | "HEAD", "tags", tag] if published(tag):
            return 200, published(tag)[0]
        case ["POST"]:
            number = next(ids)
            Path(DIRECTORY, str(number)).mkdir()
            own = f"https://127.0.0.1:{PORT}{RELEASES}/{number}"
            return save({**json.loads(body), "id": number, "url": own, "upload_url": own + "/assets{?name,label}"}, 201)
        case ["PATCH", key] if key in releases:
            return save(releases[key] | json.loads(body), 200)
        case ["DELETE", key] if key in releases:
            del releases[key]
            return 204, None
        case ["POST", key, "assets"] if key in releases:
            asset = Path(DIRECTORY, key, parse_qs(url.query)["name"][0])
            if asset.exists() or not body:
                return 422, {"message": "Validation Failed"}
            asset.write_bytes(body)
            return 201, {"name": asset.name}
    return 404, {"message": "Not Found"}


class Handler(BaseHTTPRequestHandler):
    def respond(self) -> None:
        status, document = route(self.command, self.path, self.rfile.read(int(self.headers.get("Content-Length", 0))))
        body = b"" if document is None or self.command == "HEAD" else json.dumps(document).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_HEAD = do_POST = do_PATCH = do_DELETE = respond


if __name__ == "__main__":
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(CERTIFICATE, KEY)
    server = HTTPServer(("127.0.0.1", int(PORT)), Handler)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    server.serve_forever()
