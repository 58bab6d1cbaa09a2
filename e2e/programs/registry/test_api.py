"""Behaviour in which other implementations of the API have broken clients, and bad input."""

import json
import socket
import threading

import pytest
from confluent_kafka import Producer

from conftest import body, ottla, record

RULES = {
    "metadata": {"tags": {"**.name": ["PII"]}, "properties": {"owner": "shop"}},
    "ruleSet": {"domainRules": [{"name": "r", "kind": "CONDITION", "mode": "WRITE", "type": "CEL", "expr": "true"}]},
}


@pytest.mark.parametrize(
    ("first", "second"),
    [
        ('"string"', '{"type": "string"}'),
        (
            '{"type":"record","name":"a.R","fields":[{"name":"f","type":"int"}]}',
            '{ "fields": [{"type": {"type": "int"}, "name": "f"}],\n"name": "R", "namespace": "a", "type": "record"}',
        ),
    ],
)
def test_a_schema_is_found_in_another_spelling(api, first, second):
    subject = f"spelling-{len(first)}"
    id = api.register(subject, second)
    found = api.ok("POST", f"/subjects/{subject}", body(first))
    assert (found["id"], found["version"], api.register(subject, first)) == (id, 1, id)
    assert first != '"string"' or found["schema"] == first


def test_protobuf_registration_is_idempotent(api):
    texts = ['syntax="proto3";message M{string a=1;}', 'syntax = "proto3";\n\nmessage M {\n    string a = 1;\n}\n']
    id = api.register("idempotent", texts[0], schemaType="PROTOBUF")
    for text in [*texts, api.get(f"/schemas/ids/{id}")["schema"]]:
        assert api.register("idempotent", text, schemaType="PROTOBUF") == id
        assert api.ok("POST", "/subjects/idempotent", body(text, schemaType="PROTOBUF"))["version"] == 1


def test_metadata_and_rules_are_kept(api):
    id = api.register("contract", record("Contract", "name"), futureField=1, **RULES)
    for found in [api.get(f"/schemas/ids/{id}"), api.get("/subjects/contract/metadata?key=owner&value=shop")]:
        assert found["metadata"] == RULES["metadata"]
        assert found["ruleSet"]["domainRules"][0].items() >= RULES["ruleSet"]["domainRules"][0].items()


def test_responses_have_no_fields_that_strict_clients_reject(api):
    assert set(api.ok("POST", "/subjects/strict/versions", body('"long"'))) == {"id"}
    version = api.get("/subjects/strict/versions/latest")
    assert set(version) == {"subject", "version", "id", "schema"}
    assert set(api.get(f"/schemas/ids/{version['id']}")) == {"schema"}


def test_errors_have_their_codes(api):
    api.register("codes", record("Codes", "a"))
    for code, method, path, sent in [
        (404, "GET", "/no/such/route", None),
        (404, "GET", "/associations/resources/-/codes?resourceType=topic", None),
        (40401, "GET", "/subjects/none/versions", None),
        (40401, "POST", "/subjects/none", body('"int"')),
        (40402, "GET", "/subjects/codes/versions/2", None),
        (40403, "GET", "/schemas/ids/999999", None),
        (40403, "POST", "/subjects/codes", body('"int"')),
        (40405, "DELETE", "/subjects/codes?permanent=true", None),
        (40407, "DELETE", "/subjects/codes/versions/1?permanent=true", None),
        (40408, "GET", "/config/codes", None),
        (40409, "GET", "/mode/codes", None),
        (40901, "POST", "/subjects/codes/versions", body(record("Codes", "b"))),
        (42201, "POST", "/subjects/codes/versions", body("{")),
        (42202, "GET", "/subjects/codes/versions/0", None),
        (42203, "PUT", "/config/codes", {"compatibility": "SIDEWAYS"}),
        (42204, "PUT", "/mode/codes", {"mode": "SLEEP"}),
        (42205, "PUT", "/mode/codes", {"mode": "IMPORT"}),
    ]:
        assert api.code(method, path, sent) == code, path


@pytest.mark.parametrize("kind", ["vnd.schemaregistry.v1+json", "vnd.schemaregistry+json", "json", "octet-stream"])
def test_content_types(api, kind):
    headers = {"Content-Type": f"application/{kind}", "Accept": None}
    assert api.raw("POST", "/subjects/types/versions", body('"int"'), headers=headers).status_code == 200


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_body_with_a_byte_order_mark(api, encoding):
    data = json.dumps(body({"type": "int", "é": 1})).encode(encoding)
    assert api.raw("POST", "/subjects/marked/versions", data=data).json() == {
        "id": api.register("marked", {"type": "int", "é": 1})
    }


@pytest.mark.parametrize(
    ("kind", "schema"),
    [
        ("AVRO", json.dumps({**record("Large"), "doc": "x" * 2**20})),
        ("AVRO", '{"type":"array","items":' * 20000 + '"int"' + "}" * 20000),
        ("JSON", '{"not":' * 20000 + "{}" + "}" * 20000),
        ("PROTOBUF", 'syntax="proto3";' + "message M{" * 20000 + "}" * 20000),
    ],
    ids=["large", "avro", "json", "protobuf"],
)
def test_size_and_nesting_are_bounded(api, kind, schema):
    assert api.code("POST", "/subjects/bounded/versions", body(schema, schemaType=kind)) // 100 == 422
    assert "bounded" not in api.get("/subjects")


def test_a_reference_is_never_fetched(api):
    with socket.create_server(("127.0.0.1", 0)) as server:
        schema = {"$ref": f"http://127.0.0.1:{server.getsockname()[1]}/a.json"}
        assert api.code("POST", "/subjects/remote/versions", body(schema, schemaType="JSON")) == 42201
        server.setblocking(False)
        with pytest.raises(BlockingIOError):
            server.accept()


def test_unreadable_records_are_skipped_and_those_of_another_registry_are_read(up, api):
    api.register("before", '"boolean"')
    key = {"keytype": "SCHEMA", "subject": "moved", "version": 7, "magic": 1}
    value = {"subject": "moved", "version": 7, "id": 5000, "schema": '"bytes"', "deleted": False}
    producer = Producer({"bootstrap.servers": up["bootstrap"]})
    for pair in [(b"\xff", b"\x00"), ('{"keytype":"FUTURE","magic":0}', "{}"), (json.dumps(key), json.dumps(value))]:
        producer.produce("_schemas", key=pair[0], value=pair[1])
    assert producer.flush(60) == 0
    assert api.get("/subjects/moved/versions/latest")["id"] == 5000
    assert api.register("after", record("After")) == 5001
    with open(up["schemaRegistry"]["log"]) as log:
        assert "skip" in log.read()


def test_a_write_waits_for_an_open_transaction(up, api):
    producer = Producer({"bootstrap.servers": up["bootstrap"], "transactional.id": "open"})
    api.register("earlier", '"float"')
    producer.init_transactions(60)
    producer.begin_transaction()
    producer.produce("_schemas", key='{"keytype":"NOOP","magic":0}')
    producer.flush(60)
    threading.Timer(1, producer.abort_transaction).start()
    assert api.register("waited", record("Waited")) == api.get("/subjects/waited/versions/1")["id"]
    with open(up["schemaRegistry"]["log"]) as log:
        assert "new epoch" not in log.read()


def test_the_checks_of_new_schemas_can_be_skipped(api):
    lax = body({"type": "record", "name": "Lax", "fields": [{"name": "a", "type": "string", "default": None}]})
    paths = ["/compatibility/subjects/lax/versions", "/subjects/lax/versions"]
    assert [api.code("POST", path, lax) for path in paths] == [42201, 42201]
    api.ok("PUT", "/config/lax", {"validateNewSchemas": False})
    assert [api.raw("POST", path, lax).status_code for path in paths] == [200, 200]


def test_the_command_line_finds_the_context_of_an_id(up, api):
    for name in ["First", "Second"]:
        api.register(name, record(name))
    api.register(":.staging:name", record("Name", "text"))
    reference = {"name": "Name", "subject": "name", "version": 1}
    api.register(":.staging:staged-value", ["null", "Name"], references=[reference])
    ottla(up, "produce", "staged", "--value-schema", ":.staging:staged-value", input='{"text":"a"}')
    assert ottla(up, "consume", "staged", "--from-beginning", "--exit-at-end", "--decode") == '{"text":"a"}\n'


def test_a_verbose_check_reports_an_invalid_schema(api):
    verdict = api.ok("POST", "/compatibility/subjects/invalid/versions?verbose=true", body("{"))
    assert not verdict["is_compatible"]
    assert verdict["messages"][0].startswith("Invalid schema")


def test_recent_fields_and_parameters(api):
    api.session.headers["Confluent-Accept-Unknown-Properties"] = "true"
    api.register(":.recent:part", record("Part"))
    references = [{"name": "Part", "subject": "part", "version": "1"}]
    id = api.register(":.recent:whole", ["Part"], references=references, **RULES)
    found = api.get(f"/schemas/ids/{id}?subject=:.recent:whole&referenceFormat=qualified")
    assert (found["subject"], found["version"], found["deleted"]) == (":.recent:whole", 1, False)
    assert found["ts"] > 0
    assert found["references"] == [{"name": "Part", "subject": ":.recent:part", "version": 1}]
    assert api.get(f"/schemas/guids/{found['guid']}/ids") == [{"context": ".recent", "id": id}]
    assert [one["id"] for one in api.get("/schemas?subjectPrefix=:.recent:&ruleType=CEL")] == [id]
    assert api.get("/contexts?contextPrefix=.rec") == [".recent"]
    api.ok("DELETE", "/subjects/:.recent:whole")
    api.register(":.recent:whole", '"int"')
    assert api.get("/subjects/:.recent:whole/versions?deletedAsNegative=true") == [-1, 2]
    assert api.get("/subjects/:.recent:part/versions/1/referencedby?deleted=true") == [id]


@pytest.mark.parametrize(
    "removal", [("PUT", "/mode/:.modes:a", {"mode": None}), ("DELETE", "/mode/:.modes:?recursive=true")]
)
def test_other_ways_to_remove_a_mode(api, removal):
    api.ok("PUT", "/mode/:.modes:a", {"mode": "READONLY"})
    api.ok(*removal)
    assert api.code("GET", "/mode/:.modes:a") == 40409
