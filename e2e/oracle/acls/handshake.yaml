# SASL exchanges, with the credentials of admin.yaml. Requests with the same `connection` share one that has not logged
# in. A closed connection counts as a response.

- {name: "no login / Metadata", api: Metadata, connection: no login, body: {topics: []}}

- {name: "a token first / token", api: SaslAuthenticate, versions: [2], connection: a token first, body: {authBytes: {text: "\0nothing\0secret"}}}

- {name: "an unknown mechanism / handshake", api: SaslHandshake, versions: [1], connection: an unknown mechanism, body: {mechanism: NOPE}}
- {name: "an unknown mechanism / Metadata", api: Metadata, connection: an unknown mechanism, body: {topics: []}}

- {name: "an unknown mechanism in v0 / handshake", api: SaslHandshake, versions: [0], connection: an unknown mechanism in v0, body: {mechanism: NOPE}}
- {name: "an unknown mechanism in v0 / Metadata", api: Metadata, connection: an unknown mechanism in v0, body: {topics: []}}

- {name: "Kerberos / handshake", api: SaslHandshake, versions: [1], connection: Kerberos, body: {mechanism: GSSAPI}}

- {name: "a mechanism in lower case / handshake", api: SaslHandshake, versions: [1], connection: a mechanism in lower case, body: {mechanism: plain}}

- {name: "a failed ApiVersions first / ApiVersions", api: ApiVersions, connection: a failed ApiVersions first, body: {clientSoftwareName: "a b", clientSoftwareVersion: "1"}}
- {name: "a failed ApiVersions first / handshake", api: SaslHandshake, versions: [1], connection: a failed ApiVersions first, body: {mechanism: PLAIN}}
- {name: "a failed ApiVersions first / token", api: SaslAuthenticate, versions: [2], connection: a failed ApiVersions first, body: {authBytes: {text: "\0nothing\0secret"}}}
- {name: "a failed ApiVersions first / Metadata", api: Metadata, connection: a failed ApiVersions first, body: {topics: []}}

- {name: "PLAIN / handshake", api: SaslHandshake, versions: [1], connection: PLAIN, body: {mechanism: PLAIN}}
- {name: "PLAIN / token", api: SaslAuthenticate, versions: [2], connection: PLAIN, body: {authBytes: {text: "\0nothing\0secret"}}}
- {name: "PLAIN / Metadata", api: Metadata, connection: PLAIN, body: {topics: []}}
- {name: "PLAIN / second handshake", api: SaslHandshake, versions: [1], connection: PLAIN, body: {mechanism: PLAIN}}
- {name: "PLAIN / second token", api: SaslAuthenticate, versions: [2], connection: PLAIN, body: {authBytes: {text: "\0nothing\0secret"}}}
- {name: "PLAIN / Metadata again", api: Metadata, connection: PLAIN, body: {topics: []}}

- {name: "PLAIN with SaslAuthenticate v0 / handshake", api: SaslHandshake, versions: [1], connection: PLAIN with SaslAuthenticate v0, body: {mechanism: PLAIN}}
- {name: "PLAIN with SaslAuthenticate v0 / token", api: SaslAuthenticate, versions: [0], connection: PLAIN with SaslAuthenticate v0, body: {authBytes: {text: "\0nothing\0secret"}}}
- {name: "PLAIN with SaslAuthenticate v0 / Metadata", api: Metadata, connection: PLAIN with SaslAuthenticate v0, body: {topics: []}}

- {name: "PLAIN without headers / handshake", api: SaslHandshake, versions: [0], connection: PLAIN without headers, body: {mechanism: PLAIN}}
- {name: "PLAIN without headers / token", api: Token, connection: PLAIN without headers, body: {text: "\0nothing\0secret"}}
- {name: "PLAIN without headers / Metadata", api: Metadata, connection: PLAIN without headers, body: {topics: []}}

- {name: "a wrong password without headers / handshake", api: SaslHandshake, versions: [0], connection: a wrong password without headers, body: {mechanism: PLAIN}}
- {name: "a wrong password without headers / token", api: Token, connection: a wrong password without headers, body: {text: "\0nothing\0wrong"}}

- {name: "a request between tokens / handshake", api: SaslHandshake, versions: [1], connection: a request between tokens, body: {mechanism: PLAIN}}
- {name: "a request between tokens / Metadata", api: Metadata, connection: a request between tokens, differs: Kafka responds with ILLEGAL_SASL_STATE before it closes the connection, body: {topics: []}}
- {name: "a request between tokens / Metadata again", api: Metadata, connection: a request between tokens, body: {topics: []}}

- {name: "two handshakes / handshake", api: SaslHandshake, versions: [1], connection: two handshakes, body: {mechanism: PLAIN}}
- {name: "two handshakes / second handshake", api: SaslHandshake, versions: [1], connection: two handshakes, body: {mechanism: PLAIN}}
- {name: "two handshakes / Metadata", api: Metadata, connection: two handshakes, body: {topics: []}}

- {name: "a wrong password / handshake", api: SaslHandshake, versions: [1], connection: a wrong password, body: {mechanism: PLAIN}}
- {name: "a wrong password / token", api: SaslAuthenticate, versions: [2], connection: a wrong password, body: {authBytes: {text: "\0nothing\0wrong"}}}
- {name: "a wrong password / second token", api: SaslAuthenticate, versions: [2], connection: a wrong password, body: {authBytes: {text: "\0nothing\0secret"}}}

- {name: "PLAIN with an unknown user / handshake", api: SaslHandshake, versions: [1], connection: PLAIN with an unknown user, body: {mechanism: PLAIN}}
- {name: "PLAIN with an unknown user / token", api: SaslAuthenticate, versions: [2], connection: PLAIN with an unknown user, body: {authBytes: {text: "\0unknown\0secret"}}}

- {name: "PLAIN with its own authorization ID / handshake", api: SaslHandshake, versions: [1], connection: PLAIN with its own authorization ID, body: {mechanism: PLAIN}}
- {name: "PLAIN with its own authorization ID / token", api: SaslAuthenticate, versions: [2], connection: PLAIN with its own authorization ID, body: {authBytes: {text: "nothing\0nothing\0secret"}}}

- {name: "PLAIN with another authorization ID / handshake", api: SaslHandshake, versions: [1], connection: PLAIN with another authorization ID, body: {mechanism: PLAIN}}
- {name: "PLAIN with another authorization ID / token", api: SaslAuthenticate, versions: [2], connection: PLAIN with another authorization ID, body: {authBytes: {text: "everything\0nothing\0secret"}}}

- {name: "PLAIN with an empty token / handshake", api: SaslHandshake, versions: [1], connection: PLAIN with an empty token, body: {mechanism: PLAIN}}
- {name: "PLAIN with an empty token / token", api: SaslAuthenticate, versions: [2], connection: PLAIN with an empty token, body: {authBytes: {text: ""}}}

- {name: "PLAIN with an empty password / handshake", api: SaslHandshake, versions: [1], connection: PLAIN with an empty password, body: {mechanism: PLAIN}}
- {name: "PLAIN with an empty password / token", api: SaslAuthenticate, versions: [2], connection: PLAIN with an empty password, body: {authBytes: {text: "\0nothing\0"}}}

- {name: "PLAIN with an empty user / handshake", api: SaslHandshake, versions: [1], connection: PLAIN with an empty user, body: {mechanism: PLAIN}}
- {name: "PLAIN with an empty user / token", api: SaslAuthenticate, versions: [2], connection: PLAIN with an empty user, body: {authBytes: {text: "\0\0secret"}}}

- {name: "PLAIN with four fields / handshake", api: SaslHandshake, versions: [1], connection: PLAIN with four fields, body: {mechanism: PLAIN}}
- {name: "PLAIN with four fields / token", api: SaslAuthenticate, versions: [2], connection: PLAIN with four fields, body: {authBytes: {text: "\0nothing\0secret\0x"}}}

- {name: "SCRAM with nonsense / handshake", api: SaslHandshake, versions: [1], connection: SCRAM with nonsense, body: {mechanism: SCRAM-SHA-256}}
- {name: "SCRAM with nonsense / token", api: SaslAuthenticate, versions: [2], connection: SCRAM with nonsense, body: {authBytes: {text: "nonsense"}}}

- {name: "SCRAM with channel binding / handshake", api: SaslHandshake, versions: [1], connection: SCRAM with channel binding, body: {mechanism: SCRAM-SHA-256}}
- {name: "SCRAM with channel binding / token", api: SaslAuthenticate, versions: [2], connection: SCRAM with channel binding, body: {authBytes: {text: "p=tls-unique,,n=ann,r=abc"}}}

- {name: "SCRAM with another authorization ID / handshake", api: SaslHandshake, versions: [1], connection: SCRAM with another authorization ID, body: {mechanism: SCRAM-SHA-256}}
- {name: "SCRAM with another authorization ID / token", api: SaslAuthenticate, versions: [2], connection: SCRAM with another authorization ID, body: {authBytes: {text: "n,a=bob,n=ann,r=abc"}}}

- {name: "SCRAM with no nonce / handshake", api: SaslHandshake, versions: [1], connection: SCRAM with no nonce, body: {mechanism: SCRAM-SHA-256}}
- {name: "SCRAM with no nonce / token", api: SaslAuthenticate, versions: [2], connection: SCRAM with no nonce, body: {authBytes: {text: "n,,n=ann"}}}

- {name: SCRAM-SHA-256, api: Metadata, user: ann, mechanism: SCRAM-SHA-256, body: {topics: []}}
- {name: SCRAM-SHA-512, api: Metadata, user: ann, mechanism: SCRAM-SHA-512, body: {topics: []}}
- {name: SCRAM with a wrong password, api: Metadata, user: ann, mechanism: SCRAM-SHA-512, password: wrong, body: {topics: []}}
- {name: SCRAM with a mechanism that the user lacks, api: Metadata, user: bob, mechanism: SCRAM-SHA-256, body: {topics: []}}
- {name: SCRAM with a deleted user, api: Metadata, user: gone, mechanism: SCRAM-SHA-256, body: {topics: []}}
- {name: SCRAM with an escaped name, api: Metadata, user: "a=b,c", mechanism: SCRAM-SHA-256, body: {topics: []}}
- {name: SCRAM on the controller, api: DescribeQuorum, listener: controller, user: bob, mechanism: SCRAM-SHA-512, body: {topics: []}}
- {name: a handshake on a listener without SASL, api: SaslHandshake, body: {mechanism: PLAIN}}
- {name: a token on a listener without SASL, api: SaslAuthenticate, body: {authBytes: {text: x}}}
