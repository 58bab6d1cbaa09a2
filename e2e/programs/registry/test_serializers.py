"""The serializers of confluent-kafka, with records that pass through a topic."""

import importlib
import json
import sys
from pathlib import Path

import grpc_tools
import pytest
from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.error import SchemaRegistryError
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from grpc_tools import protoc

from conftest import record


@pytest.fixture
def client(up):
    """Makes clients, so that a consumer does not share the producer's cache."""
    return lambda: SchemaRegistryClient({"url": up["schemaRegistry"]["url"]})


@pytest.fixture
def round_trip(up):
    def through(topic, serializer, deserializer, value):
        context = SerializationContext(topic, MessageField.VALUE, [])
        producer = Producer({"bootstrap.servers": up["bootstrap"]})
        sent = []
        data = serializer(value, context)
        producer.produce(topic, data, partition=0, headers=context.headers, on_delivery=lambda *it: sent.append(it))
        assert producer.flush(60) == 0 and sent[0][0] is None
        consumer = Consumer({"bootstrap.servers": up["bootstrap"], "group.id": topic, "fetch.wait.max.ms": 10})
        consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])
        message = consumer.consume(sent[0][1].offset() + 1, 60)[-1]
        consumer.close()
        return deserializer(message.value(), SerializationContext(topic, MessageField.VALUE, message.headers()))

    return through


@pytest.fixture(scope="session")
def order(tmp_path_factory):
    out, protos = tmp_path_factory.mktemp("protos"), Path(__file__).parent / "protos"
    included = Path(grpc_tools.__file__).parent / "_proto"
    assert protoc.main(["", f"-I{protos}", f"-I{included}", f"--python_out={out}", "money.proto", "order.proto"]) == 0
    sys.path.append(str(out))
    return importlib.import_module("order_pb2")


def test_avro_evolves(client, round_trip):
    first = record("User", "name")
    second = {**first, "fields": [*first["fields"], {"name": "age", "type": ["null", "int"], "default": None}]}
    old, new = (AvroSerializer(client(), json.dumps(schema)) for schema in (first, second))
    assert round_trip("avro", old, AvroDeserializer(client()), {"name": "é"}) == {"name": "é"}
    assert round_trip("avro", new, AvroDeserializer(client(), json.dumps(first)), {"name": "a", "age": 3}) == {
        "name": "a"
    }
    with pytest.raises(SchemaRegistryError) as refusal:
        round_trip("avro", AvroSerializer(client(), json.dumps(record("User", "mail"))), None, {"mail": "m"})
    assert refusal.value.http_status_code == 409
    assert client().get_versions("avro-value") == [1, 2]


@pytest.mark.parametrize(
    "config",
    [
        {"auto.register.schemas": False},
        {"auto.register.schemas": False, "use.latest.version": True},
        {"normalize.schemas": True},
        {"schema.id.serializer": header_schema_id_serializer},
    ],
)
def test_avro_with_a_reference(client, round_trip, config):
    client().register_schema("address", Schema(json.dumps(record("shop.Address", "city")), "AVRO"))
    text = json.dumps({"type": "record", "name": "Home", "fields": [{"name": "at", "type": "shop.Address"}]})
    schema = Schema(text, "AVRO", [SchemaReference("shop.Address", "address", 1)])
    client().register_schema("homes-value", schema)
    value = {"at": {"city": "Prague"}}
    serializer = AvroSerializer(client(), schema, conf=config)
    assert round_trip("homes", serializer, AvroDeserializer(client()), value) == value
    assert client().get_versions("homes-value") == [1]


def test_json_schema_with_a_reference(client, round_trip):
    client().register_schema("price", Schema(json.dumps({"type": "integer", "minimum": 0}), "JSON"))
    text = json.dumps({"title": "Item", "type": "object", "properties": {"price": {"$ref": "price.json"}}})
    schema = Schema(text, "JSON", [SchemaReference("price.json", "price", 1)])
    for config in [{}, {"auto.register.schemas": False}]:
        serializer = JSONSerializer(schema, client(), conf=config)
        assert round_trip("json", serializer, JSONDeserializer(None, None, client()), {"price": 3}) == {"price": 3}
    assert client().get_versions("json-value") == [1]


@pytest.mark.parametrize(
    "config", [{}, {"auto.register.schemas": False}, {"auto.register.schemas": False, "use.latest.version": True}]
)
def test_protobuf_with_imports(client, round_trip, order, config):
    value = order.Order(id="1", lines=[{"item": "tea", "count": 0}], total={"cents": 5}, labels={"a": "b"}, card="c")
    value.at.FromSeconds(1)
    serializer = ProtobufSerializer(order.Order, client(), config)
    assert round_trip("protobuf", serializer, ProtobufDeserializer(order.Order, {}, client()), value) == value
    assert client().get_versions("protobuf-value") == [1]
    assert "message Order {" in client().get_latest_version("protobuf-value").schema.schema_str


def test_protobuf_of_a_nested_message_with_one_client(client, round_trip, order):
    line, shared = order.Order.Line, client()
    serializer, deserializer = ProtobufSerializer(line, shared), ProtobufDeserializer(line, {}, shared)
    assert round_trip("lines", serializer, deserializer, line(item="tea")) == line(item="tea")


def test_protobuf_that_was_registered_as_text(client, round_trip, order):
    money = importlib.import_module("money_pb2").Money
    text = (Path(__file__).parent / "protos/money.proto").read_text()
    client().register_schema("money-value", Schema(text, "PROTOBUF"))
    serializer = ProtobufSerializer(money, client(), {"auto.register.schemas": False})
    assert round_trip("money", serializer, ProtobufDeserializer(money, {}, client()), money(cents=1)) == money(cents=1)
