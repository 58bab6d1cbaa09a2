//! The validation rules of a `KafkaMirrorLink`, in CEL and in Rust.

use std::sync::LazyLock;

use serde_json::Value;

use super::{
    KafkaMirrorLinkSpec, LinkAuthentication, LinkAuthenticationType, LinkSide, LinkState, MirrorMaker2,
    MirrorMode, Side, Workers,
};
use crate::rule::{Rule, Transition, check};
use crate::schema::{schema_of, schema_violations};
use crate::{KafkaMirrorLink, Violation, kafka_cluster, kafka_user};

/// The schema of a link's spec.
pub(crate) static SCHEMA: LazyLock<Value> = LazyLock::new(schema_of::<KafkaMirrorLinkSpec>);

pub(crate) const LINK: &[Rule<KafkaMirrorLink>] = &[Rule {
    field: "metadata.name",
    message: "the name is a label of the workers and part of topic names: use at most 63 characters",
    cel: "size(self.metadata.name) <= 63",
    holds: |link| link.metadata.name.len() <= 63,
}];

pub(super) const SPEC: &[Rule<KafkaMirrorLinkSpec>] = &[
    Rule {
        field: "target.bootstrapServers",
        message: "mode OffsetPreserving writes only to a KafkaCluster: set target.cluster, or use mode MirrorMaker2",
        cel: "self.mode == 'MirrorMaker2' || !has(self.target.bootstrapServers)",
        holds: |spec| {
            spec.settings.mode == MirrorMode::MirrorMaker2 || spec.target.bootstrap_servers.is_none()
        },
    },
    Rule {
        field: "source",
        message: "source and target are the same cluster: name two different ones",
        cel: "!has(self.source.cluster) || !has(self.target.cluster) || self.source.cluster != self.target.cluster || \
              (has(self.source.clusterNamespace) ? self.source.clusterNamespace : '') != \
              (has(self.target.clusterNamespace) ? self.target.clusterNamespace : '')",
        holds: |KafkaMirrorLinkSpec { source, target, .. }| {
            source.cluster.is_none()
                || source.cluster != target.cluster
                || source.cluster_namespace != target.cluster_namespace
        },
    },
    Rule {
        field: "state",
        message: "Promoted and FailedOver need mode OffsetPreserving; the topics of mode MirrorMaker2 are always \
                  writable, so use Paused",
        cel: "self.mode == 'OffsetPreserving' || self.state in ['Mirroring', 'Paused']",
        holds: |spec| spec.settings.mode == MirrorMode::OffsetPreserving || !is_final(spec.settings.state),
    },
    Rule {
        field: "topics.overrides",
        message: "Promoted and FailedOver need mode OffsetPreserving; the topics of mode MirrorMaker2 are always \
                  writable, so use Paused",
        cel: "self.mode == 'OffsetPreserving' || !has(self.topics.overrides) || \
              self.topics.overrides.all(topic, !has(topic.state) || topic.state in ['Mirroring', 'Paused'])",
        holds: |spec| {
            spec.settings.mode == MirrorMode::OffsetPreserving
                || spec.settings.topics.overrides.iter().all(|topic| !topic.state.is_some_and(is_final))
        },
    },
    Rule {
        field: "topics.overrides",
        message: "an override names one topic, not a pattern: use letters, digits, '.', '_' and '-'",
        cel: "!has(self.topics.overrides) || self.topics.overrides.all(topic, topic.name.matches('^[A-Za-z0-9._-]*$'))",
        holds: |spec| spec.settings.topics.overrides.iter().all(|topic| is_topic_text(&topic.name)),
    },
    Rule {
        field: "mirrorMaker2",
        message: "these settings have no effect in mode OffsetPreserving: remove them, or use mode MirrorMaker2",
        cel: "self.mode == 'MirrorMaker2' || !has(self.mirrorMaker2)",
        holds: |spec| spec.settings.mode == MirrorMode::MirrorMaker2 || spec.settings.mirror_maker2.is_none(),
    },
];

/// The link's progress and the state of its topics are stored on the target, in a form that depends on the mode.
pub(crate) const SPEC_CHANGES: &[Transition<KafkaMirrorLinkSpec>] = &[
    Transition {
        field: "mode",
        message: "a link cannot change its mode: restore the previous value, or create another KafkaMirrorLink",
        cel: "self.mode == oldSelf.mode",
        holds: |change| change.new.settings.mode == change.old.settings.mode,
    },
    Transition {
        field: "target",
        message: "a link cannot move to another target: restore the previous value, or create another KafkaMirrorLink",
        cel: "(has(self.target.cluster) ? self.target.cluster : '') == \
              (has(oldSelf.target.cluster) ? oldSelf.target.cluster : '') && \
              (has(self.target.clusterNamespace) ? self.target.clusterNamespace : '') == \
              (has(oldSelf.target.clusterNamespace) ? oldSelf.target.clusterNamespace : '')",
        holds: |change| {
            change.new.target.cluster == change.old.target.cluster
                && change.new.target.cluster_namespace == change.old.target.cluster_namespace
        },
    },
];

pub(super) const SIDE: &[Rule<LinkSide>] = &[
    Rule {
        field: "",
        message: "set exactly one of cluster and bootstrapServers",
        cel: "has(self.cluster) != has(self.bootstrapServers)",
        holds: |side| side.cluster.is_some() != side.bootstrap_servers.is_some(),
    },
    Rule {
        field: "",
        message: "the operator provides the credentials for a KafkaCluster: remove tls and authentication",
        cel: "!has(self.cluster) || !has(self.tls) && !has(self.authentication)",
        holds: |side| side.cluster.is_none() || side.tls.is_none() && side.authentication.is_none(),
    },
    Rule {
        field: "clusterNamespace",
        message: "it is the namespace of a KafkaCluster: set cluster, or remove it",
        cel: "has(self.cluster) || !has(self.clusterNamespace)",
        holds: |side| side.cluster.is_some() || side.cluster_namespace.is_none(),
    },
    Rule {
        field: "clusterNamespace",
        message: "use the name of one namespace: lower-case letters, digits and '-'",
        cel: "!has(self.clusterNamespace) || self.clusterNamespace.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?$')",
        holds: |side| {
            let is_label = |name: &String| crate::resource::is_object_name(name) && !name.contains('.');
            side.cluster_namespace.as_ref().is_none_or(is_label)
        },
    },
    Rule {
        field: "bootstrapServers",
        message: "use host:port, separated by commas, as in kafka-0.example.com:9092,kafka-1.example.com:9092",
        cel: r"!has(self.bootstrapServers) || (self.bootstrapServers + ',').matches('^( *([A-Za-z0-9._-]+|\\[[0-9A-Fa-f:.]+\\]):[0-9]{1,5} *,)+$')",
        holds: |side| side.bootstrap_servers.iter().flat_map(|list| list.split(',')).all(is_address),
    },
    Rule {
        field: "tls",
        message: "a client certificate needs TLS: set tls, if only to {}",
        cel: "!has(self.authentication) || self.authentication.type != 'tls' || has(self.tls)",
        holds: |side| {
            side.tls.is_some()
                || side.authentication.as_ref().is_none_or(|it| it.kind != LinkAuthenticationType::Tls)
        },
    },
    Rule {
        field: "tls",
        message: "the type aws-iam needs TLS: set tls, if only to {}",
        cel: "!has(self.authentication) || self.authentication.type != 'aws-iam' || has(self.tls)",
        holds: |side| {
            side.tls.is_some()
                || side
                    .authentication
                    .as_ref()
                    .is_none_or(|login| login.kind != LinkAuthenticationType::AwsIam)
        },
    },
];

pub(crate) const AUTHENTICATION: &[Rule<LinkAuthentication>] = &[
    Rule {
        field: "",
        message: "the type tls takes certificate and key, and neither username nor password",
        cel: "self.type != 'tls' || has(self.certificate) && has(self.key) && !has(self.username) && !has(self.password)",
        holds: |it| it.kind != LinkAuthenticationType::Tls || fields(it) == [false, false, true, true],
    },
    Rule {
        field: "",
        message: "SCRAM and PLAIN take username and password, and neither certificate nor key",
        cel: "self.type in ['tls', 'kerberos', 'aws-iam'] || \
              has(self.username) && has(self.password) && !has(self.certificate) && !has(self.key)",
        holds: |it| {
            matches!(
                it.kind,
                LinkAuthenticationType::Tls
                    | LinkAuthenticationType::Kerberos
                    | LinkAuthenticationType::AwsIam
            ) || fields(it) == [true, true, false, false]
        },
    },
    Rule {
        field: "",
        message: "the type kerberos takes principal, keytab and kdcs, and no username, password, certificate or key",
        cel: "self.type != 'kerberos' || has(self.principal) && has(self.keytab) && has(self.kdcs) && \
              !has(self.username) && !has(self.password) && !has(self.certificate) && !has(self.key)",
        holds: |it| {
            it.kind != LinkAuthenticationType::Kerberos
                || kerberos_fields(it) == [true; 3] && fields(it) == [false; 4]
        },
    },
    Rule {
        field: "",
        message: "principal, keytab, serviceName and kdcs apply only to the type kerberos: remove them",
        cel: "self.type == 'kerberos' || \
              !(has(self.principal) || has(self.keytab) || has(self.serviceName) || has(self.kdcs))",
        holds: |it| {
            it.kind == LinkAuthenticationType::Kerberos
                || kerberos_fields(it) == [false; 3] && it.service_name.is_none()
        },
    },
    Rule {
        field: "principal",
        message: "add the realm, as in mirror@EXAMPLE.COM",
        cel: "!has(self.principal) || self.principal.contains('@') && !self.principal.endsWith('@')",
        holds: |it| it.principal.as_ref().is_none_or(|name| name.contains('@') && !name.ends_with('@')),
    },
    Rule {
        field: "serviceName",
        message: kafka_cluster::NOT_A_SERVICE_NAME,
        cel: "!has(self.serviceName) || self.serviceName.matches('^[A-Za-z0-9._-]*$')",
        holds: |it| it.service_name.as_deref().is_none_or(is_topic_text),
    },
    Rule {
        field: "kdcs",
        message: "write one host or host:port in each entry, as in kdc.example.com:88",
        cel: r"!has(self.kdcs) || self.kdcs.all(kdc, kdc.matches('^([A-Za-z0-9._-]+|\\[[0-9A-Fa-f:.]+\\])(:[0-9]{1,5})?$'))",
        holds: |it| it.kdcs.iter().flatten().all(|kdc| is_kdc(kdc)),
    },
    Rule {
        field: "",
        message: "set serviceRealm and serviceKdcs together, and only for the type kerberos",
        cel: "has(self.serviceRealm) == has(self.serviceKdcs) && (self.type == 'kerberos' || !has(self.serviceRealm))",
        holds: |it| {
            it.service_realm.is_some() == it.service_kdcs.is_some()
                && (it.kind == LinkAuthenticationType::Kerberos || it.service_realm.is_none())
        },
    },
    Rule {
        field: "serviceRealm",
        message: "use the name of one realm, such as EXAMPLE.COM: letters, digits, '.', '_' and '-'",
        cel: "!has(self.serviceRealm) || self.serviceRealm.matches('^[A-Za-z0-9._-]*$')",
        holds: |it| it.service_realm.as_deref().is_none_or(is_topic_text),
    },
    Rule {
        field: "serviceKdcs",
        message: "write one host or host:port in each entry, as in kdc.example.com:88",
        cel: r"!has(self.serviceKdcs) || self.serviceKdcs.all(kdc, kdc.matches('^([A-Za-z0-9._-]+|\\[[0-9A-Fa-f:.]+\\])(:[0-9]{1,5})?$'))",
        holds: |it| it.service_kdcs.iter().flatten().all(|kdc| is_kdc(kdc)),
    },
    Rule {
        field: "",
        message: "the type aws-iam takes accessKeyId and secretAccessKey, and no username, password, certificate or key",
        cel: "self.type != 'aws-iam' || has(self.accessKeyId) && has(self.secretAccessKey) && \
              !has(self.username) && !has(self.password) && !has(self.certificate) && !has(self.key)",
        holds: |it| {
            it.kind != LinkAuthenticationType::AwsIam
                || it.access_key_id.is_some() && it.secret_access_key.is_some() && fields(it) == [false; 4]
        },
    },
    Rule {
        field: "",
        message: "accessKeyId, secretAccessKey, sessionToken, region and roleArn apply only to the type aws-iam: remove them",
        cel: "self.type == 'aws-iam' || !(has(self.accessKeyId) || has(self.secretAccessKey) || \
              has(self.sessionToken) || has(self.region) || has(self.roleArn))",
        holds: |it| {
            let has_key = [&it.access_key_id, &it.secret_access_key, &it.session_token]
                .into_iter()
                .any(Option::is_some);
            it.kind == LinkAuthenticationType::AwsIam
                || !has_key && it.region.is_none() && it.role_arn.is_none()
        },
    },
    Rule {
        field: "region",
        message: "use the name of one region, such as eu-west-1",
        cel: "!has(self.region) || self.region.matches('^[a-z]+(-[a-z]+)+-[0-9]+$')",
        holds: |it| it.region.as_deref().is_none_or(is_region),
    },
    Rule {
        field: "roleArn",
        message: "use the ARN of a role, such as arn:aws:iam::111122223333:role/mirror",
        cel: "!has(self.roleArn) || self.roleArn.startsWith('arn:') && self.roleArn.contains(':role/')",
        holds: |it| it.role_arn.as_ref().is_none_or(|arn| arn.starts_with("arn:") && arn.contains(":role/")),
    },
];

fn is_region(name: &str) -> bool {
    let parts: Vec<&str> = name.split('-').collect();
    let [words @ .., number] = parts.as_slice() else { return false };
    let has_only = |part: &str, class: fn(&u8) -> bool| !part.is_empty() && part.as_bytes().iter().all(class);

    words.len() >= 2
        && words.iter().all(|word| has_only(word, u8::is_ascii_lowercase))
        && has_only(number, u8::is_ascii_digit)
}

fn is_kdc(entry: &str) -> bool {
    !entry.contains(' ') && (is_address(entry) || is_address(&format!("{entry}:88")))
}

pub(super) const MIRROR_MAKER2: &[Rule<MirrorMaker2>] = &[
    Rule {
        field: "",
        message: "the aliases and the separator become parts of topic names: use letters, digits, '.', '_' and '-'",
        cel: "(!has(self.sourceAlias) || self.sourceAlias.matches('^[A-Za-z0-9._-]*$')) && \
              (!has(self.targetAlias) || self.targetAlias.matches('^[A-Za-z0-9._-]*$')) && \
              self.separator.matches('^[A-Za-z0-9._-]*$')",
        holds: |it| {
            it.source_alias
                .iter()
                .chain(&it.target_alias)
                .chain([&it.separator])
                .all(|text| is_topic_text(text))
        },
    },
    Rule {
        field: "targetAlias",
        message: "the two clusters need different aliases: change one",
        cel: "!has(self.sourceAlias) || !has(self.targetAlias) || self.sourceAlias != self.targetAlias",
        holds: |it| it.source_alias.is_none() || it.source_alias != it.target_alias,
    },
    Rule {
        field: "takeOver.offsetsTopic",
        message: "use a topic's name: letters, digits, '.', '_' and '-'",
        cel: "!has(self.takeOver) || !has(self.takeOver.offsetsTopic) || \
              self.takeOver.offsetsTopic.matches('^[A-Za-z0-9._-]*$')",
        holds: |it| {
            it.take_over.iter().flat_map(|from| &from.offsets_topic).all(|topic| is_topic_text(topic))
        },
    },
];

pub(super) const WORKERS: &[Rule<Workers>] = &[Rule {
    field: "maxBytesPerSecond",
    message: "use at least 1Ki, or remove the field for no limit",
    cel: "!has(self.maxBytesPerSecond) || !isQuantity(string(self.maxBytesPerSecond)) || \
          quantity(string(self.maxBytesPerSecond)).compareTo(quantity('1Ki')) >= 0",
    holds: |workers| workers.max_bytes_per_second.as_ref().is_none_or(|limit| limit.bytes() >= 1024),
}];

fn is_final(state: LinkState) -> bool {
    matches!(state, LinkState::Promoted | LinkState::FailedOver)
}

fn is_topic_text(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte))
}

pub(crate) fn is_address(address: &str) -> bool {
    let Some((host, port)) = address.trim_matches(' ').rsplit_once(':') else { return false };
    let is_host = match host.strip_prefix('[').and_then(|host| host.strip_suffix(']')) {
        Some(ip) => {
            !ip.is_empty() && ip.bytes().all(|byte| byte.is_ascii_hexdigit() || b":.".contains(&byte))
        }
        None => !host.is_empty() && is_topic_text(host),
    };
    is_host && (1..=5).contains(&port.len()) && port.bytes().all(|byte| byte.is_ascii_digit())
}

/// Whether user name, password, certificate and key are set.
fn fields(it: &LinkAuthentication) -> [bool; 4] {
    [it.username.is_some(), it.password.is_some(), it.certificate.is_some(), it.key.is_some()]
}

/// Whether principal, keytab and KDCs are set.
fn kerberos_fields(it: &LinkAuthentication) -> [bool; 3] {
    [it.principal.is_some(), it.keytab.is_some(), it.kdcs.is_some()]
}

/// Validates a link. Its regular expressions are checked by `mirror::check_filters`.
pub(crate) fn violations(link: &KafkaMirrorLink) -> Vec<Violation> {
    let spec = &link.spec;
    let mut violations = schema_violations(&SCHEMA, "spec", spec);
    check(LINK, "", link, &mut violations);
    check(SPEC, "spec", spec, &mut violations);

    for side in Side::BOTH {
        let path = format!("spec.{side}");
        let side = spec.side(side);
        check(SIDE, &path, side, &mut violations);
        if let Some(authentication) = &side.authentication {
            check(AUTHENTICATION, &format!("{path}.authentication"), authentication, &mut violations);
        }
        for (field, source) in side.secret_refs() {
            check(kafka_user::SECRET_KEY_REF, &format!("{path}.{field}"), source, &mut violations);
        }
    }

    if let Some(settings) = &spec.settings.mirror_maker2 {
        check(MIRROR_MAKER2, "spec.mirrorMaker2", settings, &mut violations);
    }

    check(WORKERS, "spec.workers", &spec.workers, &mut violations);
    if let Some(template) = &spec.workers.template {
        violations.extend(template.metadata_violations("spec.workers.template"));
    }
    if let Some(metadata) = &spec.inherited_metadata {
        violations.extend(metadata.violations("spec.inheritedMetadata"));
    }
    if let Some(resources) = &spec.workers.resources {
        kafka_cluster::check_resources("spec.workers.resources", resources, &mut violations);
    }
    violations
}
