//! A cluster that the console shows: its listeners, how users log in there, and its schema registry.

use std::collections::BTreeMap;

use admin::objects::{items, text};
use model::properties::Properties;
use security::sasl::Mechanism;
use serde::Serialize;
use serde_json::Value;

/// The keys of a Kafka client's properties file.
pub type Keys = BTreeMap<String, String>;

pub const BOOTSTRAP: &str = "bootstrap.servers";
const PROTOCOL: &str = "security.protocol";

#[derive(Clone)]
pub struct Target {
    /// Its name in addresses: `NAME` or `NAMESPACE/NAME`.
    pub key: String,
    /// In the order in which they are tried. Either all or none of them authenticate users.
    pub listeners: Vec<Listener>,
    /// The `schema.registry.*` keys, if it has a registry.
    pub registry: Option<Keys>,
    /// Its `KafkaCluster`, if that is known.
    pub object: Option<Value>,
}

#[derive(Clone)]
pub struct Listener {
    /// With an `authentication`, they hold no credentials.
    pub keys: Keys,
    pub authentication: Option<Authentication>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Authentication {
    Sasl(Mechanism),
    Certificate,
}

/// What a user logs in with.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Method {
    Password,
    Token,
    Certificate,
}

impl Listener {
    pub fn method(&self) -> Option<Method> {
        Some(match self.authentication? {
            Authentication::Sasl(Mechanism::OAuthBearer) => Method::Token,
            Authentication::Sasl(_) => Method::Password,
            Authentication::Certificate => Method::Certificate,
        })
    }

    fn has_tls(&self) -> bool {
        self.keys.get(PROTOCOL).is_some_and(|protocol| protocol.to_uppercase().ends_with("SSL"))
    }
}

impl Target {
    /// The cluster of a client's properties. With `requires_login`, each user's credentials replace those of the file.
    pub fn given(properties: &Properties, requires_login: bool) -> Result<Self, String> {
        let mut keys: Keys =
            properties.iter().map(|(key, entry)| (key.clone(), entry.value.clone())).collect();
        keys.entry(BOOTSTRAP.to_owned()).or_insert_with(|| "127.0.0.1:9092".to_owned());
        let mut authentication = None;
        if requires_login {
            let protocol = keys.get(PROTOCOL).map(|protocol| protocol.to_uppercase()).unwrap_or_default();
            authentication = Some(match (protocol.as_str(), keys.get("sasl.mechanism")) {
                ("SSL", _) => Authentication::Certificate,
                ("SASL_SSL" | "SASL_PLAINTEXT", Some(mechanism)) => Authentication::Sasl(mechanism.parse()?),
                _ => {
                    return Err("a login needs security.protocol=SSL, or SASL_SSL or SASL_PLAINTEXT with \
                                sasl.mechanism, in the properties file"
                        .to_owned());
                }
            });
            let secrets = ["sasl.", "ssl.key", "basic.auth.", credentials::KEY_LOCATION];
            keys.retain(|key, _| {
                !secrets.iter().any(|start| key.trim_start_matches("schema.registry.").starts_with(start))
            });
            keys.insert(PROTOCOL.to_owned(), transport(protocol.ends_with("SSL")));
            if keys.get("schema.registry.url").is_some_and(|url| url.contains('@')) {
                return Err(
                    "with a login, the URL of the schema registry must not have credentials".to_owned()
                );
            }
        }
        Ok(Self {
            key: keys.get(BOOTSTRAP).and_then(|all| all.split(',').next()).unwrap_or_default().to_owned(),
            registry: keys.get("schema.registry.url").filter(|url| !url.is_empty()).map(|_| keys.clone()),
            listeners: vec![Listener { keys, authentication }],
            object: None,
        })
    }

    /// The cluster of a `KafkaCluster`, by its status. A console `is_inside` Kubernetes prefers internal listeners, and
    /// any other the external ones.
    pub fn of(cluster: &Value, is_inside: bool) -> Self {
        let listener = |status: &Value| {
            let spec = items(&cluster["spec"]["listeners"]).iter().find(|it| it["name"] == status["name"])?;
            let authentication = match spec["authentication"]["type"].as_str() {
                None => None,
                Some("tls") => Some(Authentication::Certificate),
                Some(_) => Some(Authentication::Sasl(text(&status["saslMechanism"]).parse().ok()?)),
            };
            let mut keys = truststore("", &status["certificates"]);
            keys.insert(BOOTSTRAP.to_owned(), status["bootstrap"].as_str()?.to_owned());
            keys.insert(PROTOCOL.to_owned(), transport(text(&status["securityProtocol"]).ends_with("SSL")));
            Some(((spec["type"] == "internal") == is_inside, Listener { keys, authentication }))
        };
        let mut listeners: Vec<_> =
            items(&cluster["status"]["listeners"]).iter().filter_map(listener).collect();
        if items(&cluster["spec"]["listeners"]).iter().any(|spec| !spec["authentication"].is_null()) {
            listeners.retain(|(_, listener)| listener.authentication.is_some());
        }
        if listeners.iter().any(|(is_preferred, _)| *is_preferred) {
            listeners.retain(|(is_preferred, _)| *is_preferred);
        }
        let mut listeners: Vec<Listener> = listeners.into_iter().map(|(_, listener)| listener).collect();
        listeners.sort_by_key(|listener| !listener.has_tls());
        // A password that one listener has refused is not then sent unencrypted.
        if listeners.iter().filter(|listener| listener.method() == Some(Method::Password)).count() > 1 {
            let plain = Some(Authentication::Sasl(Mechanism::Plain));
            listeners.retain(|listener| listener.has_tls() || listener.authentication != plain);
        }
        let registry = &cluster["status"]["schemaRegistry"];
        let registry = registry["url"].as_str().map(|url| {
            let mut keys = truststore("schema.registry.", &registry["certificates"]);
            keys.insert("schema.registry.url".to_owned(), url.to_owned());
            keys
        });
        let key = key(text(&cluster["metadata"]["namespace"]), text(&cluster["metadata"]["name"]));
        Self { key, listeners, registry, object: Some(cluster.clone()) }
    }

    /// How users can log in; empty if they do not.
    pub fn methods(&self) -> Vec<Method> {
        let mut methods: Vec<Method> = self.listeners.iter().filter_map(Listener::method).collect();
        methods.sort();
        methods.dedup();
        methods
    }
}

/// The name of a `KafkaCluster` in addresses.
pub fn key(namespace: &str, name: &str) -> String {
    if namespace.is_empty() { name.to_owned() } else { format!("{namespace}/{name}") }
}

/// The protocol without SASL, which a session adds with its user's credentials.
fn transport(has_tls: bool) -> String {
    if has_tls { "SSL" } else { "PLAINTEXT" }.to_owned()
}

fn truststore(prefix: &str, certificates: &Value) -> Keys {
    let bundle = items(certificates).iter().map(text).collect::<Vec<_>>().join("\n");
    Keys::from([(format!("{prefix}ssl.truststore.certificates"), bundle)])
}
