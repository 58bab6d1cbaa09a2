//! Secured listeners and authorization: what pods get, when they restart, and when nothing is rolled out.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use jiff::{SignedDuration, Timestamp};

use super::*;
use crate::objects::pki::{CertificateInfo, CertifiedKey, Usage};

pub(super) const SCRAM: &str = "tls: true, authentication: {type: scram-sha-512}";
pub(super) const MUTUAL: &str = "tls: true, authentication: {type: tls}";
const OWN: &str = "tls: true, certificate: {secretName: own}";

/// A cluster whose listener `apps` has these fields, and whose spec has these further lines.
pub(super) fn cluster(listener: &str, more: &str) -> KafkaCluster {
    let kind = if listener.contains("nodeport") { "" } else { "type: internal," };
    parse(&format!(
        "apiVersion: ottla.dev/v1alpha1\nkind: KafkaCluster\nmetadata: {{name: demo}}\nspec:\n  pools:\n  - {{name: nodes, \
         roles: [broker, controller], replicas: 1, storage: {{size: 1Gi}}}}\n  listeners:\n  - {{name: apps, port: 9093, \
         {kind} {listener}}}\n  - {{name: plain, port: 9092, type: internal}}\n  {more}\n"
    ))
}

impl World {
    /// A cluster that has not been reconciled.
    pub(super) fn secured(cluster: KafkaCluster) -> Self {
        let mut world = Self::new(cluster);
        world.facts.now = "2026-01-01T00:00:00Z".to_owned();
        world
    }

    /// A cluster whose pod is ready.
    pub(super) fn serving(cluster: KafkaCluster) -> Self {
        let mut world = Self::secured(cluster);
        world.settle();
        world.start_secured_pod();
        world.settle();
        assert_eq!(world.health(), "True Ready -", "{}", world.message());
        world
    }

    pub(super) fn start_secured_pod(&mut self) {
        self.start_pod("demo");
        self.facts.configs.as_mut().unwrap().known_keys.insert("ottla.internal.listeners".to_owned(), None);
    }

    /// Starts the pod with a broker of release 0.4.0, and reconciles.
    pub(super) fn start_pod_of_0_4(&mut self) {
        self.start_secured_pod();
        let known_keys = &mut self.facts.configs.as_mut().unwrap().known_keys;
        known_keys.insert("errors.deadletterqueue.topic.name.prefix".to_owned(), None);
        self.settle();
    }

    /// One reconciliation, with the certificates of the listeners.
    pub(super) fn settle(&mut self) -> Plan {
        for _ in 0..12 {
            let CertificateStep { deletions, objects, problems } = certificate_step(&self.facts);
            if self.carry_out(&Plan { deletions, objects, ..Plan::default() }) {
                continue;
            }
            let plan = self.plan();
            if !self.carry_out(&plan) {
                self.facts.status = status(&self.facts, &plan, &Progress { problems, ..Progress::default() });
                return plan;
            }
        }
        panic!("the certificates do not settle");
    }

    pub(super) fn time(&self) -> Timestamp {
        self.facts.now.parse().unwrap()
    }

    /// Reconciles after some time; no pod may restart.
    pub(super) fn after_minutes(&mut self, minutes: i64) {
        self.facts.now = (self.time() + SignedDuration::from_mins(minutes)).to_string();
        assert_eq!(restarts(&self.settle()), [""; 0]);
    }

    pub(super) fn annotate(&mut self, name: &str, value: &str) {
        self.facts.cluster.metadata.annotations.insert(name.to_owned(), value.to_owned());
    }

    pub(super) fn bytes(&self, secret: &str, key: &str) -> Vec<u8> {
        let secret = self.get(Kind::Secret, secret);
        BASE64_STANDARD.decode(secret["data"][key].as_str().unwrap()).unwrap()
    }

    pub(super) fn entry(&self, secret: &str, key: &str) -> String {
        String::from_utf8(self.bytes(secret, key)).unwrap()
    }

    /// The certificate that the listener `apps` presents.
    pub(super) fn presented(&self) -> CertificateInfo {
        CertificateInfo::parse(&self.entry("demo-listeners", "apps.pem")).unwrap()
    }

    /// Creates a Secret that the cluster does not own.
    pub(super) fn give(&mut self, name: &str, entries: &[(&str, &str)]) {
        let data = entries.iter().map(|(key, text)| (*key, BASE64_STANDARD.encode(text)));
        self.put(Kind::Secret, name, json!({"metadata": {"name": name}, "data": BTreeMap::from_iter(data)}));
    }

    /// Puts a new certificate of a new CA into a Secret, and returns its serial number.
    pub(super) fn give_certificate(&mut self, name: &str, hosts: &[&str]) -> String {
        let ca = CertifiedKey::new_ca("company", self.time(), 1000).unwrap();
        let hosts: Vec<String> = hosts.iter().map(|host| (*host).to_owned()).collect();
        let leaf = ca.issue("kafka", Usage::Server(&hosts), self.time(), 90).unwrap();
        self.give(
            name,
            &[("tls.crt", &leaf.certificate), ("tls.key", &leaf.key), ("ca.crt", &ca.certificate)],
        );
        CertificateInfo::parse(&leaf.certificate).unwrap().serial
    }

    pub(super) fn has(&self, kind: Kind, name: &str) -> bool {
        self.facts.objects.contains_key(&ObjectId::new(kind, name))
    }

    pub(super) fn template(&mut self) -> Value {
        self.get(Kind::StatefulSet, "demo-nodes")["spec"]["template"].clone()
    }
}

#[test]
fn a_cluster_without_security_gets_no_further_object() {
    let world = World::secured(cluster("", "userNamespaces: [{namespace: shop, prefixes: [shop.]}]"));
    assert_eq!(certificate_ids(&world.facts), []);
    assert_eq!(certificate_step(&world.facts).objects, []);
}

#[test]
fn the_issued_certificate_covers_what_clients_dial_and_the_status_has_its_ca() {
    let world = World::serving(cluster(SCRAM, ""));
    let presented = world.presented();
    for host in ["demo-bootstrap", "demo-bootstrap.ns.svc", "demo-nodes-7.demo-pods.ns.svc"] {
        assert!(presented.covers(host), "{host}: {:?}", presented.names);
    }

    let ca = world.entry("demo-cluster-ca-cert", "ca.crt");
    assert!(presented.is_issued_by(&CertificateInfo::parse(&ca).unwrap()));
    let [apps, plain] = &world.facts.status.listeners[..] else { panic!() };
    assert_eq!(apps.security_protocol.as_deref(), Some("SASL_SSL"));
    assert_eq!(apps.sasl_mechanism.as_deref(), Some("SCRAM-SHA-512"));
    assert_eq!((&apps.certificates, apps.missing_names.len()), (&vec![ca], 0));
    assert_eq!((plain.security_protocol.as_deref(), plain.certificates.len()), (Some("PLAINTEXT"), 0));
    assert!(!world.has(Kind::Secret, "demo-clients-ca") && !needs_polling(&world.facts));
}

#[test]
fn no_pod_mounts_the_key_of_a_ca_and_the_nodes_trust_neither_ca() {
    let mut world = World::serving(cluster(MUTUAL, ""));
    let template = world.template();
    let volumes = template["spec"]["volumes"].as_array().unwrap().iter();
    let mounted: Vec<&str> = volumes.filter_map(|volume| volume["secret"]["secretName"].as_str()).collect();
    assert_eq!(mounted, ["demo-certificates", "demo-listeners"]);

    let files = world.get(Kind::Secret, "demo-listeners")["data"].as_object().unwrap().clone();
    let all: String = files.keys().map(|file| world.entry("demo-listeners", file)).collect();
    for ca in ["demo-cluster-ca", "demo-clients-ca"] {
        assert!(!all.contains(&world.entry(ca, "ca.key")));
        assert!(!world.entry("demo-certificates", "authorities.pem").contains(&world.entry(ca, "ca.crt")));
    }

    assert_eq!(world.entry("demo-listeners", "apps-clients.crt"), world.entry("demo-clients-ca", "ca.crt"));
    assert_ne!(world.entry("demo-cluster-ca", "ca.key"), world.entry("demo-clients-ca", "ca.key"));
}

#[test]
fn a_node_port_certificate_follows_the_pods_to_their_kubernetes_nodes() {
    let listener =
        "type: nodeport, tls: true, certificate: {alternativeNames: [kafka.example.com, '2001:db8:0::1']}";
    let mut world = World::serving(cluster(listener, ""));
    world.edit(Kind::Pod, "demo-nodes-0")["status"]["hostIP"] = json!("192.0.2.2");
    world.after_minutes(1);
    for host in ["192.0.2.1", "192.0.2.2", "kafka.example.com", "2001:db8::1"] {
        assert!(world.presented().covers(host), "{host}");
    }

    assert!(world.entry("demo-listeners", "apps.addresses").contains("\n192.0.2.2\n"));
    let serial = world.presented().serial;
    world.edit(Kind::Pod, "demo-nodes-0")["status"]["hostIP"] = json!("192.0.2.1");
    world.after_minutes(1);
    assert_eq!(world.presented().serial, serial);
}

#[test]
fn a_certificate_is_renewed_by_age_or_on_request_without_a_restart() {
    let mut world = World::serving(cluster(SCRAM, ""));
    let first = world.presented().serial;
    let template = world.template();
    world.after_minutes(179 * 24 * 60);
    assert_eq!(world.presented().serial, first);
    world.after_minutes(24 * 60);
    let second = world.presented().serial;
    assert_ne!(second, first);
    world.annotate(RENEW_CERTIFICATES, "1");
    world.facts.cluster.spec.paused = true;
    world.after_minutes(1);
    assert_ne!(world.presented().serial, second);
    assert_eq!(world.template(), template);

    world.edit(Kind::Secret, "demo-listeners")["metadata"]["resourceVersion"] = json!("7");
    let patches: Vec<Value> = world.plan().changes.into_iter().map(|change| change.patch.to_json()).collect();
    assert_eq!(patches, [json!({"metadata": {"annotations": {"ottla.dev/listener-files": "7"}}})]);
}

#[test]
fn a_secret_of_another_owner_is_never_written() {
    for name in [
        "demo-cluster-ca",
        "demo-cluster-ca-cert",
        "demo-clients-ca",
        "demo-clients-ca-cert",
        "demo-listeners",
    ] {
        let mut world = World::secured(cluster(MUTUAL, ""));
        world.give(name, &[("ca.crt", "theirs")]);
        let before = world.get(Kind::Secret, name);
        world.settle();
        assert_eq!(world.get(Kind::Secret, name), before);
        assert_eq!(world.health(), "False NameTaken Stalled", "{name}");
        assert!(world.message().contains(name) && !world.has(Kind::StatefulSet, "demo-nodes"), "{name}");
    }
}

#[test]
fn a_given_certificate_is_checked_before_brokers_get_it() {
    let mut world = World::serving(cluster("", ""));
    let template = world.template();
    world.facts.cluster = cluster(OWN, "");
    assert_eq!(restarts(&world.settle()), [""; 0]);
    assert_eq!((world.health().as_str(), world.template()), ("False SecretNotFound Stalled", template));
    assert_eq!(world.condition("CertificatesReady").unwrap().reason, "SecretNotFound");

    let first = world.give_certificate("own", &["*.demo-pods.ns.svc"]);
    assert_eq!(restarts(&world.settle()), ["demo-nodes-0: listener security"]);
    world.start_secured_pod();
    world.after_minutes(1);
    assert_eq!(world.facts.status.listeners[0].missing_names, ["demo-bootstrap.ns.svc"]);
    assert_eq!(world.facts.status.listeners[0].certificates, [world.entry("own", "ca.crt")]);
    assert!(needs_polling(&world.facts) && !world.has(Kind::Secret, "demo-cluster-ca"));

    let certificate = world.entry("own", "tls.crt");
    let key = world.entry("own", "tls.key");
    let other = CertifiedKey::new_ca("other", world.time(), 1).unwrap();
    for (entries, says) in [
        (&[("tls.crt", &*certificate), ("tls.key", &*other.key)][..], "does not belong"),
        (&[("tls.crt", &*certificate)], "no key tls.key"),
        (&[("tls.crt", "text"), ("tls.key", &*key)], "no certificate"),
        (&[("tls.crt", &*certificate), ("tls.key", &*key), ("ca.crt", "text")], "ca.crt: no certificate"),
        (&[("tls.crt", &*other.certificate), ("tls.key", &*other.key)], "valid only from"),
    ] {
        world.give("own", entries);
        world.after_minutes(24 * 60);
        assert_eq!(world.health(), "False InvalidCertificate Stalled");
        assert!(world.message().contains(says) && !world.message().contains("BEGIN"), "{}", world.message());
        assert_eq!(world.presented().serial, first);
    }
    let second = world.give_certificate("own", &[]);
    world.after_minutes(1);
    assert_eq!((world.health().as_str(), world.presented().serial), ("True Ready -", second));
}

#[test]
fn another_source_of_a_certificate_waits_for_approval_and_restarts_nothing() {
    let mut world = World::serving(cluster("tls: true", ""));
    let issued = world.presented().serial;
    let own = world.give_certificate("own", &[]);
    world.facts.cluster = cluster(OWN, "changes: {mode: Approve}");
    world.after_minutes(1);
    assert_eq!(world.presented().serial, issued);
    let plan = world.facts.status.plan.clone().unwrap();
    assert_eq!(plan.without_restart, ["listener apps takes its certificate from Secret own"]);
    world.annotate(names::APPROVED, &plan.hash);
    world.after_minutes(1);
    assert_eq!((world.health().as_str(), world.presented().serial), ("True Ready -", own));
}

#[test]
fn cert_manager_gets_a_certificate_object_and_no_secret_to_overwrite() {
    let issued = cluster("tls: true, certificate: {issuerRef: {name: company, kind: ClusterIssuer}}", "");
    let mut world = World::secured(issued.clone());
    world.give_certificate("demo-apps-tls", &[]);
    world.settle();
    assert_eq!(world.health(), "False NameTaken Stalled");
    assert!(!world.has(Kind::Certificate, "demo-apps-tls") && !world.has(Kind::StatefulSet, "demo-nodes"));

    let mut world = World::secured(issued);
    world.settle();
    assert_eq!(world.health(), "False WaitingForCertificate Reconciling");
    let spec = world.get(Kind::Certificate, "demo-apps-tls")["spec"].clone();
    assert_eq!(spec["issuerRef"], json!({"name": "company", "kind": "ClusterIssuer"}));
    let hosts: Vec<&str> = spec["dnsNames"].as_array().unwrap().iter().filter_map(Value::as_str).collect();
    let serial = world.give_certificate(text(&spec, "/secretName"), &hosts);
    world.settle();
    world.start_secured_pod();
    world.after_minutes(1);
    assert_eq!((world.presented().serial, world.facts.status.listeners[0].missing_names.len()), (serial, 0));

    world.facts.cluster = cluster("tls: true", "");
    world.after_minutes(1);
    assert!(!world.has(Kind::Certificate, "demo-apps-tls"));
    assert_eq!(world.presented().common_name, "demo-apps");
}

#[test]
fn given_cas_are_copied_without_keys_and_stay_while_a_pod_uses_them() {
    let mut world =
        World::secured(cluster("tls: true, authentication: {type: tls, ca: {secretName: p, key: all}}", ""));
    let partner = CertifiedKey::new_ca("partner", world.time(), 1).unwrap();
    world.give("p", &[("all", &format!("{}{}", partner.key, partner.certificate))]);
    world.settle();
    world.start_secured_pod();
    let both = world.entry("demo-clients-ca", "ca.crt") + &partner.certificate;
    assert_eq!(world.entry("demo-listeners", "apps-clients.crt"), both);

    world.facts.cluster = cluster(SCRAM, "");
    assert_eq!(restarts(&world.settle()), ["demo-nodes-0: listener security"]);
    assert_eq!(world.entry("demo-listeners", "apps-clients.crt"), both);
    world.start_secured_pod();
    world.settle();
    assert!(world.get(Kind::Secret, "demo-listeners")["data"]["apps-clients.crt"].is_null());
}

#[test]
fn each_step_of_authorization_is_one_rolling_restart() {
    let mut world = World::serving(cluster("", ""));
    for (step, warns) in [("enforce: false", false), ("enforce: true", true), ("superUsers: [admin]", true)] {
        world.facts.cluster = cluster("", &format!("authorization: {{type: simple, {step}}}"));
        assert_eq!(restarts(&world.settle()), ["demo-nodes-0: authorization"]);
        let effects = world.facts.status.plan.clone().unwrap().clients;
        assert_eq!(effects.iter().any(|effect| effect.contains("denied")), warns);
        world.start_secured_pod();
    }
    world.facts.cluster = cluster("", "authorization: {type: simple, superUsers: ['User:admin']}");
    world.after_minutes(1);
}

#[test]
fn brokers_without_security_features_stall_until_the_image_changes() {
    for secured in [cluster(SCRAM, ""), cluster("", "authorization: {type: simple}")] {
        let mut world = World::serving(cluster("", ""));
        world.facts.configs.as_mut().unwrap().known_keys.remove("ottla.internal.listeners");
        let template = world.template();
        world.facts.cluster = secured;
        world.after_minutes(1);
        assert_eq!((world.health().as_str(), world.template()), ("False ImageTooOld Stalled", template));
        assert!(world.message().starts_with("spec.image: ottla:1 is too old"), "{}", world.message());

        world.facts.cluster.spec.image = Some("ottla:2".to_owned());
        assert!(restarts(&world.settle())[0].starts_with("demo-nodes-0: image ottla:2, "));
    }
}

#[test]
fn an_old_agent_refuses_a_secured_pod_and_the_status_names_the_image() {
    let mut world = World::serving(cluster(SCRAM, "image: ottla:0"));
    let spec: Value = serde_json::from_str(annotation(&world.template(), names::NODE_SPEC).unwrap()).unwrap();
    assert_eq!(spec["version"], 2, "agents that ignore the field `security` read version 1");

    let message =
        "/etc/ottla/node-spec: node spec version 2 is newer than 1, the newest that this version understands";
    world.facts.configs = None;
    world.edit(Kind::Pod, "demo-nodes-0")["status"] = json!({"initContainerStatuses": [{
        "name": "agent",
        "state": {"waiting": {"reason": "CrashLoopBackOff"}},
        "lastState": {"terminated": {"message": message}},
    }]});
    world.settle();
    assert_eq!(world.health(), "False ImageTooOld Stalled");
    assert!(world.message().starts_with("spec.image: ottla:0 is too old"), "{}", world.message());

    world.facts.cluster.spec.image = Some("ottla:2".to_owned());
    assert_eq!(restarts(&world.settle()), ["demo-nodes-0: image ottla:2"]);
    assert_ne!(world.condition("Ready").unwrap().reason, "ImageTooOld");
}

const TLS13: &str = "tls: true, minTlsVersion: TLSv1.3";
const ANY_AUDIENCE: &str = "tls: true, authentication: {type: oauth, jwksUrl: 'https://id', issuer: id, allowUnverifiedAudience: true}";

#[test]
fn tls_versions_and_any_audience_restart_only_brokers_that_honour_them() {
    let changes = [
        (TLS13, "", "listener security"),
        (ANY_AUDIENCE, "", "listener security"),
        ("tls: true", "config: {ssl.enabled.protocols: TLSv1.3}", "config ssl.enabled.protocols"),
        ("tls: true", "config: {ssl.cipher.suites: TLS_AES_256_GCM_SHA384}", "config ssl.cipher.suites"),
    ];
    for (listener, more, reason) in changes {
        let mut world = World::serving(cluster("tls: true", ""));
        let keys = ["ssl.cipher.suites", "ssl.enabled.protocols"].map(str::to_owned);
        world.facts.configs.as_mut().unwrap().known_keys.extend(keys.clone().map(|key| (key, None)));
        let template = world.template();
        world.facts.cluster = cluster(listener, more);
        world.after_minutes(1);
        assert_eq!((world.health().as_str(), world.template()), ("False ImageTooOld Stalled", template));

        world.facts.configs.as_mut().unwrap().effective_keys.extend(keys);
        assert_eq!(restarts(&world.settle()), [format!("demo-nodes-0: {reason}")]);
    }
}

#[test]
fn the_default_minimum_tls_version_restarts_nothing() {
    let mut world = World::serving(cluster("tls: true", ""));
    let template = world.template();
    world.facts.cluster = cluster("tls: true, minTlsVersion: TLSv1.2", "");
    world.after_minutes(1);
    assert_eq!((world.health().as_str(), world.template()), ("True Ready -", template));
}

#[test]
fn an_old_agent_refuses_a_minimum_tls_version_and_the_status_names_the_field() {
    for listener in [TLS13, ANY_AUDIENCE] {
        let mut world = World::secured(cluster(listener, "image: ottla:0"));
        world.settle();
        world.start_secured_pod();
        assert!(annotation(&world.template(), names::NODE_SPEC).unwrap().starts_with(r#"{"version":3,"#));
        let message = "node spec version 3 is newer than 2, the newest that this version understands";
        world.facts.configs = None;
        world.edit(Kind::Pod, "demo-nodes-0")["status"] = json!({"initContainerStatuses": [{"name": "agent", "state": {"terminated": {"message": message}}}]});
        world.settle();
        assert_eq!(world.health(), "False ImageTooOld Stalled");
        assert!(world.message().contains("too old for minTlsVersion and"), "{}", world.message());
    }
}
