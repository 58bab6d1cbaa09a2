//! Config providers and their placeholders. Strimzi's own providers are not in Apache Kafka's image.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value};

use crate::config;
use crate::field::{Field, Source};

const KEY: &str = "config.providers";
/// What Strimzi's start script writes or its operator mounts, and the Secrets of its CAs in a placeholder.
const STRIMZI_FILES: [&str; 6] = [
    "/tmp/strimzi-connect.properties",
    "/tmp/kafka/cluster.",
    "/opt/kafka/connect-certs/",
    "/opt/kafka/connect-password/",
    "-cluster-ca-cert:",
    "-clients-ca-cert:",
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Provider {
    /// Reads Secrets from the API server. `spec.secrets` replaces it.
    Secrets,
    Variables,
    Files,
    /// A class of a plugin.
    Other,
    Unavailable,
}

/// The providers of one `KafkaConnect`.
pub(super) struct Providers<'a> {
    namespace: &'a str,
    /// By name; `None` if the `KafkaConnect` is not in the input.
    known: Option<BTreeMap<&'a str, Provider>>,
}

/// The provider's name and the rest of each `${NAME:REST}`.
fn placeholders(text: &str) -> impl Iterator<Item = (&str, &str)> {
    let placeholders = text.split("${").skip(1).filter_map(|start| start.split_once('}')?.0.split_once(':'));
    // `${NAME:=default}` and `${NAME:-default}` are Flux's variables.
    placeholders.filter(|(_, rest)| !rest.starts_with(['=', '-']))
}

/// Whether a Secret is a cluster's, which `spec.secrets` refuses.
pub(super) fn is_ca_secret(secret: &str) -> bool {
    ["-cluster-ca", "-clients-ca"].iter().any(|end| secret.trim_end_matches("-cert").ends_with(end))
}

impl<'a> Providers<'a> {
    pub(super) const UNKNOWN: Self = Self { namespace: "", known: None };

    pub(super) fn for_connect(connect: &'a Source) -> Self {
        let mut known = BTreeMap::from(
            ["strimzienv", "strimzifile", "strimzidir"].map(|name| (name, Provider::Unavailable)),
        );
        known.insert("strimzisecrets", Provider::Secrets);

        for (key, class) in connect.root().peek()["spec"]["config"].as_object().into_iter().flatten() {
            let name = key.strip_prefix("config.providers.").and_then(|rest| rest.strip_suffix(".class"));
            let Some(name) = name.filter(|name| !name.contains(".param")) else { continue };
            let provider = match class.as_str().and_then(|class| class.trim().rsplit('.').next()) {
                Some("KubernetesSecretConfigProvider") => Provider::Secrets,
                _ if name == "secret" => Provider::Unavailable,
                Some("KubernetesConfigMapConfigProvider") => Provider::Unavailable,
                Some("EnvVarConfigProvider") => Provider::Variables,
                Some("FileConfigProvider" | "DirectoryConfigProvider") => Provider::Files,
                _ => Provider::Other,
            };
            known.insert(name, provider);
        }

        Self { namespace: connect.namespace(), known: Some(known) }
    }

    /// The Secret and the key of a placeholder that `spec.secrets` can serve.
    fn secret<'t>(&self, (name, rest): (&str, &'t str)) -> Option<(&'t str, &'t str)> {
        let (path, key) = rest.split_once(':').filter(|(_, key)| !key.contains('*'))?;
        let (namespace, secret) = path.split_once('/').unwrap_or(("", path));
        let is_served = *self.known.as_ref()?.get(name)? == Provider::Secrets
            && crate::inventory::may_share(namespace, self.namespace);
        (is_served && !is_ca_secret(secret)).then_some((secret, key))
    }

    /// The Secrets that these configs read.
    pub(super) fn secrets<'c>(&self, configs: impl Iterator<Item = &'c Value>) -> BTreeSet<String> {
        let texts: Vec<_> =
            configs.filter_map(Value::as_object).flat_map(Map::values).filter_map(config::text).collect();
        texts
            .iter()
            .flat_map(|text| placeholders(text))
            .filter_map(|it| Some(self.secret(it)?.0.to_owned()))
            .collect()
    }

    /// A config's value as Strimzi gives it to the workers, with Ottla's placeholders.
    pub(super) fn value(&self, field: &Field<'_>) -> Value {
        let Some(text) = config::text(&field.take()) else {
            field.needs_edit(
                "expected a string, a number, a boolean or a list: add the key with such a value",
            );
            return Value::Null;
        };

        if ["-kafka-bootstrap", "-kafka-brokers"].iter().any(|service| text.contains(service)) {
            field.needs_edit(
                "this is an address of Strimzi's cluster: once that has moved, use NAME-bootstrap, and move the topic that is used there too",
            );
        }

        if STRIMZI_FILES.iter().any(|part| text.contains(part)) {
            field.needs_edit(
                "Ottla's workers lack this file or Secret of Strimzi: list the KafkaUser's Secret in spec.secrets, which has the login, ca.crt and ca.p12",
            );
        }

        let mut result = text.clone();
        for (name, rest) in placeholders(&text) {
            match (self.secret((name, rest)), self.known.as_ref().map(|known| known.get(name))) {
                (Some((secret, key)), _) => {
                    result = result.replace(&format!("${{{name}:{rest}}}"), &format!("${{secret:/secrets/{secret}:{key}}}"));
                }
                (_, None) => field.needs_edit("a placeholder depends on the KafkaConnect: add its file with another -f"),
                (_, Some(Some(Provider::Secrets | Provider::Unavailable))) => field.needs_edit(
                    "Ottla's workers cannot resolve this placeholder: list a Secret of their namespace in spec.secrets, and write ${secret:/secrets/NAME:KEY}",
                ),
                _ => {}
            }
        }

        if field.peek().is_i64() { field.take() } else { result.into() }
    }

    /// The worker's keys that change. A provider of files may read only the `mounts`.
    pub(super) fn convert(&self, config: &Field<'_>, mounts: &[&str]) -> Value {
        let listed = config::text(&config.get(KEY).take()).unwrap_or_default();
        let mut names = listed.split(',').map(str::trim).filter(|it| !it.is_empty()).collect::<Vec<_>>();
        let mut keys = Map::new();
        for (name, provider) in self.known.iter().flatten() {
            let prefix = format!("{KEY}.{name}.");
            let paths = format!("{KEY}.{name}.param.allowed.paths");
            match provider {
                Provider::Secrets | Provider::Unavailable => {
                    names.retain(|it| it != name);
                    config
                        .entries()
                        .iter()
                        .filter(|(key, _)| key.starts_with(&prefix))
                        .for_each(|(_, field)| field.omit());
                }
                Provider::Variables => {
                    keys.insert(
                        prefix + "class",
                        "org.apache.kafka.common.config.provider.EnvVarConfigProvider".into(),
                    );
                }
                Provider::Files if !config.get(&paths).exists() && !mounts.is_empty() => {
                    config
                        .get(&(prefix + "class"))
                        .changed("this provider now reads only the mounted volumes");
                    keys.insert(paths, mounts.join(",").into());
                }
                Provider::Files | Provider::Other => {}
            }
        }

        keys.extend((!names.is_empty()).then(|| (KEY.to_owned(), names.join(",").into())));
        keys.into()
    }
}
