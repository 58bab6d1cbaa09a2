"""Fixtures for a cluster that `ottla up` runs. The stage `registry` passes its ready line in OTTLA_UP."""

import json
import os
import subprocess
import time
from pathlib import Path

import pytest
import requests


class Api:
    """The REST API of one registry."""

    def __init__(self, registry, auth=None):
        self.url = registry["url"]
        self.options = {"auth": auth, "verify": registry.get("caFile", True), "timeout": 60}
        self.session = requests.Session()
        self.session.trust_env = False

    def raw(self, method, path, body=None, **options):
        return self.session.request(method, self.url + path, json=body, **self.options, **options)

    def ok(self, method, path, body=None):
        response = self.raw(method, path, body)
        assert response.status_code == 200, response.text
        return response.json()

    def get(self, path):
        return self.ok("GET", path)

    def code(self, method, path, body=None):
        """The error code, whose first three digits must be the status."""
        response = self.raw(method, path, body)
        assert response.status_code != 200, response.text
        error = response.json()
        assert set(error) == {"error_code", "message"}
        assert str(error["error_code"])[:3] == str(response.status_code)
        return error["error_code"]

    def register(self, subject, schema, **fields):
        return self.ok("POST", f"/subjects/{subject}/versions", body(schema, **fields))["id"]


def body(schema, **fields):
    return {"schema": schema if isinstance(schema, str) else json.dumps(schema), **fields}


def record(name, *fields):
    return {"type": "record", "name": name, "fields": [{"name": field, "type": "string"} for field in fields]}


def ottla(up, *arguments, input=""):
    addresses = {"OTTLA_BOOTSTRAP": up["bootstrap"], "OTTLA_SCHEMA_REGISTRY": up["schemaRegistry"]["url"]}
    command = [os.environ["OTTLA"], *arguments]
    return subprocess.check_output(command, input=input, env=addresses, text=True, timeout=60)


def eventually(check):
    deadline = time.monotonic() + 90
    while True:
        try:
            return check()
        except (AssertionError, requests.ConnectionError):
            if time.monotonic() > deadline:
                raise
            time.sleep(0.1)


@pytest.fixture(scope="session")
def up():
    return json.loads(os.environ["OTTLA_UP"])


@pytest.fixture
def api(up):
    return Api(up["schemaRegistry"])


@pytest.fixture
def login(up):
    """The name and password of a user."""

    def of(name):
        properties = next(user["clientProperties"] for user in up["users"] if user["name"] == name)
        return name, (Path(properties).parent / "password").read_text()

    return of
