# Invocations of `ottla` against the three brokers of examples/three-brokers.yaml, in order; see steps.yaml. The prefix of
# a name is its phase: `three brokers`, then `one stopped` (node 2), then `all back`. `{data}` is a scratch directory.

- name: "three brokers: list"
  tool: nodes list
  args: -o json
  stdout: {json: {/0/kind: NodeList, /0/items/0/node: 0, /0/items/2/roles: [broker, controller], /0/items/2/fenced: false}}

- name: "three brokers: list as a table"
  tool: nodes list
  args: -o wide
  shows: [broker,controller active]
  stdout: {lines: 4}

- name: "three brokers: describe one"
  tool: nodes describe
  args: "1"
  shows: [node 1 broker,controller active, LOG-DIR, orders 2 6 0]

- name: "three brokers: the defaults have no warning"
  tool: topics create
  args: safe --validate-only
  hides: [warning]

- name: "three brokers: one replica has a warning"
  tool: topics create
  args: risky --replication-factor 1 --validate-only
  shows: ["warning: topic risky: the replication factor is 1 in a cluster of 3 brokers"]

- name: "three brokers: an inherited min.insync.replicas has a warning"
  tool: topics create
  args: risky --replication-factor 2 --validate-only
  shows: [min.insync.replicas is 2 and the replication factor is 2]

- name: "three brokers: altering a topic has a warning"
  tool: topics alter
  args: orders --config min.insync.replicas=3 --validate-only
  shows: [min.insync.replicas is 3 and the replication factor is 3]

- name: "three brokers: describe an unknown node"
  tool: nodes describe
  args: "9"
  exit: 1
  shows: ["there is no node 9; the nodes are 0,1,2"]

- name: "three brokers: a broker with replicas is not unregistered"
  tool: nodes unregister
  args: "1"
  exit: 3
  shows: [orders, reassign its partitions first]

- name: "three brokers: a topic on two of them"
  tool: topics create
  args: moved --replica-assignment 0:1,0:1,0:1,0:1,0:1,0:1

- name: "three brokers: a topic on the last one"
  tool: topics create
  args: "lonely --replica-assignment 2"

- name: "three brokers: a topic that needs two replicas"
  tool: topics create
  args: careful --replica-assignment 2:0,0:1 --config min.insync.replicas=2

- name: "three brokers: records to move"
  tool: produce
  args: moved
  input: |
    one
    two
    three

- name: "three brokers: an invalid plan is rejected with all its errors"
  tool: reassign execute
  args: "- --throttle 50MB"
  input: |
    {"version":1,"partitions":[
      {"topic":"moved","partition":0,"replicas":[1,0]},
      {"topic":"moved","partition":1,"replicas":[0,9]},
      {"topic":"moved","partition":2,"replicas":[0,0]},
      {"topic":"moved","partition":3,"replicas":[0,1],"log_dirs":["any","/nowhere"]},
      {"topic":"moved","partition":6,"replicas":[0,1]}]}
  exit: 1
  shows:
  - unknown broker 9 in the replicas of moved-1
  - moved-2 lists broker 0 more than once
  - log directory '/nowhere' for moved-3 on broker 1 does not exist
  - there is no partition moved-6
  - nothing was changed

- name: "three brokers: a rejected plan moves and throttles nothing"
  tool: topics describe
  args: moved -o json
  hides: [throttled]
  stdout: {json: {/0/items/0/partitions/0/replicas: [0, 1]}}

- name: "three brokers: a list of topics to move"
  tool: reassign plan
  args: --topics-file - -o json
  input: '{"topics":[{"topic":"moved"}],"version":1}'
  stdout: {json: {/0/items/0/topic: moved}}

- name: "three brokers: plan"
  tool: reassign plan
  args: "--topic moved --save {data}/plan.json -o json"
  shows: [4 replicas, nothing was changed yet]
  stdout: {json: {/0/kind: MoveList, /0/items/0/topic: moved, /0/items/0/currentReplicas: [0, 1]}}

- name: "three brokers: a plan that was not executed fails verification"
  tool: reassign verify
  args: "{data}/plan.json"
  exit: 3
  shows: [different]

- name: "three brokers: execute the plan"
  tool: reassign execute
  args: "{data}/plan.json --save-current {data}/back.json --throttle 50MB --wait --timeout 60s"
  shows: [throttled to 50000000 bytes per second per broker, reassignment completed, throttles removed]

- name: "three brokers: the executed plan passes verification"
  tool: reassign verify
  args: "{data}/plan.json -o json"
  stdout: {json: {/0/kind: ReassignmentList, /0/items/0/state: done, /0/items/0/bytesLeft: 0}}

- name: "three brokers: nothing is left to plan"
  tool: reassign plan
  args: --topic moved
  shows: [nothing to reassign]

- name: "three brokers: the records have moved too"
  tool: consume
  args: moved --from-beginning --exit-at-end
  stdout: {lines: 3}

- name: "three brokers: roll back"
  tool: reassign execute
  args: "{data}/back.json --wait"
  shows: [reassignment completed]

- name: "three brokers: change the replication factor"
  tool: reassign execute
  args: --topic moved --replication-factor 3 --wait
  shows: [moving 6 partitions, reassignment completed]

- name: "three brokers: more replicas than brokers"
  tool: reassign plan
  args: --topic moved --replication-factor 4
  exit: 1
  shows: [moved-0 needs 4 replicas]

- name: "three brokers: an election that is not needed"
  tool: elect
  args: "careful:0"
  shows: [careful 0 2 not needed]

- name: "three brokers: all partitions are healthy"
  tool: topics describe
  args: --under-replicated --under-min-isr --unavailable
  stdout: {lines: 0}

- name: "one stopped: it is fenced"
  tool: nodes list
  args: -o json
  stdout: {json: {/0/items/2/fenced: true, /0/items/2/leaders: 0}}

- name: "one stopped: unavailable"
  tool: topics describe
  args: --unavailable -o name
  exit: 3
  stdout: {lines: 1}
  shows: [topic/lonely]

- name: "one stopped: under-replicated"
  tool: topics describe
  args: --under-replicated -o name
  exit: 3
  shows: [topic/orders, topic/careful]

- name: "one stopped: under min ISR"
  tool: topics describe
  args: --under-min-isr -o json
  exit: 3
  stdout: {json: {/0/items/0/name: careful, /0/items/0/partitions/0/partition: 0}}

- name: "one stopped: at min ISR"
  tool: topics describe
  args: careful --at-min-isr -o json
  exit: 3
  stdout: {json: {/0/items/0/partitions/0/partition: 1}}

- name: "one stopped: a producer gives up on a partition without a leader"
  tool: produce
  args: lonely --request-timeout 3s
  input: one
  exit: 124
  shows: [partition lonely-0 did not acknowledge within 3s (it has no leader), "try: ottla topics describe --unhealthy"]

- name: "one stopped: a consumer gives up on a partition without a leader"
  tool: consume
  args: lonely --offset 0 --request-timeout 3s
  exit: 124
  shows: ["partition lonely-0: LEADER_NOT_AVAILABLE", "try: ottla topics describe --unhealthy"]

- name: "one stopped: a plan with the fenced broker is rejected"
  tool: reassign plan
  args: --all-topics
  exit: 1
  shows: [broker 2 is fenced, --without 2]

- name: "one stopped: an unclean election needs --accept-data-loss"
  tool: elect
  args: --all-topics --unclean
  shows: [nothing was changed, lonely 0 2 2]

- name: "one stopped: it is not unregistered while it has the only replica"
  tool: nodes unregister
  args: "2"
  exit: 3
  shows: [the last in-sync replica of 1 of them]

- name: "one stopped: a topic to reassign to the stopped broker"
  tool: topics create
  args: "waiting --replica-assignment 0"

- name: "one stopped: waiting for the reassignment times out"
  tool: reassign execute
  args: "{data}/waiting.json --wait --timeout 1s"
  exit: 124
  shows: [moving 1 partition, did not finish moving]

- name: "one stopped: an ongoing reassignment is also throttled and waited for"
  tool: reassign execute
  args: "{data}/waiting.json --throttle 50MB --wait --timeout 1s"
  exit: 124
  shows: [moving 1 partition, did not finish moving]

- name: "one stopped: the throttle lists the source and target replicas"
  tool: configs describe
  args: topic waiting
  shows: ["leader.replication.throttled.replicas 0:0 DYNAMIC", "follower.replication.throttled.replicas 0:2 DYNAMIC"]

- name: "one stopped: status"
  tool: reassign status
  args: -o json
  stdout: {json: {/0/items/0/topic: waiting, /0/items/0/state: moving, /0/items/0/missing: [2]}}

- name: "one stopped: cancel"
  tool: reassign cancel
  args: --all-topics
  shows: [waiting-0 reverts to its original replicas]

- name: "one stopped: nothing is left to cancel"
  tool: reassign cancel
  args: --all-topics
  shows: [no matching reassignment is in progress]

- name: "all back: a preferred election restores its leadership"
  tool: elect
  args: --all-topics -o json
  stdout: {json: {/0/kind: ElectionList, /0/items/0/topic: careful, /0/items/0/leader: 2, /0/items/0/result: elected}}

- name: "all back: a second election is not needed"
  tool: elect
  args: --all-topics
  shows: [no partition needs an election]
