//! The validation of a `KafkaConnect`.

use std::sync::LazyLock;

use serde_json::Value;

use super::{ConnectLogging, ConnectPlugin, KafkaConnectSpec, config_rules};
use crate::kafka_cluster::check_resources;
use crate::resource::is_object_name;
use crate::rule::{Rule, Transition, check};
use crate::schema::{schema_of, schema_violations};
use crate::{KafkaConnect, Violation};

macro_rules! fixed {
    ($($field:literal => $member:ident $(unless $cel:literal $exception:ident)?),+) => {
        &[$(Transition {
            field: concat!("spec.", $field),
            message: "the workers would lose their connectors and offsets: restore the previous value, or delete and \
                      create the KafkaConnect",
            cel: concat!(
                "(has(self.spec.", $field, ") ? self.spec.", $field, " : '') == (has(oldSelf.spec.", $field,
                ") ? oldSelf.spec.", $field, " : '') || !has(oldSelf.status) || !has(oldSelf.status.groupId)" $(, " || ", $cel)?
            ),
            holds: |change| {
                change.new.spec.$member == change.old.spec.$member
                    || !change.status_has("groupId")
                    $(|| change.$exception())?
            },
        }),+]
    };
}

/// These fields can be corrected until the workers are created. Workers can also leave an external cluster.
pub(crate) const CHANGES: &[Transition<KafkaConnect>] = fixed!(
    "cluster" => cluster unless "has(oldSelf.status.externalCluster)" is_external,
    "clusterNamespace" => cluster_namespace unless "has(oldSelf.status.externalCluster)" is_external,
    "groupId" => group_id,
    "configStorageTopic" => config_storage_topic,
    "offsetStorageTopic" => offset_storage_topic,
    "statusStorageTopic" => status_storage_topic
);

// A StatefulSet's name has at most 52 characters.
pub(crate) const CONNECT: &[Rule<KafkaConnect>] = &[Rule {
    field: "metadata.name",
    message: "the name is part of the workers' host names: use at most 44 lower-case letters, digits and '-', starting \
              with a letter",
    cel: "self.metadata.name.matches('^[a-z][-a-z0-9]{0,43}$')",
    holds: |connect| {
        let name = &connect.metadata.name;
        name.len() <= 44 && name.starts_with(|first: char| first.is_ascii_lowercase()) && !name.contains('.')
    },
}];

fn is_digest(digest: Option<&String>, digits: usize) -> bool {
    digest.is_none_or(|digest| digest.len() == digits && digest.bytes().all(|byte| byte.is_ascii_hexdigit()))
}

fn is_http(url: &str) -> bool {
    url.starts_with("https://") || url.starts_with("http://")
}

fn are_coordinates(text: &str) -> bool {
    let parts: Vec<_> = text.split(':').collect();
    let is_plain = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-+_.:".contains(&byte));
    is_plain && (3..=5).contains(&parts.len()) && !parts.contains(&"")
}

pub(super) const PLUGIN: &[Rule<ConnectPlugin>] = &[
    Rule {
        field: "name",
        message: "a plugin's name has only letters, digits, '-', '_' and '.', and starts with a letter or digit",
        cel: "self.name.matches('^[a-zA-Z0-9][-_.a-zA-Z0-9]*$')",
        holds: |plugin| {
            plugin.name.starts_with(|first: char| first.is_ascii_alphanumeric())
                && plugin.name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte))
        },
    },
    Rule {
        field: "",
        message: "a plugin has one source: set url and sha256, or maven, or image and path",
        cel: "(has(self.url) ? 1 : 0) + (has(self.maven) ? 1 : 0) + (has(self.image) ? 1 : 0) == 1 && \
              has(self.image) == has(self.path) && \
              (has(self.maven) || has(self.url) == (has(self.sha256) || has(self.sha512)))",
        holds: |ConnectPlugin { url, maven, image, path, sha256, sha512, .. }| {
            let has_checksum = sha256.is_some() || sha512.is_some();
            [url, maven, image].into_iter().flatten().count() == 1
                && image.is_some() == path.is_some()
                && (maven.is_some() || url.is_some() == has_checksum)
        },
    },
    Rule {
        field: "maven",
        message: "write GROUP:ARTIFACT:VERSION[:TYPE[:CLASSIFIER]], such as org.apache.kafka:connect-file:4.3.1",
        cel: "!has(self.maven) || self.maven.matches('^[-+_.a-zA-Z0-9]+(:[-+_.a-zA-Z0-9]+){2,4}$')",
        holds: |plugin| plugin.maven.as_deref().is_none_or(are_coordinates),
    },
    Rule {
        field: "repositories",
        message: "use URLs that start with https:// or http://, and only together with maven",
        cel: "!has(self.repositories) || has(self.maven) && \
              self.repositories.all(url, url.startsWith('https://') || url.startsWith('http://'))",
        holds: |plugin| {
            plugin.repositories.iter().flatten().all(|url| plugin.maven.is_some() && is_http(url))
        },
    },
    Rule {
        field: "url",
        message: "use a URL that starts with https:// or http://",
        cel: "!has(self.url) || self.url.startsWith('https://') || self.url.startsWith('http://')",
        holds: |plugin| plugin.url.as_deref().is_none_or(is_http),
    },
    Rule {
        field: "sha256",
        message: "write only the 64 hexadecimal digits that sha256sum prints",
        cel: "!has(self.sha256) || self.sha256.matches('^[0-9a-fA-F]{64}$')",
        holds: |plugin| is_digest(plugin.sha256.as_ref(), 64),
    },
    Rule {
        field: "sha512",
        message: "write only the 128 hexadecimal digits that sha512sum prints",
        cel: "!has(self.sha512) || self.sha512.matches('^[0-9a-fA-F]{128}$')",
        holds: |plugin| is_digest(plugin.sha512.as_ref(), 128),
    },
    Rule {
        field: "path",
        message: "use an absolute path in the plugin's image, such as /plugin",
        cel: "!has(self.path) || self.path.startsWith('/')",
        holds: |plugin| plugin.path.as_ref().is_none_or(|path| path.starts_with('/')),
    },
];

/// The OpenAPI schema of the spec.
pub(crate) static SCHEMA: LazyLock<Value> = LazyLock::new(schema_of::<KafkaConnectSpec>);

/// Validates a `KafkaConnect`.
pub(crate) fn violations(connect: &KafkaConnect) -> Vec<Violation> {
    let mut violations = connect.spec.violations();
    check(CONNECT, "", connect, &mut violations);
    violations
}

impl KafkaConnectSpec {
    /// The topics of configs, offsets and states of the workers with this group.
    pub fn storage_topics(&self, group: &str) -> [String; 3] {
        [
            (&self.config_storage_topic, "configs"),
            (&self.offset_storage_topic, "offsets"),
            (&self.status_storage_topic, "status"),
        ]
        .map(|(topic, suffix)| topic.clone().unwrap_or_else(|| format!("{group}.{suffix}")))
    }

    /// Validates the spec. The rules for config keys and metrics, and for the names of loggers, topics and objects,
    /// have no CEL.
    pub fn violations(&self) -> Vec<Violation> {
        let mut violations = schema_violations(&SCHEMA, "spec", self);
        for (index, plugin) in self.plugins.iter().enumerate() {
            check(PLUGIN, &format!("spec.plugins[{index}]"), plugin, &mut violations);
        }
        if let Some(exporter) = self.exporter() {
            check(PLUGIN, "spec.metrics", &exporter, &mut violations);
        }
        violations.extend(self.logging.iter().flat_map(ConnectLogging::violations));

        let secrets =
            self.secrets.iter().enumerate().map(|(index, name)| (format!("secrets[{index}]"), name));
        let others = [("user", &self.user), ("serviceAccountName", &self.service_account_name)];
        let others = others.into_iter().filter_map(|(field, name)| Some((field.to_owned(), name.as_ref()?)));
        for (field, _) in secrets.chain(others).filter(|(_, name)| !is_object_name(name)) {
            let message = "this is not the name of an object in this namespace: use lower-case letters, digits, '-' and '.'";
            violations.push(Violation::new(format!("spec.{field}"), message));
        }
        let topics = self.storage_topics(self.group_id.as_deref().unwrap_or("connect.NAMESPACE.NAME"));
        for (index, kind) in ["config", "offset", "status"].into_iter().enumerate() {
            let shared =
                topics[..index].contains(&topics[index]).then(|| "the three topics must differ".to_owned());
            let problem =
                model::validate_topic_name(&topics[index]).err().map(|error| error.to_string()).or(shared);
            violations.extend(problem.map(|it| {
                Violation::new(format!("spec.{kind}StorageTopic"), format!("{it}: set another name"))
            }));
        }
        violations.extend(config_rules::violations(&self.config));
        if let Some(resources) = &self.resources {
            check_resources("spec.resources", resources, &mut violations);
        }
        violations
            .extend(self.template.iter().flat_map(|template| template.metadata_violations("spec.template")));
        if let Some(metadata) = &self.inherited_metadata {
            violations.extend(metadata.violations("spec.inheritedMetadata"));
        }
        violations
    }
}
