# Calls of kafka-acls, kafka-configs and ottla on the secured broker of `cargo verify security`, in order. The
# placeholders are client.properties files and listener addresses; see e2e/src/stages/security/security/tools.rs.

- name: "kafka-configs: creates a SCRAM user"
  tool: configs
  args: --command-config {admin} --alter --user bob --add-config SCRAM-SHA-256=[iterations=8192,password=bob-secret]
- name: "kafka-configs: creates the user with a quota"
  tool: configs
  args: --command-config {admin} --alter --user slow --add-config SCRAM-SHA-512=[password=slow-secret]
- name: "kafka-configs: sets a user's quotas"
  tool: configs
  args: --command-config {admin} --alter --user slow --add-config producer_byte_rate=1024,consumer_byte_rate=2048
- name: "kafka-configs: describes credentials and quotas"
  tool: configs
  args: --command-config {admin} --describe --entity-type users
  shows: [SCRAM-SHA-256=iterations=8192, producer_byte_rate=1024, consumer_byte_rate=2048, "'alice'"]
  hides: [secret]
- name: "kafka-configs: removes a quota"
  tool: configs
  args: --command-config {admin} --alter --user slow --delete-config consumer_byte_rate
- name: "kafka-acls: allows a producer"
  tool: acls
  args: --command-config {admin} --add --allow-principal User:slow --producer --topic app.shared
- name: "kafka-acls: allows a consumer by prefix"
  tool: acls
  args: --command-config {admin} --add --allow-principal User:bob --consumer --topic priv --group priv --resource-pattern-type prefixed
- name: "kafka-acls: lists the ACLs that match a topic"
  tool: acls
  args: --command-config {admin} --list --topic private --resource-pattern-type match
  shows: ["name=priv, patternType=PREFIXED", "principal=User:bob, host=*, operation=READ, permissionType=ALLOW"]
  hides: ["User:slow"]
- name: "kafka-acls: needs rights on the cluster"
  tool: acls
  args: --command-config {bob} --list
  exit: 1
  shows: [ClusterAuthorizationException]
- name: "ottla: a new user sees the topics of its ACLs"
  tool: ottla
  args: topics list --command-config {bob}
  shows: [private]
  hides: [app.shared]
- name: "kafka-acls: removes ACLs"
  tool: acls
  args: --command-config {admin} --remove --force --topic priv --resource-pattern-type prefixed
- name: "ottla: removed ACLs hide the topic"
  tool: ottla
  args: topics list --command-config {bob}
  hides: [private]
- name: "kafka-configs: deletes a credential"
  tool: configs
  args: --command-config {admin} --alter --user bob --delete-config SCRAM-SHA-256
- name: "ottla: a deleted user is refused"
  tool: ottla
  args: topics list --command-config {bob}
  exit: 1
  shows: [SCRAM-SHA-256]

- {name: "ottla: TLS", tool: ottla, args: "topics list --command-config {tls}", shows: [private]}
- {name: "ottla: a client certificate", tool: ottla, args: "topics list --command-config {certificate}", shows: [app.shared], hides: [private]}
- {name: "ottla: PLAIN", tool: ottla, args: "topics list --command-config {PLAIN}", shows: [app.shared], hides: [private]}
- {name: "ottla: SCRAM-SHA-256", tool: ottla, args: "topics list --command-config {SCRAM-SHA-256}", shows: [app.shared], hides: [private]}
- {name: "ottla: SCRAM-SHA-512", tool: ottla, args: "topics list --command-config {SCRAM-SHA-512}", shows: [app.shared], hides: [private]}
- {name: "ottla: OAUTHBEARER", tool: ottla, args: "topics list --command-config {OAUTHBEARER}", shows: [app.shared], hides: [private]}

- name: "ottla: a wrong password is an error that says so"
  tool: ottla
  args: topics list --command-config {wrong-password}
  exit: 1
  shows: [cannot authenticate, password]
- name: "ottla: plaintext to a TLS port is an error that says so"
  tool: ottla
  args: topics list -b {SSL} --request-timeout 10s
  exit: 1
  shows: [TLS]
- name: "ottla: a missing login is an error that says so"
  tool: ottla
  args: topics list -b {SASL_PLAINTEXT} --request-timeout 10s
  exit: 1
  shows: [SASL]
- name: "ottla: a missing login over TLS is an error that says so"
  tool: ottla
  args: topics list -b {SASL_SSL} --command-config {tls} --request-timeout 10s
  exit: 1
  shows: [SASL]
- name: "ottla: a missing client certificate is an error that says so"
  tool: ottla
  args: topics list --command-config {no-certificate} --request-timeout 10s
  exit: 1
  shows: [certificate]
- name: "ottla: a certificate of another CA is refused"
  tool: ottla
  args: topics list --command-config {foreign-certificate} --request-timeout 10s
  exit: 1
  shows: [certificate]
  hides: [app.shared]

- name: "ottla users: creates a user"
  tool: ottla
  args: users set carol --command-config {admin}
  input: "carol-secret\n"
- name: "ottla users: lists those of storage format and kafka-configs too"
  tool: ottla
  args: users list --command-config {admin}
  shows: [alice, carol, slow, SCRAM-SHA-512]
  hides: [bob, secret]
- name: "ottla acls: allows a consumer"
  tool: ottla
  args: acls add --allow carol --consumer --topic private --group carol --command-config {admin}
- name: "ottla acls: lists a principal's"
  tool: ottla
  args: acls list --principal carol --command-config {admin}
  shows: ["User:carol", private]
  hides: [alice]
- name: "kafka-acls: lists what ottla added"
  tool: acls
  args: --command-config {admin} --list --group carol
  shows: ["principal=User:carol, host=*, operation=READ, permissionType=ALLOW"]
- name: "ottla: the user logs in and sees its topic"
  tool: ottla
  args: topics list --command-config {carol}
  shows: [private]
  hides: [app.shared]
- name: "ottla acls: needs rights on the cluster"
  tool: ottla
  args: acls add --allow carol --operation all --cluster --command-config {carol}
  exit: 1
  shows: [CLUSTER_AUTHORIZATION_FAILED]
- name: "ottla acls: removes ACLs"
  tool: ottla
  args: acls remove --allow carol --consumer --topic private --group carol --command-config {admin}
- name: "ottla acls: the removed ones are not listed"
  tool: ottla
  args: acls list --command-config {admin}
  shows: ["User:alice"]
  hides: [carol]
- name: "ottla perf: names the permissions that it needs"
  tool: ottla
  args: perf --command-config {carol}
  exit: 1
  shows: ["--operation create,write,read,delete --topic ottla-perf- --prefix"]
- name: "ottla perf: those are granted"
  tool: ottla
  args: acls add --allow carol --operation create,write,read,delete --topic ottla-perf- --prefix --command-config {admin}
- name: "ottla perf: the broker has them"
  tool: ottla
  args: acls list --command-config {admin}
  shows: [ottla-perf-]
- name: "ottla perf: they are enough"
  tool: ottla
  args: perf --warm-up 0 --duration 100ms --command-config {carol}
  shows: [writing at most 1.0 GiB, " 0 failed", deleted topic ottla-perf-]
- name: "ottla quotas: sets a quota"
  tool: ottla
  args: quotas set --user carol consumer_byte_rate=4096 --command-config {admin}
- name: "ottla quotas: lists those of kafka-configs too"
  tool: ottla
  args: quotas list --command-config {admin}
  shows: [carol, "4096", slow, "1024"]
  hides: ["2048"]
- name: "ottla quotas: removes a quota"
  tool: ottla
  args: quotas remove --user carol consumer_byte_rate --command-config {admin}
- name: "ottla users: deletes a user"
  tool: ottla
  args: users delete carol --command-config {admin}
- name: "kafka-configs: nothing is left of that user"
  tool: configs
  args: --command-config {admin} --describe --entity-type users
  shows: [slow]
  hides: [carol]
