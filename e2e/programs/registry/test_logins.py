"""Passwords, tokens and client certificates side by side, and the registry's own rights."""

import base64
import json
import os
import subprocess
import threading
import time
from functools import partial
from http.server import HTTPServer, SimpleHTTPRequestHandler
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import padding, rsa

from conftest import Api, body, eventually, ottla

KEY = rsa.generate_private_key(65537, 2048)


def encoded(data):
    data = data if isinstance(data, bytes) else json.dumps(data).encode()
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def token(**changes):
    claims = {"iss": "https://issuer.example.com", "aud": "kafka", "sub": "bearer", "iat": int(time.time()) - 7200}
    claims = {**claims, "exp": int(time.time()) + 600, **changes}
    signed = encoded({"alg": "RS256", "kid": "1"}) + "." + encoded(claims)
    return signed + "." + encoded(KEY.sign(signed.encode(), padding.PKCS1v15(), hashes.SHA256()))


@pytest.fixture(scope="module")
def up(tmp_path_factory):
    """The cluster of logins.yaml, which needs the address of an identity provider."""
    directory = tmp_path_factory.mktemp("logins")
    modulus = encoded(KEY.public_key().public_numbers().n.to_bytes(256))
    (directory / "jwks").write_text(json.dumps({"keys": [{"kty": "RSA", "kid": "1", "n": modulus, "e": "AQAB"}]}))
    provider = HTTPServer(("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=directory))
    threading.Thread(target=provider.serve_forever, daemon=True).start()
    manifest = Path("logins.yaml").read_text().replace("JWKS_URL", f'"http://127.0.0.1:{provider.server_port}/jwks"')
    (directory / "logins.yaml").write_text(manifest)
    command = [os.environ["OTTLA"], "up", "-f", "logins.yaml", "--data-dir", "data", "--free-ports", "-o", "json"]
    with subprocess.Popen(command, cwd=directory, stdout=subprocess.PIPE) as process:
        try:
            yield json.loads(process.stdout.readline())
        finally:
            process.terminate()


def files(up, name):
    return Path(next(user["clientProperties"] for user in up["users"] if user["name"] == name)).parent


def caller(up, auth=None, certificate=None, bearer=None):
    api = Api(up["schemaRegistry"], auth)
    api.session.cert = certificate and (str(certificate / "user.crt"), str(certificate / "user.key"))
    api.session.headers["Authorization"] = bearer and f"Bearer {bearer}"
    return api


def test_each_login_has_the_rights_of_its_user(up, login):
    callers = {
        "inside": caller(up, login("inside"), certificate=files(up, "certified")),
        "outside": caller(up, login("outside")),
        "certified": caller(up, certificate=files(up, "certified")),
        "bearer": caller(up, bearer=token()),
    }
    for name, api in callers.items():
        api.register(f"{name}-value", '"int"')
        assert api.get("/subjects") == [f"{name}-value"]
        assert api.code("POST", "/subjects/other-value/versions", body('"int"')) == 40301


def test_the_command_line_logs_in_with_a_users_properties(up, tmp_path):
    (tmp_path / "client.properties").write_text(
        f"bearer.auth.token={token()}\nschema.registry.ssl.truststore.location={up['schemaRegistry']['caFile']}"
    )
    for name in ["outside", "certified", "bearer"]:
        properties = (tmp_path if name == "bearer" else files(up, name)) / "client.properties"
        assert "BACKWARD" in ottla(up, "schemas", "compatibility", f"{name}-value", "--command-config", properties)


def test_what_no_listener_accepts_is_refused(up, tmp_path):
    real = x509.load_pem_x509_certificate((files(up, "certified") / "user.crt").read_bytes())
    validity = real.not_valid_before_utc, real.not_valid_after_utc
    unsigned = x509.CertificateBuilder(real.issuer, real.subject, KEY.public_key(), real.serial_number, *validity)
    pem, plain = serialization.Encoding.PEM, serialization.NoEncryption()
    (tmp_path / "user.crt").write_bytes(unsigned.sign(KEY, hashes.SHA256()).public_bytes(pem))
    (tmp_path / "user.key").write_bytes(KEY.private_bytes(pem, serialization.PrivateFormat.PKCS8, plain))
    for api in [
        caller(up),
        caller(up, certificate=tmp_path),
        caller(up, ("inside", "wrong"), certificate=files(up, "certified")),
        caller(up, bearer=token(aud="other")),
        caller(up, bearer=token(exp=int(time.time()) - 3600)),
        caller(up, bearer="x" * 40_000),
    ]:
        assert api.code("GET", "/subjects") == 40101


def test_a_refused_certificate_stops_working_on_an_open_connection(up):
    api = caller(up, certificate=files(up, "refused"))
    assert api.get("/subjects") == []
    serial = x509.load_pem_x509_certificate((files(up, "refused") / "user.crt").read_bytes()).serial_number
    Path(up["schemaRegistry"]["config"]).with_name("refused-serials").write_text(f"{serial:x}\n")
    assert eventually(lambda: api.code("GET", "/subjects")) == 40101


def test_the_registry_has_rights_only_on_its_topic(up, login, tmp_path):
    caller(up, login("inside")).register("inside-value", '"int"')
    lines = Path(up["schemaRegistry"]["config"]).read_text().splitlines(keepends=True)
    own = tmp_path / "own.properties"
    own.write_text("".join(line.removeprefix("kafkastore.") for line in lines if line.startswith("kafkastore.")))

    def run(arguments):
        command = [os.environ["OTTLA"], *arguments.split(), "--command-config", own]
        return subprocess.run(command, capture_output=True, text=True, env={}, timeout=60, check=False)

    assert "inside-value" in run("consume _schemas --from-beginning --exit-at-end").stdout
    for arguments in ["topics create other", "topics delete _schemas --yes", "acls list"]:
        assert "not authorized" in run(arguments).stderr, arguments
