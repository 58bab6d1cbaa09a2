"""Stands in for Amazon MSK and STS on loopback, with AWS's own libraries as the oracle.

Usage: msk.py KEY_STORE KAFKA_PORT STS_PORT BROKER_PORT

A login is accepted only if those libraries give the same request for the same keys and
time. Other requests go to the broker. Each accepted login is printed as one line.
"""

import asyncio
import base64
import json
import ssl
import struct
import sys
import threading
import time
from datetime import datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from unittest import mock
from urllib.parse import parse_qsl, urlsplit

from aws_msk_iam_sasl_signer import MSKAuthTokenProvider
from botocore.auth import SigV4Auth, SigV4QueryAuth
from botocore.awsrequest import AWSRequest
from botocore.credentials import CredentialProvider, Credentials

HOST = "127.0.0.1"
REGION = "eu-west-1"
KEYS = {
    "USER": Credentials("USER", "user/secret+1"),
    "ROLE": Credentials("ROLE", "role/secret+2", "session/token+=="),
}
SESSION_SECONDS = 5
SASL_HANDSHAKE, API_VERSIONS, SASL_AUTHENTICATE = 17, 18, 36
SASL_AUTHENTICATION_FAILED = 58
CLOCK_LOCK = threading.Lock()


class Given(CredentialProvider):
    def __init__(self, keys):
        self.keys = keys

    def load(self):
        return self.keys


def signed_at(date, sign):
    """The result of `sign` while the libraries' clock shows the client's time."""
    now = datetime.fromisoformat(date).replace(tzinfo=None)
    with CLOCK_LOCK, mock.patch("botocore.auth.get_current_datetime", return_value=now):
        return sign()


def token_parts(token):
    url = urlsplit(base64.urlsafe_b64decode(token + "==").decode())
    query = dict(parse_qsl(url.query))
    del query["User-Agent"]
    return url.scheme, url.netloc, url.path, query


def verify_token(message):
    """The key that has signed a token of OAUTHBEARER, if the token is correct."""
    parts = token_parts(message.split("\x01")[1].removeprefix("auth=Bearer "))
    query = parts[-1]
    keys = KEYS[query["X-Amz-Credential"].split("/")[0]]

    generate = MSKAuthTokenProvider.generate_auth_token_from_credentials_provider
    token, _ = signed_at(query["X-Amz-Date"], lambda: generate(REGION, Given(keys)))
    return keys.access_key if token_parts(token) == parts else None


def verify_message(message):
    """The same for AWS_MSK_IAM, whose JSON is the query in lower case, and the host."""
    fields = json.loads(message)
    del fields["user-agent"]
    keys = KEYS[fields["x-amz-credential"].split("/")[0]]

    action = {"Action": "kafka-cluster:Connect"}
    request = AWSRequest("GET", f"https://{HOST}/", params=action)
    signer = SigV4QueryAuth(keys, "kafka-cluster", REGION, expires=900)
    signed_at(fields["x-amz-date"], lambda: signer.add_auth(request))

    query = parse_qsl(urlsplit(request.url).query)
    expected = {name.lower(): value for name, value in query}
    expected |= {"version": "2020_10_22", "host": HOST}
    return keys.access_key if fields == expected else None


def compact(data):
    """Kafka's compact string, for fewer than 127 bytes."""
    return bytes([len(data) + 1]) + data


def authenticate(mechanism, body):
    """The key of a SaslAuthenticate request of version 2, and the response."""
    # The message stands between the header's tags and its varint length, and the body's tags.
    start = next(index for index in range(1, 6) if body[index] < 0x80) + 1
    message = body[start:-1].decode()

    if mechanism == "OAUTHBEARER":
        key, result = verify_token(message), b""
    else:
        key = verify_message(message)
        result = b'{"version": "2020_10_22", "request-id": "1"}'

    code, error = (0, b"") if key else (SASL_AUTHENTICATION_FAILED, b"Access denied")
    lifetime = struct.pack(">q", SESSION_SECONDS * 1000)
    fields = struct.pack(">h", code) + compact(error) + compact(result) + lifetime
    return key, b"\0" + fields + b"\0"


async def read_frame(reader):
    (size,) = struct.unpack(">i", await reader.readexactly(4))
    return await reader.readexactly(size)


def write_frame(writer, frame):
    writer.write(struct.pack(">i", len(frame)) + frame)


async def serve_client(reader, writer):
    broker_reader, broker_writer = await asyncio.open_connection(HOST, int(sys.argv[4]))
    mechanism = None
    expiry = None
    try:
        while True:
            frame = await read_frame(reader)
            api, client_id_size = struct.unpack_from(">h6xh", frame)
            correlation_id = frame[4:8]
            body = frame[10 + max(client_id_size, 0) :]

            if api == SASL_HANDSHAKE:
                mechanism = body[2:].decode()
                write_frame(writer, correlation_id + struct.pack(">hi", 0, 0))
            elif api == SASL_AUTHENTICATE:
                key, response = authenticate(mechanism, body)
                write_frame(writer, correlation_id + response)
                if not key:
                    return
                print("renewal" if expiry else "login", mechanism, key, flush=True)
                expiry = time.monotonic() + SESSION_SECONDS
            elif api == API_VERSIONS or (expiry and time.monotonic() < expiry):
                write_frame(broker_writer, frame)
                write_frame(writer, await read_frame(broker_reader))
            else:
                return
    except (asyncio.IncompleteReadError, OSError):
        return
    finally:
        writer.close()
        broker_writer.close()


class Sts(BaseHTTPRequestHandler):
    """Gives the keys of ROLE to a request that USER has signed."""

    def do_POST(self):
        form = self.rfile.read(int(self.headers["content-length"]))
        request = AWSRequest("POST", f"http://{self.headers['host']}/", data=form)
        signer = SigV4Auth(KEYS["USER"], "sts", REGION)
        signed_at(self.headers["x-amz-date"], lambda: signer.add_auth(request))

        role = KEYS["ROLE"]
        status = 200
        body = f"""<AssumeRoleResponse><AssumeRoleResult><Credentials>
            <AccessKeyId>{role.access_key}</AccessKeyId>
            <SecretAccessKey>{role.secret_key}</SecretAccessKey>
            <SessionToken>{role.token}</SessionToken>
            <Expiration>2999-01-01T00:00:00Z</Expiration>
            </Credentials></AssumeRoleResult></AssumeRoleResponse>"""
        if request.headers["Authorization"] != self.headers["authorization"]:
            status, body = 403, "<Error><Code>SignatureDoesNotMatch</Code></Error>"

        self.send_response(status)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())


async def main():
    sts = ThreadingHTTPServer((HOST, int(sys.argv[3])), Sts)
    threading.Thread(target=sts.serve_forever, daemon=True).start()

    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(sys.argv[1])
    server = await asyncio.start_server(serve_client, HOST, int(sys.argv[2]), ssl=tls)
    print("ready", flush=True)
    await server.serve_forever()


asyncio.run(main())
