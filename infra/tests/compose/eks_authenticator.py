"""A token webhook for kube-apiserver that accepts the tokens of `aws eks get-token`, as EKS does.

Usage: eks_authenticator.py PORT CLUSTER, with the only valid key in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
A token is a presigned request to STS. EKS sends that request; this checks its Signature Version 4 itself.
"""

import base64
import hashlib
import hmac
import json
import os
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.parse import parse_qsl, quote, urlencode, urlsplit

PREFIX = "k8s-aws-v1."


def is_valid(token: str) -> bool:
    if not token.startswith(PREFIX):
        return False
    url = urlsplit(base64.urlsafe_b64decode(token.removeprefix(PREFIX) + "==").decode())
    query = dict(parse_qsl(url.query))
    signature = query.pop("X-Amz-Signature")
    key_id, scope = query["X-Amz-Credential"].split("/", 1)
    headers = f"host:{url.netloc}\nx-k8s-aws-id:{sys.argv[2]}\n"
    request = ["GET", "/", urlencode(sorted(query.items()), quote_via=quote), headers, "host;x-k8s-aws-id", digest("")]
    signed = "\n".join(["AWS4-HMAC-SHA256", query["X-Amz-Date"], scope, digest("\n".join(request))])
    key = f"AWS4{os.environ['AWS_SECRET_ACCESS_KEY']}".encode()
    for part in [*scope.split("/"), signed]:
        key = hmac.digest(key, part.encode(), "sha256")
    return key_id == os.environ["AWS_ACCESS_KEY_ID"] and key.hex() == signature


def digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        review["status"] = {
            "authenticated": is_valid(review["spec"]["token"]),
            "user": {"username": "deployer", "groups": ["system:masters"]},
        }
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(review).encode())


HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
