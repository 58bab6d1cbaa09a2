// Run with: npm install && npm test

import assert from "node:assert/strict";
import { test } from "node:test";

import { KafkaContainer } from "@testcontainers/kafka";
import { Kafka } from "kafkajs";

test("a round trip", () => roundTrip(new KafkaContainer("ottla-kafka:0.6.0")));

// The module takes the tag for Confluent's version, so first run:
//   docker tag ottla-kafka:0.6.0 ottla-confluent:8.0.0
test("withKraft", () => roundTrip(new KafkaContainer("ottla-confluent:8.0.0").withKraft()));

async function roundTrip(definition) {
  // Only for Podman 4, where the module waits for every port that an image exposes to be published.
  const container = await definition.withExposedPorts(9092).start();
  const kafka = new Kafka({ brokers: [`${container.getHost()}:${container.getMappedPort(9093)}`] });
  const producer = kafka.producer();
  const consumer = kafka.consumer({ groupId: "readers", maxWaitTimeInMs: 100 });

  try {
    await producer.connect();
    await producer.send({ topic: "greetings", messages: [{ value: "hello" }] });

    await consumer.connect();
    await consumer.subscribe({ topic: "greetings", fromBeginning: true });
    const { message } = await new Promise((resolve, reject) => consumer.run({ eachMessage: resolve }).catch(reject));
    assert.equal(message.value.toString(), "hello");
  } finally {
    await Promise.all([producer.disconnect(), consumer.disconnect()]);
    await container.stop();
  }
}
