"""The drivers of librdkafka and kafka-python; see README.md.

Usage: driver.py librdkafka|kafka-python
"""

import logging
import re
import signal
import sys
import time
from pathlib import Path

COMMAND_TIMEOUT_S = 120
# Settings that only Java needs.
IGNORED = {"ssl.truststore.type", "ssl.keystore.type", "sasl.login.callback.handler.class"}


def read_settings(path):
    """The file's settings, with `username`, `password` and `token` in place of those that hold them."""
    lines = (line.split("=", 1) for line in Path(path).read_text().splitlines())
    settings = {key: value for key, value in lines if key not in IGNORED}
    if login := re.search('username="(.*)" password="(.*)"', settings.pop("sasl.jaas.config", "")):
        settings["username"], settings["password"] = login.groups()
    if url := settings.pop("sasl.oauthbearer.token.endpoint.url", None):
        settings["token"] = Path(url.removeprefix("file:")).read_text()
    return settings


def translate(settings, names):
    return {name: value for key, value in settings.items() for name in names[key]}


def format_record(partition, timestamp, key, value, headers, offset):
    [(header_key, header_value)] = headers
    return f"{partition},{timestamp},{key.decode()},{value.decode()},{header_key},{header_value.decode()}@{offset}"


class Librdkafka:
    NAMES = {
        "bootstrap.servers": ["bootstrap.servers"],
        "security.protocol": ["security.protocol"],
        "ssl.truststore.location": ["ssl.ca.location"],
        "ssl.keystore.location": ["ssl.certificate.location", "ssl.key.location"],
        "sasl.mechanism": ["sasl.mechanism"],
        "username": ["sasl.username"],
        "password": ["sasl.password"],
    }

    def __init__(self, settings):
        import confluent_kafka

        self.library = confluent_kafka
        token = settings.pop("token", None)
        self.config = translate(settings, self.NAMES)
        if token:
            self.config["oauth_cb"] = lambda _: (token, time.time() + 3600)

    def describe(self, topic):
        errors = []
        client = self.library.Producer({**self.config, "error_cb": errors.append})
        while True:
            # The library retries a refused login forever, and reports it only to the callback.
            client.poll(0)
            if errors:
                raise self.library.KafkaException(errors[0])
            try:
                metadata = client.list_topics(topic, timeout=0.2).topics[topic]
            except self.library.KafkaException:
                continue
            if metadata.error:
                raise self.library.KafkaException(metadata.error)
            return len(metadata.partitions)

    def produce(self, topic, codec, idempotent, records):
        producer = self.library.Producer({**self.config, "compression.type": codec, "enable.idempotence": idempotent})
        results = []
        for record in records:
            producer.produce(topic, **record, on_delivery=lambda error, message: results.append(error or message.offset()))
        while producer.flush(1):
            pass
        return results

    def consume(self, topic, group, count):
        consumer = self.library.Consumer(
            {**self.config, "group.id": group, "auto.offset.reset": "earliest", "enable.auto.commit": False}
        )
        consumer.subscribe([topic])
        records = []
        while len(records) < count:
            if (m := consumer.poll(1)) is None:
                continue
            if m.error():
                raise self.library.KafkaException(m.error())
            records.append(format_record(m.partition(), m.timestamp()[1], m.key(), m.value(), m.headers(), m.offset()))
        consumer.commit(asynchronous=False)
        consumer.close()
        return records


class KafkaPython:
    NAMES = {
        "bootstrap.servers": ["bootstrap_servers"],
        "security.protocol": ["security_protocol"],
        "ssl.truststore.location": ["ssl_cafile"],
        "ssl.keystore.location": ["ssl_certfile", "ssl_keyfile"],
        "sasl.mechanism": ["sasl_mechanism"],
        "username": ["sasl_plain_username"],
        "password": ["sasl_plain_password"],
    }

    def __init__(self, settings):
        import kafka
        from kafka.net.sasl.oauth import AbstractTokenProvider

        self.library = kafka
        token = settings.pop("token", None)
        self.config = translate(settings, self.NAMES)

        class Provider(AbstractTokenProvider):
            def token(self):
                return token

        if token:
            self.config["sasl_oauth_token_provider"] = Provider()

    def connect_admin(self):
        """The library retries a refused login until its bootstrap times out, and reports the refusal only in its log."""
        refusals = []
        handler = logging.Handler()
        refusal = self.library.errors.SaslAuthenticationFailedError
        handler.emit = lambda record: refusals.extend(arg for arg in record.args if isinstance(arg, refusal))
        logging.getLogger("kafka.net.manager").handlers = [handler]
        timeout_ms = 400
        while not refusals:
            try:
                return self.library.KafkaAdminClient(**self.config, bootstrap_timeout_ms=timeout_ms)
            except self.library.errors.KafkaTimeoutError:
                timeout_ms *= 2
        raise refusals[0]

    def describe(self, topic):
        admin = self.connect_admin()
        [metadata] = admin.describe_topics([topic])
        admin.close()
        if metadata["error_code"]:
            raise self.library.errors.for_code(metadata["error_code"])()
        return len(metadata["partitions"])

    def produce(self, topic, codec, idempotent, records):
        codec = None if codec == "none" else codec
        producer = self.library.KafkaProducer(**self.config, compression_type=codec, enable_idempotence=idempotent)
        sent = [producer.send(topic, timestamp_ms=record.pop("timestamp"), **record) for record in records]
        offsets = [future.get(timeout=COMMAND_TIMEOUT_S).offset for future in sent]
        producer.close()
        return offsets

    def consume(self, topic, group, count):
        consumer = self.library.KafkaConsumer(
            topic, **self.config, group_id=group, auto_offset_reset="earliest", enable_auto_commit=False
        )
        received = [next(consumer) for _ in range(count)]
        consumer.commit()
        consumer.close()
        return [format_record(r.partition, r.timestamp, r.key, r.value, r.headers, r.offset) for r in received]


def parse_record(text):
    partition, timestamp, key, value, header_key, header_value = text.split(",")
    headers = [(header_key, header_value.encode())]
    return dict(partition=int(partition), timestamp=int(timestamp), key=key.encode(), value=value.encode(), headers=headers)


def execute(client, fields):
    match fields:
        case ["describe", topic]:
            try:
                return [client.describe(topic)]
            except Exception as error:
                return ["error:", *repr(error).split()]
        case ["produce", topic, codec, kind, *records]:
            return client.produce(topic, codec, kind == "idempotent", [parse_record(record) for record in records])
        case ["consume", topic, group, count]:
            return client.consume(topic, group, int(count))
    sys.exit(f"unknown command {fields[0]}; see README.md")


def main():
    library = {"librdkafka": Librdkafka, "kafka-python": KafkaPython}[sys.argv[1]]
    client = None
    for line in sys.stdin:
        # The signal ends the process, also inside a call of the library.
        signal.alarm(COMMAND_TIMEOUT_S)
        if line.startswith("connect "):
            client = library(read_settings(line.removeprefix("connect ").strip()))
            print("ok", flush=True)
        else:
            print(*execute(client, line.split()), flush=True)
        signal.alarm(0)


main()
