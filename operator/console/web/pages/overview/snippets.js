// The bootstrap address, and code that connects to it. Credentials are placeholders: the page never has any.

import { copyButton, copyableLines } from "../../lib/clipboard.js";
import { fill, h } from "../../lib/dom.js";
import { field, openExplanation, select } from "../../lib/forms.js";
import { muted } from "../../lib/widgets.js";

/** @import { Content } from "../../lib/dom.js" */
/** @typedef {{name?: string, bootstrap: string, protocol: string, mechanism: string | null, needsCertificate: boolean}} Listener */
/** @typedef {Record<string, string>} Settings */

/** @type {Record<string, (listener: Listener) => string>} */
const CLIENTS = {
  ottla,
  "Java properties": javaProperties,
  "Spring Boot": spring,
  Python: python,
  Go: go,
  "Node.js": node,
  kcat,
};

/**
 * @param {Listener[]} listeners
 * @returns {Content}
 */
export function bootstrapAddress(listeners) {
  const bootstrap = listeners[0]?.bootstrap;
  if (!bootstrap) return null;

  return [
    muted("Bootstrap"),
    h("code", { title: bootstrap }, bootstrap),
    copyButton("Copy", async () => bootstrap),
    h("button", { click: () => openSnippets(listeners) }, "Connect a client…"),
  ];
}

/** @type {(listeners: Listener[]) => void} */
function openSnippets(listeners) {
  const clientChoice = select(Object.keys(CLIENTS).map((name) => [name, name]));
  const listenerChoice = select(listeners.map(({ name, bootstrap, protocol }, index) => [String(index), `${name ?? bootstrap} (${protocol})`]));
  const snippet = h("div", { class: "stack" });

  const show = () => {
    const listener = listeners[listenerChoice.selectedIndex];
    const write = CLIENTS[clientChoice.value];
    if (!listener || !write) return;
    const remark = listener.protocol !== "PLAINTEXT" && muted("Replace the placeholders and file names. A KafkaUser's Secret has its credentials and the CA.");
    fill(snippet, copyableLines(write(listener)), remark);
  };
  show();
  openExplanation("Connect a client", h("div", { class: "row", change: show }, field("Client", clientChoice), field("Listener", listenerChoice)), snippet);
}

/** @type {(word: string) => string} */
const shellWord = (word) => (/^[\w.,:=/-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);

/** @type {(settings: Settings, line: (key: string, value: string) => string) => string} */
const lines = (settings, line) => Object.entries(settings).map(([key, value]) => line(key, value)).join("\n");

/** @type {(listener: Listener, indent: string) => string} The entries of a map in Python, Go or JavaScript. */
const mapEntries = (listener, indent) => lines(librdkafkaSettings(listener), (key, value) => `${indent}"${key}": ${JSON.stringify(value)},`);

/** @type {(listener: Listener) => string} */
function ottla(listener) {
  if (listener.protocol === "PLAINTEXT") return `ottla topics list -b ${shellWord(listener.bootstrap)}`;
  return `cat > client.properties <<'END'\n${javaProperties(listener)}\nEND\nottla topics list --command-config client.properties`;
}

/** @type {(listener: Listener) => string} */
function javaProperties(listener) {
  return lines(javaSettings(listener), (key, value) => `${key}=${value}`);
}

/** @type {(listener: Listener) => string} */
function spring(listener) {
  return lines(javaSettings(listener), (key, value) => `spring.kafka.${key === "bootstrap.servers" ? "bootstrap-servers" : `properties.${key}`}=${value}`);
}

/** @type {(listener: Listener) => string} */
function python(listener) {
  return `from confluent_kafka import Producer

producer = Producer({
${mapEntries(listener, "    ")}
})
producer.produce("TOPIC", b"hello")
producer.flush()`;
}

/** @type {(listener: Listener) => string} */
function go(listener) {
  return `// import "github.com/confluentinc/confluent-kafka-go/v2/kafka"

producer, err := kafka.NewProducer(&kafka.ConfigMap{
${mapEntries(listener, "\t")}
})`;
}

/** @type {(listener: Listener) => string} */
function node(listener) {
  return `import confluent from "@confluentinc/kafka-javascript";

const producer = new confluent.KafkaJS.Kafka().producer({
${mapEntries(listener, "  ")}
});
await producer.connect();
await producer.send({ topic: "TOPIC", messages: [{ value: "hello" }] });
await producer.disconnect();`;
}

/** @type {(listener: Listener) => string} */
function kcat(listener) {
  const settings = Object.entries(librdkafkaSettings(listener)).filter(([key]) => key !== "bootstrap.servers");
  const options = settings.map(([key, value]) => `-X ${shellWord(`${key}=${value}`)}`);
  return [`kcat -L -b ${shellWord(listener.bootstrap)}`, ...options].join(" \\\n  ");
}

/** @type {(listener: Listener) => Settings} The keys that Java and librdkafka share. */
function commonSettings({ bootstrap, protocol, mechanism }) {
  /** @type {Settings} */
  const settings = { "bootstrap.servers": bootstrap };
  if (protocol !== "PLAINTEXT") settings["security.protocol"] = protocol;
  if (mechanism) settings["sasl.mechanism"] = mechanism;
  if (mechanism === "GSSAPI") settings["sasl.kerberos.service.name"] = "kafka";
  if (mechanism === "OAUTHBEARER") settings["sasl.oauthbearer.token.endpoint.url"] = "TOKEN_URL";
  return settings;
}

/** @type {(listener: Listener) => Settings} */
function javaSettings(listener) {
  const { protocol, mechanism, needsCertificate } = listener;
  const settings = commonSettings(listener);
  const security = "org.apache.kafka.common.security";

  if (mechanism === "GSSAPI") {
    settings["sasl.jaas.config"] = 'com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="user.keytab" principal="PRINCIPAL";';
  } else if (mechanism === "OAUTHBEARER") {
    settings["sasl.login.callback.handler.class"] = `${security}.oauthbearer.OAuthBearerLoginCallbackHandler`;
    settings["sasl.jaas.config"] = `${security}.oauthbearer.OAuthBearerLoginModule required clientId="CLIENT_ID" clientSecret="CLIENT_SECRET";`;
  } else if (mechanism) {
    const module = mechanism === "PLAIN" ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
    settings["sasl.jaas.config"] = `${security}.${module} required username="USER" password="PASSWORD";`;
  }

  if (protocol.endsWith("SSL")) Object.assign(settings, { "ssl.truststore.type": "PEM", "ssl.truststore.location": "ca.crt" });
  if (needsCertificate) Object.assign(settings, { "ssl.keystore.type": "PEM", "ssl.keystore.location": "key-and-certificate.pem" });
  return settings;
}

/** @type {(listener: Listener) => Settings} */
function librdkafkaSettings(listener) {
  const { protocol, mechanism, needsCertificate } = listener;
  const settings = commonSettings(listener);

  if (mechanism === "GSSAPI") {
    Object.assign(settings, { "sasl.kerberos.keytab": "user.keytab", "sasl.kerberos.principal": "PRINCIPAL" });
  } else if (mechanism === "OAUTHBEARER") {
    Object.assign(settings, { "sasl.oauthbearer.method": "oidc", "sasl.oauthbearer.client.id": "CLIENT_ID", "sasl.oauthbearer.client.secret": "CLIENT_SECRET" });
  } else if (mechanism) {
    Object.assign(settings, { "sasl.username": "USER", "sasl.password": "PASSWORD" });
  }

  if (protocol.endsWith("SSL")) settings["ssl.ca.location"] = "ca.crt";
  if (needsCertificate) Object.assign(settings, { "ssl.certificate.location": "user.crt", "ssl.key.location": "user.key" });
  return settings;
}
