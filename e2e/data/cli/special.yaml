# Invocations of `ottla` against one broker with two log directories, `{data}/a` and `{data}/b`, and with
# offsets.topic.replication.factor=3, which it cannot satisfy; see steps.yaml.

- name: "log directories: a record to move"
  tool: produce
  args: orders
  input: one

- name: "log directories: into the first"
  tool: reassign execute
  args: "- --wait --timeout 60s"
  input: '{"partitions":[{"topic":"orders","partition":0,"replicas":[1],"log_dirs":["{data}/a"]}]}'

- name: "log directories: into the second, by the output of kafka-reassign-partitions"
  tool: reassign execute
  args: "- --save-current {data}/back.json --throttle 50MB --wait --timeout 60s"
  input: |
    Current partition replica assignment
    {"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[1],"log_dirs":["{data}/a"]}]}

    Proposed partition reassignment configuration
    {"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[1],"log_dirs":["{data}/b"]}]}
  shows: [moving 1 partition, reassignment completed, throttles removed]

- name: "log directories: the record is in the second"
  tool: dump-log
  args: "{data}/b/orders-0 --records"
  shows: [one]

- name: "log directories: the saved plan rolls back to the first"
  tool: reassign verify
  args: "{data}/back.json"
  exit: 3
  shows: [different]

- name: "no coordinator: a consumer gives up and names the setting"
  tool: consume
  args: orders --group app --from-beginning --request-timeout 1s
  exit: 124
  shows: [joining group app did not succeed within 1s, offsets.topic.replication.factor is 3, "try: ottla nodes list"]
