"""Logins and rights, with the users of secured.yaml. None of their topics exists."""

import json

import pytest
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.serialization import MessageField, SerializationContext

from conftest import Api, body, ottla, record

DENIED = 40301


@pytest.fixture
def users(up, login):
    return [Api(up["schemaRegistry"], login(name)) for name in ["writer", "reader", "steward"]]


@pytest.mark.parametrize("auth", [None, ("writer", "wrong"), ("nobody", "x"), ("writer", "")])
def test_a_caller_must_log_in(up, auth):
    assert up["schemaRegistry"]["url"].startswith("https://")
    assert Api(up["schemaRegistry"], auth).code("GET", "/subjects") == 40101


def test_serializers_need_only_the_rights_on_their_topic(up, login):
    def client(name):
        url, ca = up["schemaRegistry"]["url"], up["schemaRegistry"]["caFile"]
        return SchemaRegistryClient({"url": url, "ssl.ca.location": ca, "basic.auth.user.info": ":".join(login(name))})

    context = SerializationContext("shop.orders", MessageField.VALUE)
    data = AvroSerializer(client("writer"), json.dumps(record("Order", "id")))({"id": "1"}, context)
    assert AvroDeserializer(client("reader"))(data, context) == {"id": "1"}


def test_other_topics_schemas_are_hidden(users):
    writer, reader, steward = users
    writer.register("shop.orders-key", '"string"')
    secret = steward.register("payroll-value", record("Salary", "amount"))
    assert {subject.split("-")[0] for subject in reader.get("/subjects")} == {"shop.orders"}
    assert "Salary" not in json.dumps(reader.get("/schemas"))
    for path in ["", "/schema", "/subjects", "/versions", "?subject=shop.orders-key"]:
        assert reader.code("GET", f"/schemas/ids/{secret}{path}") in (DENIED, 40403)
    assert reader.code("GET", "/subjects/payroll-value/versions/1") == DENIED
    reference = [{"name": "Salary", "subject": "payroll-value", "version": 1}]
    assert writer.code("POST", "/subjects/shop.x-value/versions", body('["Salary"]', references=reference)) == DENIED


def test_each_change_needs_its_right(users):
    writer, reader, steward = users
    assert reader.code("POST", "/subjects/shop.orders-key/versions", body('"int"')) == DENIED
    for method, path, sent in [
        ("POST", "/subjects/com.example.Shared/versions", body('"int"')),
        ("DELETE", "/subjects/shop.orders-key", None),
        ("PUT", "/config/shop.orders-key", {"compatibility": "NONE"}),
        ("PUT", "/config", {"compatibility": "BACKWARD"}),
        ("PUT", "/mode", {"mode": "READWRITE"}),
    ]:
        assert writer.code(method, path, sent) == DENIED, path
        assert steward.raw(method, path, sent).status_code == (403 if "shop" in path else 200), path


def test_the_command_line_shows_an_inherited_level_with_a_users_properties(up):
    properties = next(user["clientProperties"] for user in up["users"] if user["name"] == "reader")
    assert "BACKWARD" in ottla(up, "schemas", "compatibility", "shop.orders-value", "--command-config", properties)
