"""Sends the requests of steps.yaml with confluent-kafka, as PolicyClients.java does with Java's clients."""

import json
import sys
from concurrent.futures import Future

from confluent_kafka import OFFSET_END, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, NewPartitions, NewTopic

LIMIT_SECONDS = 60


def main():
    for line in sys.stdin:
        step = json.loads(line)
        admin = AdminClient(settings(step))
        print(json.dumps({"ok": [result(future) for future in send(admin, step)]}), flush=True)


def settings(step):
    address = {"bootstrap.servers": step["bootstrap"]}
    if "user" not in step:
        return address
    login = {"sasl.mechanism": "PLAIN", "sasl.username": step["user"], "sasl.password": "secret"}
    return {**address, **login, "security.protocol": "SASL_PLAINTEXT"}


def send(admin, step):
    topic = step.get("topic")
    options = {"validate_only": step.get("validateOnly", False)}

    match step["command"]:
        case "create":
            return admin.create_topics([new_topic(declared) for declared in step["topics"]], **options).values()
        case "grow":
            return admin.create_partitions([NewPartitions(topic, step["partitions"])], **options).values()
        case "alter":
            operation = AlterConfigOpType[step.get("operation", "SET")]
            changes = [ConfigEntry(key, value, incremental_operation=operation) for key, value in step["config"].items()]
            resource = ConfigResource("topic", topic, incremental_configs=changes)
            return admin.incremental_alter_configs([resource], **options).values()
        case "replace":
            return admin.alter_configs([ConfigResource("topic", topic, set_config=step["config"])], **options).values()
        case "delete":
            return admin.delete_topics([topic]).values()
        case "delete-records":
            return admin.delete_records([TopicPartition(topic, 0, OFFSET_END)]).values()
        case "produce":
            return [produce(step)]
    raise ValueError(f"unknown command in {step}")


def new_topic(declared):
    config = declared.get("config", {})
    if assignment := declared.get("assignment"):
        return NewTopic(declared["name"], len(assignment), replica_assignment=assignment, config=config)
    return NewTopic(declared["name"], declared.get("partitions", -1), declared.get("replicas", -1), config=config)


def produce(step):
    delivery = Future()

    def report(error, record):
        if error:
            delivery.set_exception(KafkaException(error))
        else:
            delivery.set_result(record)

    producer = Producer(settings(step))
    try:
        producer.produce(step["topic"], "record", on_delivery=report)
    except KafkaException as failure:
        delivery.set_exception(failure)
    producer.flush(LIMIT_SECONDS)
    return delivery


def result(future):
    try:
        future.result(LIMIT_SECONDS)
        return [0, ""]
    except KafkaException as failure:
        return [failure.args[0].code(), failure.args[0].str()]


main()
