# Invocations of `ottla` with a schema registry, in the format of `e2e/data/cli/steps.yaml`. Other suites share the
# registry, so subjects and topics start with `cli-`, and the registry's defaults stay as they are.

- name: "schemas: register a schema to refer to"
  tool: schemas register
  args: cli-money - --type avro -o json
  input: '{"type":"record","name":"shop.Money","fields":[{"name":"amount","type":{"type":"bytes","logicalType":"decimal","precision":24,"scale":2}}]}'
  stdout: {json: {/0/kind: SchemaList, /0/items/0/subject: cli-money, /0/items/0/version: 1, /0/items/0/type: AVRO}}

- name: "schemas: a missing reference is an error"
  tool: schemas register
  args: cli-orders-value - --type avro
  input: &order '{"type":"record","name":"Order","fields":[{"name":"id","type":"int"},{"name":"total","type":["null","shop.Money"],"default":null}]}'
  exit: 1
  shows: [shop.Money, "42201"]

- name: "schemas: register with a reference"
  tool: schemas register
  args: cli-orders-value - --type avro --reference shop.Money=cli-money
  input: *order
  shows: ["cli-orders-value 1", "AVRO shop.Money=cli-money@1"]

- name: "schemas: registering again adds no version"
  tool: schemas register
  args: cli-orders-value - --type avro --reference shop.Money=cli-money@1 -o name
  input: *order
  shows: [schema/cli-orders-value@1]

- name: "schemas: standard input needs a type"
  tool: schemas register
  args: cli-orders-key -
  input: '"string"'
  exit: 2
  shows: [--type avro]

- name: "schemas: register a key's schema"
  tool: schemas register
  args: cli-orders-key - --type avro
  input: '{"type": "string"}'

- name: "schemas: get prints the text"
  tool: schemas get
  args: cli-orders-key
  stdout: {json: {/0: string}}

- name: "schemas: list"
  tool: schemas list
  args: --prefix cli-orders --no-headers
  shows: [cli-orders-key cli-orders-value]
  stdout: {lines: 2}

- name: "schemas: a compatible schema"
  tool: schemas check
  args: cli-orders-value - --type avro -o json
  input: '{"type":"record","name":"Order","fields":[{"name":"id","type":"long"}]}'
  stdout: {json: {/0/items/0/compatible: true}}

- name: "schemas: an incompatible schema"
  tool: schemas check
  args: cli-orders-value - --type avro
  input: &incompatible '{"type":"record","name":"Order","fields":[{"name":"name","type":"string"}]}'
  exit: 3
  shows: [incompatible with cli-orders-value, READER_FIELD_MISSING_DEFAULT_VALUE]

- name: "schemas: a check against no version says so"
  tool: schemas check
  args: cli-nothing - --type avro
  input: *incompatible
  shows: [cli-nothing has no version]

- name: "schemas: an incompatible schema is not registered"
  tool: schemas register
  args: cli-orders-value - --type avro
  input: *incompatible
  exit: 1
  shows: ["try: ottla schemas compatibility cli-orders-value"]

- name: "produce: Avro keys and values"
  tool: produce
  args: cli-orders --key-schema latest --value-schema latest --key-separator | --partition 0 --null-marker -
  input: |
    "a"|{"id": 1, "total": {"amount": 1234567890123456789.05}}

    "b"|{"id": 2}
    "a"|-
  shows: [3 records written]

- name: "produce: an invalid value stops the command"
  tool: produce
  args: cli-orders --value-schema @1
  input: '{"id": "one"}'
  exit: 1
  shows: ["line 1", "the value at /id must be an int", "0 records written"]

- name: "produce: a record without a schema"
  tool: produce
  args: cli-orders --partition 0
  input: "plain\n\0\x7f\0\0\0unknown\n"

- name: "produce: a subject that does not exist"
  tool: produce
  args: cli-nothing --value-schema latest
  exit: 1
  shows: ["try: ottla schemas register cli-nothing-value FILE"]

- name: "consume: decode"
  tool: consume
  args: cli-orders --from-beginning --exit-at-end --decode --keys
  shows:
    - '"a" {"id":1,"total":{"amount":1234567890123456789.05}} "b" {"id":2,"total":null} "a" null null plain'
    - "with schema 2130706432, so it is printed as it is"
  stdout: {lines: 5}

- name: "consume: decoded values are embedded in JSON"
  tool: consume
  args: cli-orders --from-beginning --exit-at-end --decode -o jsonl
  shows: ["1234567890123456789.05", valueSchemaId]
  stdout: {json: {/0/key: a, /1/value/id: 2, /2/value: null, /3/value: plain}}

- name: "consume: nothing is decoded by default"
  tool: consume
  args: cli-orders --from-beginning --exit-at-end -o jsonl
  hides: [total, SchemaId]

- name: "produce: JSON input with a schema"
  tool: produce
  args: cli-copy --input json --key-schema cli-orders-key --value-schema cli-orders-value@1
  input: '{"key":"c","keySchemaId":1,"value":{"id":3,"total":{"amount":1234567890123456789.05}}}'

- name: "consume: JSON input keeps strings and digits"
  tool: consume
  args: cli-copy --from-beginning --exit-at-end --decode --keys
  shows: ['"c" {"id":3,"total":{"amount":1234567890123456789.05}}']

- name: "schemas: register Protobuf"
  tool: schemas register
  args: cli-events-value - --type protobuf
  input: 'syntax = "proto3"; import "google/protobuf/timestamp.proto"; message A {} message B { google.protobuf.Timestamp at = 1; }'

- name: "schemas: register JSON Schema"
  tool: schemas register
  args: cli-events-key - --type json
  input: '{"type":"integer","minimum":1}'

- name: "produce: Protobuf and JSON Schema"
  tool: produce
  args: cli-events --key 5 --key-schema latest --value-schema latest --value-message B
  input: '{"at":"2026-01-02T03:04:05Z"}'

- name: "produce: a key that violates its JSON Schema"
  tool: produce
  args: cli-events --key 0 --key-schema latest
  input: text
  exit: 1
  shows: [the key does not match its schema, minimum]

- name: "consume: Protobuf and JSON Schema"
  tool: consume
  args: cli-events --from-beginning --exit-at-end --decode --keys
  shows: ['5 {"at":"2026-01-02T03:04:05Z"}']
  stdout: {lines: 1}

- name: "schemas: set a compatibility level"
  tool: schemas compatibility
  args: cli-orders-value --set none
  shows: [cli-orders-value NONE subject]

- name: "schemas: the level NONE allows any schema"
  tool: schemas register
  args: cli-orders-value - --type avro
  input: *incompatible
  shows: [cli-orders-value 2]

- name: "schemas: unset the level"
  tool: schemas compatibility
  args: cli-orders-value --unset -o json
  stdout: {json: {/0/items/0/compatibility: BACKWARD, /0/items/0/source: registry}}

- name: "schemas: set a mode"
  tool: schemas mode
  args: cli-orders-value --set READONLY
  shows: [READONLY subject]

- name: "schemas: a read-only subject is not deleted"
  tool: schemas delete
  args: cli-orders-value
  exit: 1
  shows: ["42205"]

- name: "schemas: unset the mode"
  tool: schemas mode
  args: cli-orders-value --unset
  shows: [READWRITE registry]

- name: "schemas: delete the latest version permanently"
  tool: schemas delete
  args: cli-orders-value --version latest --permanent
  shows: ["permanently deleted 1 version of cli-orders-value: 2"]

- name: "schemas: a referenced schema is not deleted"
  tool: schemas delete
  args: cli-money
  exit: 1
  shows: ["42206"]

- name: "schemas: soft-delete a subject"
  tool: schemas delete
  args: cli-orders-value
  shows: ["soft-deleted 1 version of cli-orders-value: 1"]

- name: "schemas: soft-deleted versions are listed on request"
  tool: schemas versions
  args: cli-orders-value --deleted -o jsonl
  stdout: {lines: 1, json: {/0/version: 1, /0/deleted: true}}

- name: "consume: soft-deleted schemas still decode"
  tool: consume
  args: cli-copy --from-beginning --exit-at-end --decode
  shows: ['"id":3']

- name: "schemas: delete a soft-deleted subject permanently"
  tool: schemas delete
  args: cli-orders-value --permanent

- name: "schemas: the subject is gone"
  tool: schemas get
  args: cli-orders-value --deleted
  exit: 1
  shows: ["40401"]

- name: "schemas: an unknown id"
  tool: schemas get
  args: --id 2130706432
  exit: 1
  shows: ["40403"]
