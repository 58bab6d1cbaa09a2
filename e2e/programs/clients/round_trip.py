"""Sends records with a client library and reads them back in a group, on the record format of e2e/src/harness/scenarios/clients.rs.

Usage: round_trip.py kafka-python|librdkafka BOOTSTRAP TOPIC COUNT
"""

import sys

CODECS = ["gzip", "snappy", "lz4", "zstd"]


def send_with_kafka_python(bootstrap, topic, codec, numbers):
    from kafka import KafkaProducer

    producer = KafkaProducer(bootstrap_servers=bootstrap, compression_type=codec, linger_ms=20, batch_size=1 << 17)
    sent = [
        producer.send(topic, b"value-%d" % n, key=b"key-%d" % n, headers=[("number", b"%d" % n)]) for n in numbers
    ]
    for future in sent:
        future.get(timeout=60)
    producer.close()


def read_with_kafka_python(bootstrap, topic):
    from kafka import KafkaConsumer

    consumer = KafkaConsumer(
        topic, bootstrap_servers=bootstrap, group_id="kafka-python", auto_offset_reset="earliest", consumer_timeout_ms=30000
    )
    for record in consumer:
        yield record.key, record.value, record.headers
    consumer.close()


def send_with_librdkafka(bootstrap, topic, codec, numbers):
    from confluent_kafka import Producer

    failed = []
    producer = Producer(
        {
            "bootstrap.servers": bootstrap,
            "compression.type": codec,
            "linger.ms": 20,
            "queue.buffering.max.messages": 1000000,
            "on_delivery": lambda error, _: failed.append(error) if error else None,
        }
    )
    for n in numbers:
        producer.produce(topic, value=b"value-%d" % n, key=b"key-%d" % n, headers=[("number", b"%d" % n)])
        producer.poll(0)
    left = producer.flush(60)
    if left or failed:
        sys.exit(f"{left} records were not sent, {len(failed)} failed: {failed[:3]}")


def read_with_librdkafka(bootstrap, topic):
    from confluent_kafka import Consumer

    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "librdkafka", "auto.offset.reset": "earliest"})
    consumer.subscribe([topic])
    while batch := consumer.consume(num_messages=5000, timeout=30):
        for message in batch:
            if message.error():
                sys.exit(f"read: {message.error()}")
            yield message.key(), message.value(), message.headers()
    consumer.close()


CLIENTS = {
    "kafka-python": (send_with_kafka_python, read_with_kafka_python),
    "librdkafka": (send_with_librdkafka, read_with_librdkafka),
}


def main():
    client, bootstrap, topic, count = sys.argv[1], sys.argv[2], sys.argv[3], int(sys.argv[4])
    send, read = CLIENTS[client]
    for part, codec in enumerate(CODECS):
        send(bootstrap, topic, codec, range(count * part // len(CODECS), count * (part + 1) // len(CODECS)))
    seen = set()
    for key, value, headers in read(bootstrap, topic):
        n = int(headers[0][1])
        if (key, value, list(headers)) != (b"key-%d" % n, b"value-%d" % n, [("number", b"%d" % n)]):
            sys.exit(f"a record came back as {key} {value} {headers}")
        if n in seen or n >= count:
            sys.exit(f"record {n} came twice or was never sent")
        seen.add(n)
        if len(seen) == count:
            return
    sys.exit(f"{len(seen)} of {count} records came back")


main()
