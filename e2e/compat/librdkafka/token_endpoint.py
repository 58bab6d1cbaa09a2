"""Runs a command while an OAuth token endpoint listens on 127.0.0.1:8080, for librdkafka's test 0126.

The tokens are unsigned. The stage `security` covers signed ones.
"""

import base64
import json
import subprocess
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, urlparse


def token(lifetime):
    now = int(time.time())
    claims = {"sub": "alice", "iat": min(now, now + lifetime - 1), "exp": now + lifetime}
    parts = [base64.urlsafe_b64encode(json.dumps(part).encode()).rstrip(b"=") for part in [{"alg": "none"}, claims]]
    return b".".join(parts + [b""]).decode()


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        """The grants `client_credentials` and `jwt-bearer`."""
        form = parse_qs(self.rfile.read(int(self.headers["Content-Length"])).decode())
        headers = [json.loads(base64.urlsafe_b64decode(jwt.split(".")[0] + "==")) for jwt in form.get("assertion", [])]
        # The client's key is an RSA key.
        self.respond(form.get("scope") != ["invalid_scope"] and all(header["alg"] == "RS256" for header in headers))

    def do_GET(self):
        """A request in the form that Azure's metadata service takes."""
        self.respond({"client_id", "resource", "api-version"} <= parse_qs(urlparse(self.path).query).keys())

    def respond(self, is_valid):
        issued = {"/valid": token(3600), "/expired": token(-3600), "/malformed": "malformed"}[urlparse(self.path).path]
        body = json.dumps({"access_token": issued} if is_valid else {"error": "invalid_request"}).encode()
        self.send_response(200 if is_valid else 400)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


threading.Thread(target=ThreadingHTTPServer(("127.0.0.1", 8080), Handler).serve_forever, daemon=True).start()
sys.exit(subprocess.call(sys.argv[1:]))
