about: >-
  All its tests that use a broker, with their subtests, once with each group protocol. Those that need SASL, TLS or a
  cluster without topic auto-creation get one. Tests that use only the client or its mock cluster are not counted.
# The timeouts are generous, because many tests run at once. The controllers use mutual TLS: until the ACLs are loaded
# only super users are authorized, and the tests of ACLs need an anonymous user that is not one.
settings: |
  broker.session.timeout.ms=30000
  broker.heartbeat.interval.ms=2000
  controller.quorum.fetch.timeout.ms=20000
  controller.quorum.election.timeout.ms=5000
  min.insync.replicas=1
  listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SSL,SASL:SASL_PLAINTEXT,TLS:SSL
  ssl.client.auth=required
  super.users=User:CN=broker
  group.initial.rebalance.delay.ms=0
  authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
  allow.everyone.if.no.acl.found=true
clusters:
  # Each group protocol has its own clusters, because the tests of regular expressions would match each other's topics.
  - settings: &racks |
      broker.rack=RACK{id}
      replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector
    concurrency: 6
    runs:
      - name: classic
        # -L leaves out the tests without a broker. With CI set, a missed timing is only a warning.
        options: {arguments: [-L], env: &classic {CI: "true"}}
        # The slow tests come first.
        tests: &all [
          "0113", "0103", "0081", "0102", "0098", "0045", "0089", "0091", "0093", "0118", "0153", "0018",
          "0033", "0050", "0109", "0132", "0122", "0001", "0002", "0003", "0005", "0007", "0008", "0011", "0012",
          "0013", "0014", "0015", "0016", "0017", "0019", "0020", "0021", "0022", "0026", "0029", "0030",
          "0031", "0034", "0035", "0036", "0038", "0039", "0040", "0041", "0042", "0044", "0048", "0049",
          "0051", "0052", "0053", "0054", "0056", "0057", "0059", "0060", "0061", "0063", "0064", "0065",
          "0067", "0068", "0069", "0070", "0073", "0075", "0076", "0082", "0083", "0084", "0085", "0086",
          "0088", "0090", "0092", "0094", "0099", "0101", "0110", "0112", "0114", "0115", "0119", "0123", "0125",
          "0127", "0130", "0137", "0140"]

  - settings: *racks
    concurrency: 6
    runs:
      - name: consumer
        options: {arguments: [-L], env: &consumer {CI: "true", TEST_CONSUMER_GROUP_PROTOCOL: consumer}}
        tests: *all

  # With `required`, 0097 expects the TLS 1.2 alert that Java sends for a missing certificate.
  - settings: |
      listener.name.tls.ssl.client.auth=requested
    concurrency: 1
    runs:
      - name: latency
        options: {arguments: [-L], env: {CI: ""}}
        tests: ["0055"]
      - name: tls
        options:
          arguments: [-L]
          client: |
            metadata.broker.list={tls_bootstrap}
            security.protocol=SSL
            ssl.ca.location={secrets}/ca.pem
            ssl.certificate.location={secrets}/client.pem
            ssl.key.location={secrets}/client-encrypted.key
            ssl.key.password=client-secret
          env:
            SSL_client_auth: requested
            SSL_password: client-secret
            SSL_pkcs: "{secrets}/client.p12"
            SSL_pub_pem: "{secrets}/client.pem"
            SSL_pub_der: "{secrets}/client.der"
            SSL_priv_pem: "{secrets}/client-encrypted.key"
            SSL_priv_der: "{secrets}/client-key.der"
            SSL_all_cas_pem: "{secrets}/ca.pem"
            SSL_ca_der: "{secrets}/ca.der"
        tests: ["0097"]

  - settings: |
      auto.create.topics.enable=false
    concurrency: 3
    runs:
      - name: no-auto-create-classic
        options: {arguments: [-L, -s, noautocreate], env: *classic}
        tests: &no-auto-create ["0045", "0107", "0111"]
      - name: no-auto-create-consumer
        options: {arguments: [-L, -s, noautocreate], env: *consumer}
        tests: *no-auto-create

  # 0081 sets ACLs on the cluster, so the nodes must be super users, and two runs of it cannot share a cluster.
  # `linger.ms` keeps a backlog of requests from delaying a re-authentication.
  - settings: &sasl |
      super.users=User:CN=broker;User:ANONYMOUS
      connections.max.reauth.ms=15000
      sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER
      listener.name.sasl.oauthbearer.sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="broker";
      listener.name.sasl.oauthbearer.sasl.server.callback.handler.class=org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler
    concurrency: 1
    runs:
      - name: scram-classic
        options:
          arguments: [-L]
          client: &scram |
            metadata.broker.list={sasl_bootstrap}
            security.protocol=SASL_PLAINTEXT
            sasl.mechanism=SCRAM-SHA-512
            sasl.username=alice
            sasl.password=alice-secret
            linger.ms=250
          env: *classic
        tests: &sasl-tests ["0081", "0135", "0142"]
      - name: oauth
        options:
          arguments: [-L]
          client: |
            metadata.broker.list={sasl_bootstrap}
            security.protocol=SASL_PLAINTEXT
            sasl.mechanism=OAUTHBEARER
            enable.sasl.oauthbearer.unsecure.jwt=true
            sasl.oauthbearer.config=principal=alice scope=requiredScope
            linger.ms=250
          env: *classic
        tests: ["0142"]

  - settings: *sasl
    concurrency: 1
    runs:
      - name: scram-consumer
        options: {arguments: [-L], client: *scram, env: *consumer}
        tests: *sasl-tests
      - name: oidc
        options:
          arguments: [-L]
          wrapper: [python3, "{suite}/token_endpoint.py"]
          # The endpoint must be set: without it, the subtests for Azure would call the address of its metadata service.
          client: |
            metadata.broker.list={sasl_bootstrap}
            security.protocol=SASL_PLAINTEXT
            sasl.mechanism=OAUTHBEARER
            sasl.oauthbearer.method=oidc
            sasl.oauthbearer.client.id=alice
            sasl.oauthbearer.client.secret=alice-secret
            sasl.oauthbearer.token.endpoint.url=http://127.0.0.1:8080/valid
          env:
            CI: "true"
            no_proxy: 127.0.0.1
            VALID_OIDC_URL: http://127.0.0.1:8080/valid
            INVALID_OIDC_URL: http://127.0.0.1:8080/malformed
            EXPIRED_TOKEN_OIDC_URL: http://127.0.0.1:8080/expired
            OAUTHBEARER_CLIENT_PRIVATE_KEY: "{secrets}/client.key"
            OAUTHBEARER_CLIENT_PRIVATE_KEY_ENCRYPTED: "{secrets}/client-encrypted.key"
            OAUTHBEARER_CLIENT_PRIVATE_KEY_PASSWORD: client-secret
        tests: ["0126"]
exclusions:
  - test: 0028_long_topicnames
    reason: it fails on Apache Kafka 4.3.1 too; its topic's name is too long
  - test: "consumer: 0045_resubscribe_with_regex"
    reason: it fails on Apache Kafka 4.3.1 too; it expects the topics of a regular expression in a later assignment
  - test: "no-auto-create-consumer: 0045_subscribe_update_topic_remove"
    reason: it fails on Apache Kafka 4.3.1 too; it expects an eager rebalance
  - test: "no-auto-create-consumer: 0045_subscribe_update_non_exist_and_partchange"
    reason: it fails on Apache Kafka 4.3.1 too; it expects an eager rebalance
  - test: "consumer: 0045_subscribe_many_updates"
    reason: >-
      it meets a fault of the client, which stays in the join state `steady` after an unsubscribe during a
      revocation; with 5 ms between the calls it stalls on Apache Kafka 4.3.1 too, in 4 of 4 runs
  - test: 0047_partial_buf_tmout
    reason: librdkafka marks it as a known issue and does not run it; it produces until a request times out half sent
  - test: 0077_compaction
    reason: it fails on Apache Kafka 4.3.1 too; its `segment.bytes` is below the minimum of 1 MiB
  - test: "classic: 0081_admin/do_test_DescribeConsumerGroups_with_authorized_ops 0081_admin#consumer-76 DescribeConsumerGroups with main queue, request_timeout 1500"
    reason: &needs-sasl it skips itself without SASL; the runs with SCRAM include it
  - test: "classic: 0081_admin/do_test_DescribeConsumerGroups_with_authorized_ops 0081_admin#consumer-76 DescribeConsumerGroups with temp queue, request_timeout 1500"
    reason: *needs-sasl
  - test: "consumer: 0081_admin/do_test_DescribeConsumerGroups_with_authorized_ops 0081_admin#consumer-68 DescribeConsumerGroups with main queue, request_timeout 1500"
    reason: *needs-sasl
  - test: "consumer: 0081_admin/do_test_DescribeConsumerGroups_with_authorized_ops 0081_admin#consumer-68 DescribeConsumerGroups with temp queue, request_timeout 1500"
    reason: *needs-sasl
  - test: 0092_mixed_msgver
    reason: it skips itself on every broker since Apache Kafka 4.0, which removed message format 1
  - test: 0129_fetch_aborted_msgs
    reason: it fails on Apache Kafka 4.3.1 too; its `segment.bytes` is below the minimum of 1 MiB
  - test: 0139_offset_validation_mock
    reason: it uses only librdkafka's mock cluster
  - test: 0150_telemetry_mock
    reason: it uses only librdkafka's mock cluster
