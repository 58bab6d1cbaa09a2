// The application of KafkaJS, which only reads; see README.md.

import { randomUUID } from "node:crypto";
import { createRequire } from "node:module";

const require = createRequire(`${process.env.OTTLA_NODE}/`);
const { Kafka, logLevel } = require("kafkajs");

const [bootstrap, , topic] = process.argv.slice(3);
const kafka = new Kafka({ brokers: [bootstrap], logLevel: logLevel.WARN });

// KafkaJS reads only in a group. A new one has no offsets that a link could have copied.
const consumer = kafka.consumer({ groupId: randomUUID(), maxWaitTimeInMs: 500 });
consumer.on(consumer.events.CRASH, () => process.exit(1));

await consumer.connect();
await consumer.subscribe({ topics: [topic], fromBeginning: true });
await consumer.run({ eachMessage: async ({ message }) => console.log("record", message.offset) });
