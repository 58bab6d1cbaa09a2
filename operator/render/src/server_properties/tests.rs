//! Golden texts: a change here changes the configuration of every node.

use api::{AnyResource, KafkaCluster, read_documents};
use model::NodeId;

use super::*;
use crate::Address;

fn cluster(config: &str) -> KafkaCluster {
    let text = format!(
        "apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {{name: demo}}
spec:
  pools:
  - {{name: nodes, roles: [broker, controller], replicas: 1, storage: {{size: 1Gi}}}}
  listeners:
  - {{name: external, port: 9094, type: nodeport}}
  - {{name: internal, port: 9092, type: internal}}
  config: {config}
"
    );
    let documents = read_documents("f.yaml", &text).expect("a good file");
    match documents.into_iter().next().expect("one document").resource {
        AnyResource::KafkaCluster(cluster) => cluster,
        other => panic!("{other:?}"),
    }
}

fn spec(config: &str) -> NodeSpec {
    let cluster = cluster(config);
    NodeSpec::for_pool(&cluster, &cluster.spec.pools[0])
}

fn facts() -> LocalFacts {
    let at = |port| ListenerFacts {
        bind: Address::new("127.0.0.1", port),
        advertised: Address::new("localhost", port),
    };
    let listeners = [("internal", at(9092)), ("external", at(9094)), ("controller", at(9093))];
    LocalFacts {
        peer_domain: None,
        token_key: None,
        started_ms: None,
        reloads_addresses: false,
        certificates: None,
        listener_paths: crate::ListenerPaths::for_pod(),
        node_id: NodeId(0),
        log_dirs: vec!["/var/lib/demo".to_owned()],
        listeners: listeners.map(|(name, at)| (name.to_owned(), at)).into(),
        controllers: vec![Address::new("127.0.0.1", 9093)],
        rack: None,
        http: Some(Address::new("127.0.0.1", 9095)),
    }
}

#[test]
fn one_node() {
    let text = server_properties(&spec("{}"), &facts()).unwrap();
    let expected = "\
# Node 0 of cluster demo. Written by Ottla: change the KafkaCluster instead, this file is written anew.

# What the node is and where it is found.
process.roles=broker,controller
node.id=0
listeners=EXTERNAL://127.0.0.1:9094,INTERNAL://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093
advertised.listeners=EXTERNAL://localhost:9094,INTERNAL://localhost:9092,CONTROLLER://localhost:9093
listener.security.protocol.map=EXTERNAL:PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT
inter.broker.listener.name=INTERNAL
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=127.0.0.1:9093
log.dirs=/var/lib/demo
ottla.http.listener=127.0.0.1:9095

# Recommended for this cluster; spec.config overrides it.
offsets.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
share.coordinator.state.topic.replication.factor=1
transaction.state.log.min.isr=1
transaction.state.log.replication.factor=1
";
    assert_eq!(text, expected);
}

#[test]
fn user_config_overrides_recommendations_but_not_derived_keys() {
    let mut spec = spec(
        r#"{offsets.topic.replication.factor: 7, num.partitions: 3, auto.create.topics.enable: "false"}"#,
    );

    // Validation rejects this key in a resource, but a spec from another source may still have it.
    spec.config.insert("node.id".to_owned(), "9".to_owned());
    let text = server_properties(&spec, &LocalFacts { http: None, ..facts() }).unwrap();
    let (_, rest) = text.split_once("log.dirs=/var/lib/demo\n").expect("no HTTP endpoint");
    let expected = "
# From spec.config.
auto.create.topics.enable=false
num.partitions=3
offsets.topic.replication.factor=7

# Recommended for this cluster; spec.config overrides it.
share.coordinator.state.topic.min.isr=1
share.coordinator.state.topic.replication.factor=1
transaction.state.log.min.isr=1
transaction.state.log.replication.factor=1
";
    assert_eq!(rest, expected);
    assert_eq!(text.matches("node.id=").count(), 1);
}

#[test]
fn a_broker_has_a_rack_and_a_controller_none() {
    let facts = LocalFacts { rack: Some("eu-west-1a".to_owned()), ..facts() };
    let mut spec = spec("{}");
    let mut racks = |roles: &[NodeRole]| {
        spec.roles = roles.iter().copied().collect();
        server_properties(&spec, &facts).unwrap().matches("\nbroker.rack=eu-west-1a\n").count()
    };
    assert_eq!(racks(&[NodeRole::Broker, NodeRole::Controller]), 1);
    assert_eq!(racks(&[NodeRole::Controller]), 0);
}

#[test]
fn larger_clusters_get_more_replicas_and_roles_can_be_separate() {
    let mut spec = spec("{}");
    let mut expect = |brokers: u32, replicas: u32, in_sync: u32| {
        spec.broker_count = brokers;
        let text = server_properties(&spec, &facts()).unwrap();
        assert!(text.contains(&format!("\noffsets.topic.replication.factor={replicas}\n")), "{text}");
        assert!(text.contains(&format!("\ntransaction.state.log.min.isr={in_sync}\n")), "{text}");
    };
    expect(2, 2, 1);
    expect(3, 3, 2);
    expect(100, 3, 2);
    spec.roles = [NodeRole::Controller].into();

    let text = server_properties(&spec, &facts()).unwrap();
    assert!(text.contains("\nlisteners=CONTROLLER://127.0.0.1:9093\n"), "{text}");
    assert!(!text.contains("inter.broker.listener.name"), "{text}");

    spec.roles = [NodeRole::Broker].into();
    let text = server_properties(&spec, &facts()).unwrap();
    assert!(text.contains("\nlisteners=EXTERNAL://127.0.0.1:9094,INTERNAL://127.0.0.1:9092\n"), "{text}");
}

#[test]
fn inconsistent_specs_and_facts_are_rejected() {
    let check = |change: fn(&mut NodeSpec, &mut LocalFacts), expected: RenderError| {
        let mut spec = spec("{}");
        let mut facts = facts();
        change(&mut spec, &mut facts);
        assert_eq!(server_properties(&spec, &facts), Err(expected));
    };
    check(|_, facts| drop(facts.listeners.remove("external")), RenderError::NoAddress("external".into()));
    check(|_, facts| drop(facts.listeners.remove("controller")), RenderError::NoAddress("controller".into()));
    check(|_, facts| facts.controllers.clear(), RenderError::NoController);
    check(|_, facts| facts.log_dirs.push("/a,b".into()), RenderError::LogDir("/a,b".into()));
    check(|spec, _| spec.roles.clear(), RenderError::Empty("role"));
    check(|spec, _| spec.listeners.clear(), RenderError::Empty("listener"));
}

#[test]
fn texts_are_escaped_as_java_unescapes_them() {
    assert_eq!(escaped("C:\\new dir\n", false), "C:\\\\new dir\\n");
    assert_eq!(escaped(" a b", false), "\\ a b");
    assert_eq!(escaped("a b=c:d#e!", true), "a\\ b\\=c\\:d\\#e\\!");
    assert_eq!(escaped("é😀", false), "\\u00e9\\ud83d\\ude00");
}

/// The spec of the sample that has every security field, and facts for it.
fn secured() -> (NodeSpec, LocalFacts) {
    sample(include_str!("../../../../e2e/data/valid/secured.yaml"))
}

fn sample(manifest: &str) -> (NodeSpec, LocalFacts) {
    let documents = read_documents("f.yaml", manifest).unwrap();
    let AnyResource::KafkaCluster(cluster) = &documents[0].resource else { panic!("a cluster") };
    let spec = NodeSpec::for_pool(cluster, &cluster.spec.pools[0]);
    let mut facts = LocalFacts { certificates: Some(CertificateFiles::from_dir("/nodes")), ..facts() };
    let at = facts.listeners["internal"].clone();
    let names = spec.listeners.iter().cloned().chain([REPLICATION_LISTENER.to_owned()]);
    facts.listeners.extend(names.map(|name| (name, at.clone())));
    (NodeSpec::from_json(&spec.to_json()).unwrap(), facts)
}

#[test]
fn secured_listeners_and_the_authorizer() {
    let (spec, facts) = secured();
    let text = server_properties(&spec, &facts).unwrap();
    let protocols = "=SCRAM:SASL_SSL,SCRAM256:SASL_PLAINTEXT,PLAIN:SASL_SSL,MUTUAL:SSL,OAUTH:SASL_SSL,REPLICATION:SSL,CONTROLLER:SSL\n";
    assert!(text.contains(protocols), "{text}");
    assert!(text.contains("\nottla.internal.listeners=REPLICATION,CONTROLLER\n"), "{text}");

    let expected = "
listener.name.mutual.ssl.keystore.type=PEM
listener.name.mutual.ssl.keystore.location=/etc/ottla-listeners/mutual.pem
listener.name.mutual.ssl.client.auth=required
listener.name.mutual.ssl.truststore.type=PEM
listener.name.mutual.ssl.truststore.location=/etc/ottla-listeners/mutual-clients.crt
listener.name.mutual.ottla.ssl.refused.serials.location=/etc/ottla-refused-certificates/serials
listener.name.oauth.ssl.keystore.type=PEM
listener.name.oauth.ssl.keystore.location=/etc/ottla-listeners/oauth.pem
listener.name.oauth.ssl.client.auth=none
listener.name.oauth.sasl.enabled.mechanisms=OAUTHBEARER
listener.name.oauth.sasl.oauthbearer.jwks.endpoint.url=https://id.example.com:8443/realms/main/certs?v=1
listener.name.oauth.sasl.oauthbearer.expected.issuer=https://id.example.com/realms/main
listener.name.oauth.sasl.oauthbearer.expected.audience=kafka
listener.name.oauth.sasl.oauthbearer.sub.claim.name=preferred_username
listener.name.oauth.ottla.sasl.oauthbearer.jwks.truststore.location=/etc/ottla-listeners/oauth-jwks.crt
listener.name.plain.ssl.keystore.type=PEM
listener.name.plain.ssl.keystore.location=/etc/ottla-listeners/plain.pem
listener.name.plain.ssl.client.auth=none
listener.name.plain.sasl.enabled.mechanisms=PLAIN
listener.name.plain.ottla.sasl.plain.scram.credentials=true
listener.name.scram.ssl.keystore.type=PEM
listener.name.scram.ssl.keystore.location=/etc/ottla-listeners/scram.pem
listener.name.scram.ssl.client.auth=none
listener.name.scram.sasl.enabled.mechanisms=SCRAM-SHA-512
listener.name.scram256.sasl.enabled.mechanisms=SCRAM-SHA-256
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:CN=ops, O=Example;User:Zo\\u00eb;User:admin
allow.everyone.if.no.acl.found=false
ottla.authorizer.enforce=false

";
    assert!(text.contains(expected), "{text}");
}

#[test]
fn a_minimum_tls_version_and_an_unverified_audience() {
    let (spec, facts) = sample(include_str!("../../../../e2e/data/valid/tls-versions-and-any-audience.yaml"));
    let text = server_properties(&spec, &facts).unwrap();
    let is_relevant = |line: &&str| line.contains("ssl.enabled.protocols") || line.contains("audience");
    let mut lines: Vec<&str> = text.lines().filter(is_relevant).collect();
    lines.sort_unstable();
    let expected = [
        "listener.name.newer.ssl.enabled.protocols=TLSv1.3",
        "listener.name.oauth.sasl.oauthbearer.allow.unverified.audience=true",
        "ssl.enabled.protocols=TLSv1.2,TLSv1.3",
    ];
    assert_eq!((spec.version, &lines[..]), (3, &expected[..]));
}

#[test]
fn the_checks_of_claims_need_a_node_that_knows_them() {
    let manifests = include_str!("../../../../e2e/data/valid/groups.yaml");
    let (spec, facts) = sample(manifests.split("---").next().unwrap());
    let text = server_properties(&spec, &facts).unwrap();

    assert_eq!(spec.version, 8);
    for line in [
        r#"groups.claim=["https://example.com/claims","groups"]"#,
        "token.type=Bearer",
        "sub.fallback.claim.name=client_id",
        "sub.fallback.prefix=client-",
        "required.claims=[{",
    ] {
        assert!(
            text.contains(&format!("listener.name.oauth.ottla.sasl.oauthbearer.{line}")),
            "{line}: {text}"
        );
    }
}

#[test]
fn listeners_without_the_newer_fields_keep_their_node_spec() {
    let json = secured().0.to_json();
    let oauth = r#""oauth":{"tls":true,"authentication":"oauth","oauth":{"jwksUrl":"https://id.example.com:8443/realms/main/certs?v=1","issuer":"https://id.example.com/realms/main","audience":"kafka","userNameClaim":"preferred_username","hasCa":true}}"#;
    assert!(json.starts_with(r#"{"version":2,"#) && json.contains(oauth), "{json}");
}

#[test]
fn a_secured_node_is_never_rendered_with_less() {
    let (spec, facts) = secured();
    let without = LocalFacts { certificates: None, ..facts };
    assert_eq!(server_properties(&spec, &without), Err(RenderError::NoCertificates));
    let newer = spec.to_json().replace(r#""enforce""#, r#""later":true,"enforce""#);
    assert!(NodeSpec::from_json(&newer).is_err());
}

#[test]
fn the_configuration_page_has_the_recommended_values() {
    let by_size = [1, 2, 3].map(|broker_count| recommended(&NodeSpec { broker_count, ..spec("{}") }));
    let mut rows = String::new();
    for key in by_size[2].keys() {
        let values = by_size.each_ref().map(|values| values.get(key).map_or("–", String::as_str));
        rows += &format!("| `{key}` | {} |\n", values.join(" | "));
    }
    let page = std::fs::read_to_string("../../docs/reference/configuration.md").unwrap();
    assert!(
        page.contains(&format!("---|\n{rows}\n")),
        "CLUSTER_DEFAULTS in broker/server/tests/configuration_page.rs needs these rows:\n{rows}"
    );
}

#[test]
fn tokens_add_scram_without_passwords_to_a_kerberos_listener() {
    let mut cluster = cluster("{}");
    let logins = [r#"{"type":"kerberos","realm":"CORP"}"#, r#"{"type":"scram-sha-512"}"#];
    for (listener, login) in cluster.spec.listeners.iter_mut().zip(logins) {
        listener.authentication = serde_json::from_str(login).unwrap();
    }
    cluster.spec.delegation_tokens = Some(api::DelegationTokens { enabled: None });
    let spec = NodeSpec::for_pool(&cluster, &cluster.spec.pools[0]);
    let mut facts = facts();
    facts.certificates = Some(CertificateFiles::from_dir("/c"));
    facts.listeners.insert(REPLICATION_LISTENER.to_owned(), facts.listeners["internal"].clone());
    facts.listener_paths.dir = "/a\"b".to_owned();
    assert_eq!((spec.version, server_properties(&spec, &facts)), (4, Err(RenderError::NoTokenKey)));

    facts.token_key = crate::TokenKey::parse(b"hunter2\n");
    let expected = r#"
listener.name.external.sasl.enabled.mechanisms=GSSAPI,SCRAM-SHA-512,SCRAM-SHA-256
listener.name.external.ottla.sasl.scram.tokens.only=true
listener.name.external.sasl.kerberos.service.name=kafka
listener.name.external.sasl.kerberos.principal.to.local.rules=DEFAULT
listener.name.external.gssapi.sasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true keyTab="/a\\"b/external.keytab" principal="*" ottla.realm="CORP";
listener.name.internal.sasl.enabled.mechanisms=SCRAM-SHA-512
delegation.token.secret.key=hunter2
"#;
    let text = server_properties(&spec, &facts).unwrap();
    assert!(text.contains(expected) && !format!("{facts:?}").contains("hunter2"), "{text}");
}

#[test]
fn a_proxy_and_a_kms_key() {
    let (spec, facts) = sample(include_str!("../../../../e2e/data/valid/remote-proxy-and-kms-key.yaml"));
    let text = server_properties(&spec, &facts).unwrap();

    assert_eq!(spec.version, 7);
    for line in [
        "ottla.remote.proxy.url=http://[fd00::1]:3128",
        "ottla.remote.proxy.credentials.location=/etc/ottla-remote/proxy",
        "ottla.remote.kms.key=arn:aws:kms:eu-west-1:111122223333:alias/records",
    ] {
        assert!(text.contains(line), "{text}");
    }
}

#[test]
fn fsync_durability_reaches_only_brokers_and_no_older_agent_ignores_it() {
    let mut cluster = cluster("{}");
    assert!(!server_properties(&spec("{}"), &facts()).unwrap().contains("durability"));

    cluster.spec.durability = Some(api::Durability::Fsync);
    let broker = NodeSpec::for_pool(&cluster, &cluster.spec.pools[0]);
    assert_eq!(broker.version, 7);
    assert!(server_properties(&broker, &facts()).unwrap().contains("\nottla.durability=fsync\n"));

    cluster.spec.pools[0].roles.retain(|role| *role == api::Role::Controller);
    assert!(!NodeSpec::for_pool(&cluster, &cluster.spec.pools[0]).fsync);
}

#[test]
fn the_bucket_transport_reaches_only_brokers_and_no_older_agent_ignores_it() {
    let (broker, facts) = sample(include_str!("../../../../e2e/data/valid/zones.yaml"));
    let text = server_properties(&broker, &facts).unwrap();
    assert_eq!(broker.version, 9);
    assert!(text.contains("\nottla.transport.enable=true\nottla.transport.url=s3://packs/zones\n"), "{text}");

    let mut cluster = cluster("{}");
    cluster.spec.bucket_transport = Some(api::BucketTransport::default());
    cluster.spec.pools[0].roles.retain(|role| *role == api::Role::Controller);
    let controller = NodeSpec::for_pool(&cluster, &cluster.spec.pools[0]);
    assert_eq!((controller.version, controller.transport), (1, None));
}
