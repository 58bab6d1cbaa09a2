//! Executes plans on a model of Kafka and of a namespace's Secrets.

mod adoption;
mod certificates;
mod claims;
mod departures;
mod drills;
mod groups;
mod limits;
mod ownership;
mod passwords;
mod registry;
mod restores;
mod rights;
mod service_accounts;

use std::collections::{BTreeMap, BTreeSet};

use api::{KafkaClusterSpec, KafkaUserStatus, ListenerStatus};
use jiff::{SignedDuration, Timestamp};

use super::*;
use crate::objects::pki::CertifiedKey;
use crate::objects::secret::{CLIENT_PROPERTIES, Secret};
use crate::objects::verdict::Verdict;
use crate::rules::grants::Grants;

const UID: &str = "uid";
const SCRAM: &str = "authentication: {type: scram-sha-512}";
const TLS: &str = "authentication: {type: tls}";

const CLUSTER: &str = "
pools: [{name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 1Gi}}]
listeners:
- {name: outside, port: 1, type: nodeport, tls: true, authentication: {type: scram-sha-512}}
- {name: plain, port: 2, type: internal, authentication: {type: plain}}
- {name: scram, port: 3, type: internal, tls: true, authentication: {type: scram-sha-512}}
- {name: mutual, port: 4, type: internal, tls: true, authentication: {type: tls}}
- {name: given, port: 5, type: nodeport, tls: true, certificate: {secretName: own}, authentication: {type: tls}}
authorization: {type: simple, superUsers: [admin, 'User:CN=root', shop.admin]}
userNamespaces: [{namespace: shop, prefixes: [shop., cart.]}]
";

/// A user of the cluster `demo` in the namespace `kafka`; `spec` is the rest of its spec.
fn user(namespace: &str, name: &str, spec: &str) -> ManagedUser {
    ManagedUser {
        namespace: namespace.to_owned(),
        name: name.to_owned(),
        created_at: 0,
        generation: 1,
        is_deleting: false,
        has_finalizer: false,
        request: None,
        spec: api::from_yaml(&format!("{{cluster: demo, clusterNamespace: kafka, {spec}}}")).unwrap(),
        status: KafkaUserStatus::default(),
    }
}

/// An `authorization` with these rules.
fn acls(rules: &str) -> String {
    format!("authorization: {{type: simple, acls: [{rules}]}}")
}

/// One user, its cluster and its Secrets.
struct World {
    user: ManagedUser,
    cluster: ClusterFacts,
    listener_ca: CertifiedKey,
    grants: Grants,
    account: Account,
    /// The password that Kafka has.
    password: Option<String>,
    secrets: BTreeMap<String, Secret>,
    refused: String,
    inheritance: crate::rules::recovery::Inheritance,
    now: Timestamp,
}

impl World {
    fn new(user: ManagedUser) -> Self {
        let now = "2026-01-01T00:00:00Z".parse().unwrap();
        let spec: KafkaClusterSpec = api::from_yaml(CLUSTER).unwrap();
        let [listener_ca, clients_ca] =
            ["listeners", "clients"].map(|name| CertifiedKey::new_ca(name, now, 3650).unwrap());
        let status = |listener: &api::Listener| ListenerStatus {
            name: listener.name.clone(),
            bootstrap: format!("demo:{}", listener.port),
            certificates: Vec::from_iter(
                (listener.tls && listener.certificate.is_none()).then(|| listener_ca.certificate.clone()),
            ),
            ..ListenerStatus::default()
        };

        let statuses: Vec<_> = spec.listeners.iter().map(status).collect();
        Self {
            user,
            cluster: ClusterFacts::new("demo", &spec, &statuses, Some(clients_ca)),
            listener_ca,
            grants: Grants::from(&spec),
            account: Account { acls: Some(BTreeSet::new()), ..Account::default() },
            password: None,
            secrets: BTreeMap::new(),
            refused: String::new(),
            inheritance: Default::default(),
            now,
        }
    }

    /// The user `app` in the cluster's namespace, after its first reconciliation.
    fn ready(spec: &str) -> Self {
        let mut world = Self::new(user("kafka", "app", spec));
        assert_eq!(world.reconcile(), ("Ready", None));
        world
    }

    fn change(&mut self, spec: &str) {
        self.user.spec = user("", "", spec).spec;
        self.user.generation += 1;
    }

    fn wait_days(&mut self, days: i64) {
        self.now += SignedDuration::from_hours(24 * days);
    }

    fn plan(&self) -> Result<Plan, Verdict> {
        self.with_facts(|facts| self.user.plan_with(facts, &self.inheritance))
    }

    fn claim_for_deletion(&self) -> Option<KafkaUserStatus> {
        self.with_facts(|facts| self.user.claim_for_deletion(facts, &self.inheritance))
    }

    fn with_facts<T>(&self, decide: impl FnOnce(&Facts<'_>) -> T) -> T {
        decide(&Facts {
            uid: UID,
            cluster: &self.cluster,
            grants: &self.grants,
            account: &self.account,
            secret: self.secrets.get(&self.user.name),
            password_secret: self.user.spec.password_ref().and_then(|source| self.secrets.get(&source.name)),
            secret_rules: &crate::rules::secret_access::SecretRules::new(if self.user.is_foreign() {
                Vec::new()
            } else {
                self.cluster.secret_names.clone()
            }),
            refused: &refused::RefusedList::parse(&self.refused, self.now),
            now: self.now,
        })
    }

    /// A whole reconciliation. Returns the reasons of its verdict and of its event.
    fn reconcile(&mut self) -> (&'static str, Option<&'static str>) {
        self.reconcile_steps(usize::MAX)
    }

    /// A reconciliation that is killed after some of its four first steps.
    fn reconcile_steps(&mut self, steps: usize) -> (&'static str, Option<&'static str>) {
        let plan = match self.plan() {
            Ok(plan) => plan,
            Err(verdict) => return (verdict.reason.as_str(), None),
        };
        self.user.has_finalizer = true;
        self.user.status = plan.claim.clone();

        if let Some(secret) = plan.secret.as_ref().filter(|_| steps > 1)
            && self.secrets.get(&self.user.name) != Some(secret)
        {
            self.edit_secret(|live| *live = Secret { owners: vec![UID.to_owned()], ..secret.clone() });
        }

        if steps > 2 {
            self.apply(&plan);
        }

        let mut record = plan.record(self.secrets.get(&self.user.name).map(|secret| secret.version.as_str()));
        if steps > 3 {
            self.refuse(&mut record);
        }
        if steps > 4 {
            self.user.status = self.user.status(&plan.verdict, Some(&record), "now");
        }

        (plan.verdict.reason.as_str(), plan.event.map(|event| event.reason.as_str()))
    }

    fn apply(&mut self, Plan { changes, secret, .. }: &Plan) {
        let Account { credentials, acls, quotas, .. } = &mut self.account;
        if let Some(mechanism) = changes.set_credential {
            credentials.insert(mechanism, ITERATIONS);
            self.password = Some(secret.as_ref().unwrap().password().unwrap().to_owned());
        }

        credentials.retain(|mechanism, _| !changes.delete_credentials.contains(mechanism));
        if let Some(acls) = acls {
            acls.extend(changes.create_acls.iter().cloned());
            acls.retain(|acl| !changes.delete_acls.contains(acl));
        }
        for (kind, rate) in &changes.quotas {
            quotas.remove(kind);
            quotas.extend(rate.map(|rate| (*kind, rate)));
        }
    }

    fn refuse(&mut self, record: &mut KafkaUserStatus) {
        let mut list = refused::RefusedList::parse(&self.refused, self.now);
        let name = self.user.principal_name();
        record.certificates.retain(|one| !(one.revoking && list.add(&name, self.user.tenant(), one)));
        self.refused = list.text().to_owned();
    }

    /// Changes the user's Secret, which gets a new version.
    fn edit_secret(&mut self, edit: impl FnOnce(&mut Secret)) {
        let secret = self.secrets.entry(self.user.name.clone()).or_default();
        edit(secret);
        secret.version = crate::objects::pki::random_password().unwrap();
    }

    fn secret(&self) -> &Secret {
        &self.secrets[&self.user.name]
    }

    fn text(&self, key: &str) -> String {
        self.secret().text(key).unwrap_or_else(|| panic!("no {key}")).to_owned()
    }

    /// `client.properties`, as a client reads it.
    fn properties(&self) -> BTreeMap<String, String> {
        let text = self.text(CLIENT_PROPERTIES);
        assert!(text.is_ascii());
        let properties = model::properties::parse(text.as_bytes()).unwrap();
        properties.into_iter().map(|(key, property)| (key, property.untrimmed)).collect()
    }

    fn acls(&self) -> Vec<String> {
        self.account.acls.iter().flatten().map(ToString::to_string).collect()
    }

    /// Asserts that another reconciliation writes nothing.
    fn assert_settled(&self) {
        let plan = self.plan().unwrap();
        assert_eq!((&plan.changes, &plan.event), (&Changes::default(), &None));
        assert_eq!(plan.secret.as_ref(), self.secrets.get(&self.user.name));
        assert_eq!(plan.claim, self.user.status);
        assert_eq!(plan.record(plan.secret.as_ref().map(|secret| secret.version.as_str())), self.user.status);
    }
}

fn secret_with(key: &str, value: impl Into<Vec<u8>>) -> Secret {
    Secret { data: [(key.to_owned(), value.into())].into(), ..Secret::default() }
}

/// An `authentication` that takes the password from a Secret.
fn given(name: &str, key: &str) -> String {
    format!(
        "authentication: {{type: scram-sha-512, password: {{valueFrom: {{secretKeyRef: {{name: {name}, key: {key}}}}}}}}}"
    )
}
