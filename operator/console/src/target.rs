//! A cluster that the console shows: its listeners, how users log in there, and its schema registry.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use admin::objects::{is_external, items, text};
use client::Tunnels;
use model::properties::Properties;
use security::sasl::Mechanism;
use serde::Serialize;
use serde_json::{Value, json};

use crate::error::{Error, Kind};
use crate::providers::Providers;

/// The keys of a Kafka client's properties file.
pub type PropertyMap = BTreeMap<String, String>;

pub const BOOTSTRAP: &str = "bootstrap.servers";
/// Through a tunnel, Kubernetes vouches for the peer's name, and TLS checks only its CA.
const NAME_CHECK: &str = "ssl.endpoint.identification.algorithm";
const REGISTRY_URL: &str = "schema.registry.url";
const TUNNEL_TIME_MAX: Duration = Duration::from_secs(5);
const PROTOCOL: &str = "security.protocol";

#[derive(Clone)]
pub struct Target {
    /// Its name in addresses: `NAME` or `NAMESPACE/NAME`.
    pub key: String,
    /// In the order in which they are tried. Either all or none of them authenticate users.
    pub listeners: Vec<Listener>,
    /// The `schema.registry.*` keys, if it has a registry.
    pub registry: Option<PropertyMap>,
    /// Its `KafkaCluster` or `KafkaExternalCluster`, if that is known.
    pub object: Option<Value>,
    /// Why people cannot sign in, although a listener has `signIn`.
    pub sign_in_refusal: Option<String>,
}

#[derive(Clone)]
pub struct Listener {
    /// With an `authentication`, they hold no credentials.
    pub keys: PropertyMap,
    pub authentication: Option<Authentication>,
    /// The identity provider at which people get tokens for it.
    pub sign_in: Option<sign_in::Settings>,
    pub tunnels: Option<Arc<dyn Tunnels>>,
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
    SignIn,
    Password,
    Token,
    Certificate,
}

impl Authentication {
    fn for_mechanism(name: &str) -> Result<Self, String> {
        match name.parse()? {
            Mechanism::Gssapi => Err("users cannot log in to a shared console with Kerberos; give it a listener with \
                                      passwords, OAuth or certificates, or run it on loopback with your own keytab"
                .to_owned()),
            mechanism => Ok(Self::Sasl(mechanism)),
        }
    }
}

impl Listener {
    /// The listener of a `KafkaExternalCluster`, once the operator has found a Kafka there. Users log in with the same
    /// mechanism as the operator, and with their own credentials.
    fn for_external(cluster: &Value) -> Option<Self> {
        let is_stalled = admin::summary::condition(cluster, "Stalled")["status"] == "True";
        if cluster["status"]["clusterId"].is_null() || is_stalled {
            return None;
        }

        let spec = &cluster["spec"];
        let authentication = match spec["authentication"]["type"].as_str() {
            None => None,
            Some("tls") => Some(Authentication::Certificate),
            Some(name) => Some(Authentication::for_mechanism(&name.to_uppercase()).ok()?),
        };

        let mut keys = truststore("", &cluster["status"]["certificates"]);
        keys.insert(BOOTSTRAP.to_owned(), spec["bootstrapServers"].as_str()?.to_owned());
        keys.insert(PROTOCOL.to_owned(), transport(spec["tls"].is_object()));
        Some(Self { keys, authentication, sign_in: None, tunnels: None })
    }

    pub fn method(&self) -> Option<Method> {
        Some(match self.authentication? {
            Authentication::Sasl(Mechanism::OAuthBearer) => Method::Token,
            Authentication::Sasl(_) => Method::Password,
            Authentication::Certificate => Method::Certificate,
        })
    }

    /// Whether a session at `other` may move here. A sign-in's tokens go only to a listener of their issuer.
    pub fn takes_same_logins(&self, other: &Self) -> bool {
        let issuer = |listener: &Self| listener.sign_in.as_ref().map(|settings| settings.issuer.clone());
        self.authentication == other.authentication
            && issuer(other).is_none_or(|expected| issuer(self) == Some(expected))
    }

    /// What another client needs to know to connect here. It has no credentials.
    pub fn client_settings(&self) -> Value {
        let mut protocol = self.keys.get(PROTOCOL).map_or("PLAINTEXT", String::as_str).to_uppercase();
        let mut mechanism =
            self.keys.get("sasl.mechanism").filter(|_| protocol.starts_with("SASL_")).cloned();
        if let Some(Authentication::Sasl(login)) = self.authentication {
            protocol = format!("SASL_{protocol}");
            mechanism = Some(login.name().to_owned());
        }

        let has_keystore = self.keys.keys().any(|key| key.starts_with("ssl.keystore."));
        json!({
            "bootstrap": self.keys.get(BOOTSTRAP),
            "protocol": protocol,
            "mechanism": mechanism,
            "needsCertificate": has_keystore || self.authentication == Some(Authentication::Certificate),
        })
    }

    fn has_tls(&self) -> bool {
        self.keys.get(PROTOCOL).is_some_and(|protocol| protocol.to_uppercase().ends_with("SSL"))
    }
}

impl Target {
    /// The cluster of a client's properties. With `requires_login`, each user's credentials replace those of the file.
    pub fn given(properties: &Properties, requires_login: bool) -> Result<Self, String> {
        let mut keys: PropertyMap =
            properties.iter().map(|(key, entry)| (key.clone(), entry.value.clone())).collect();
        keys.entry(BOOTSTRAP.to_owned()).or_insert_with(|| "127.0.0.1:9092".to_owned());

        let mut authentication = None;
        if requires_login {
            let protocol = keys.get(PROTOCOL).map(|protocol| protocol.to_uppercase()).unwrap_or_default();
            authentication = Some(match (protocol.as_str(), keys.get("sasl.mechanism")) {
                ("SSL", _) => Authentication::Certificate,
                ("SASL_SSL" | "SASL_PLAINTEXT", Some(mechanism)) => Authentication::for_mechanism(mechanism)?,
                _ => {
                    return Err("a login needs security.protocol=SSL, or SASL_SSL or SASL_PLAINTEXT with \
                                sasl.mechanism, in the properties file"
                        .to_owned());
                }
            });

            keys.retain(|key, _| !is_credential(key));
            keys.insert(PROTOCOL.to_owned(), transport(protocol.ends_with("SSL")));

            if keys.get(REGISTRY_URL).is_some_and(|url| url.contains('@')) {
                return Err(
                    "with a login, the URL of the schema registry must not have credentials".to_owned()
                );
            }
        }

        let mut sign_in = None;
        if authentication == Some(Authentication::Sasl(Mechanism::OAuthBearer)) {
            let settings = sign_in::Settings::read(&|key| keys.get(key).cloned());
            sign_in = settings.map_err(|error| format!("{}: {}", error.key, error.reason))?;
        }

        Ok(Self {
            key: keys.get(BOOTSTRAP).and_then(|all| all.split(',').next()).unwrap_or_default().to_owned(),
            registry: keys.get(REGISTRY_URL).filter(|url| !url.is_empty()).map(|_| keys.clone()),
            listeners: vec![Listener { keys, authentication, sign_in, tunnels: None }],
            object: None,
            sign_in_refusal: None,
        })
    }

    /// Whether its properties have a login for the brokers or the schema registry.
    pub fn has_credentials(&self) -> bool {
        let is_login = |(key, value): (&String, &String)| match key.as_str() {
            // Kerberos needs no other key, if there is a ticket cache.
            PROTOCOL => value.to_uppercase().contains("SASL"),
            REGISTRY_URL => value.contains('@'),
            _ => is_credential(key),
        };
        self.listeners.iter().flat_map(|listener| &listener.keys).any(is_login)
    }

    /// The cluster of a `KafkaCluster`, by its status. A console that needs `tunnels` to the internal listeners
    /// prefers the external ones, and any other the internal ones.
    pub fn for_cluster(cluster: &Value, tunnels: Option<&Arc<dyn Tunnels>>, providers: &Providers) -> Self {
        let namespace = text(&cluster["metadata"]["namespace"]);
        let key = key(namespace, text(&cluster["metadata"]["name"]));
        if is_external(cluster) {
            // Its registry has a login of its own, and must not get the users' Kafka passwords.
            let listeners = Vec::from_iter(Listener::for_external(cluster));
            return Self {
                key,
                listeners,
                registry: None,
                object: Some(cluster.clone()),
                sign_in_refusal: None,
            };
        }

        let listener = |status: &Value| {
            let spec = items(&cluster["spec"]["listeners"]).iter().find(|it| it["name"] == status["name"])?;
            let authentication = match spec["authentication"]["type"].as_str() {
                None => None,
                Some("tls") => Some(Authentication::Certificate),
                Some(_) => Some(Authentication::for_mechanism(text(&status["saslMechanism"])).ok()?),
            };

            let mut properties = truststore("", &status["certificates"]);
            properties.insert(BOOTSTRAP.to_owned(), status["bootstrap"].as_str()?.to_owned());
            properties
                .insert(PROTOCOL.to_owned(), transport(text(&status["securityProtocol"]).ends_with("SSL")));

            let is_internal = spec["type"] == "internal";
            let is_preferred = is_internal == tunnels.is_none();
            let tunnels = tunnels.filter(|_| is_internal).cloned();
            properties.extend(tunnels.as_ref().map(|_| (NAME_CHECK.to_owned(), String::new())));
            let sign_in =
                sign_in_settings(&spec["authentication"]).filter(|it| providers.allow(namespace, &it.issuer));
            Some((is_preferred, Listener { keys: properties, authentication, sign_in, tunnels }))
        };

        let mut listeners: Vec<_> =
            items(&cluster["status"]["listeners"]).iter().filter_map(listener).collect();
        if items(&cluster["spec"]["listeners"]).iter().any(|spec| !spec["authentication"].is_null()) {
            listeners.retain(|(_, listener)| listener.authentication.is_some());
        }
        if listeners.iter().any(|(is_preferred, _)| *is_preferred) {
            listeners.retain(|(is_preferred, listener)| *is_preferred || listener.sign_in.is_some());
        }

        listeners.sort_by_key(|(is_preferred, listener)| (!is_preferred, !listener.has_tls()));
        let mut listeners: Vec<Listener> = listeners.into_iter().map(|(_, listener)| listener).collect();
        // A password that one listener has refused is not then sent unencrypted.
        if listeners.iter().filter(|listener| listener.method() == Some(Method::Password)).count() > 1 {
            let plain = Some(Authentication::Sasl(Mechanism::Plain));
            listeners.retain(|listener| listener.has_tls() || listener.authentication != plain);
        }

        let registry = &cluster["status"]["schemaRegistry"];
        let registry = registry["url"].as_str().map(|url| {
            let mut properties = truststore("schema.registry.", &registry["certificates"]);
            properties.insert(REGISTRY_URL.to_owned(), url.to_owned());
            properties
        });
        let sign_in_refusal = sign_in_refusal(cluster, providers);
        Self { key, listeners, registry, object: Some(cluster.clone()), sign_in_refusal }
    }

    /// Points the registry's URL at a tunnel. Without one it stays as it is, and its calls fail.
    pub async fn forward_registry(&mut self, tunnels: &dyn Tunnels) {
        let Some(properties) = &mut self.registry else { return };
        let Ok(url) = properties[REGISTRY_URL].parse::<hyper::Uri>() else { return };
        let (Some(scheme), Some(host), Some(port)) = (url.scheme(), url.host(), url.port_u16()) else {
            return;
        };

        match tokio::time::timeout(TUNNEL_TIME_MAX, tunnels.open(host, port)).await {
            Ok(Ok((host, port))) => {
                properties.insert(REGISTRY_URL.to_owned(), format!("{scheme}://{host}:{port}"));
                properties.insert(format!("schema.registry.{NAME_CHECK}"), String::new());
            }
            failure => tracing::debug!(?failure, "failed to open a tunnel to the schema registry"),
        }
    }

    /// Whether a `KafkaExternalCluster` describes it.
    pub fn is_external(&self) -> bool {
        self.object.as_ref().is_some_and(is_external)
    }

    /// Whether its `KafkaExternalCluster` forbids every change.
    pub fn is_only_observed(&self) -> bool {
        self.object.as_ref().is_some_and(|cluster| cluster["spec"]["mode"] == "Observe")
    }

    /// How users can log in; empty if they do not.
    pub fn methods(&self) -> Vec<Method> {
        let mut methods: Vec<Method> = self.listeners.iter().filter_map(Listener::method).collect();
        if self.sign_in_listener().is_ok() {
            methods.push(Method::SignIn);
        }
        methods.sort();
        methods.dedup();
        methods
    }

    /// The listener that people sign in for, and its provider.
    pub fn sign_in_listener(&self) -> Result<(&Listener, &sign_in::Settings), Error> {
        let found = self.listeners.iter().find_map(|listener| Some((listener, listener.sign_in.as_ref()?)));
        found.ok_or_else(|| match &self.sign_in_refusal {
            Some(refusal) => Kind::Refused.error(refusal),
            None => Kind::Invalid.error("No listener of this cluster has signIn. Reload the page."),
        })
    }
}

/// Whether a key of a client's properties is part of a login, to the brokers or to the schema registry.
fn is_credential(key: &str) -> bool {
    let starts =
        ["sasl.", "ssl.key", "bearer.auth.", "ottla.bearer.auth.", "basic.auth.", credentials::KEY_LOCATION];
    starts.iter().any(|start| key.trim_start_matches("schema.registry.").starts_with(start))
}

/// The explanation for a cluster that names only providers which its namespace may not use.
fn sign_in_refusal(cluster: &Value, providers: &Providers) -> Option<String> {
    let namespace = text(&cluster["metadata"]["namespace"]);
    let listeners = items(&cluster["spec"]["listeners"]).iter();
    let named = Vec::from_iter(listeners.filter_map(|spec| sign_in_settings(&spec["authentication"])));
    if named.iter().any(|settings| providers.allow(namespace, &settings.issuer)) {
        return None;
    }

    Some(format!(
        "Single sign-on is off, because the clusters of namespace {namespace} may not receive tokens of {}. The \
         console's administrator can allow that in console.signIn of the chart.",
        named.first()?.issuer
    ))
}

/// The provider of a listener's `authentication`, if that has `signIn`.
fn sign_in_settings(authentication: &Value) -> Option<sign_in::Settings> {
    let given: api::SignIn = serde_json::from_value(authentication["signIn"].clone()).ok()?;
    Some(sign_in::Settings {
        issuer: authentication["issuer"].as_str()?.to_owned(),
        client_id: given.client_id,
        scopes: given.scopes,
        ca_certificates: given.ca_certificates,
    })
}

/// The name of a `KafkaCluster` in addresses.
pub fn key(namespace: &str, name: &str) -> String {
    if namespace.is_empty() { name.to_owned() } else { format!("{namespace}/{name}") }
}

/// The protocol without SASL, which a session adds with its user's credentials.
fn transport(has_tls: bool) -> String {
    if has_tls { "SSL" } else { "PLAINTEXT" }.to_owned()
}

fn truststore(prefix: &str, certificates: &Value) -> PropertyMap {
    let bundle = items(certificates).iter().map(text).collect::<Vec<_>>().join("\n");
    PropertyMap::from([(format!("{prefix}ssl.truststore.certificates"), bundle)])
}

#[cfg(test)]
mod tests;
