//! The validation rules of a `KafkaUser`, in CEL and in Rust.

use std::collections::BTreeMap;
use std::net::IpAddr;

use super::{
    AclPatternType, AclResource, AclResourceType, AclRule, KafkaUserSpec, SCHEMA, SecretKeyRef,
    SecretMetadata, UserAuthentication, UserAuthenticationType, UserQuotas,
};
use crate::rule::{Rule, Transition, check};
use crate::schema::schema_violations;
use crate::{KafkaUser, Violation};

pub(crate) const USER: &[Rule<KafkaUser>] = &[
    Rule {
        field: "metadata.name",
        message: "the common name of a certificate has at most 64 characters: set a shorter one in spec.userName",
        cel: "!has(self.spec.authentication) || self.spec.authentication.type != 'tls' || \
              size(has(self.spec.userName) ? self.spec.userName : self.metadata.name) <= 64",
        holds: |user| {
            user.spec.authentication_type() != Some(UserAuthenticationType::Tls)
                || user.spec.user_name.as_ref().unwrap_or(&user.metadata.name).chars().count() <= 64
        },
    },
    Rule {
        field: "spec.authentication.password.valueFrom.secretKeyRef.name",
        message: "the operator writes the Secret that has the user's name: keep the password in another Secret",
        cel: "!has(self.spec.authentication) || !has(self.spec.authentication.password) || \
              self.spec.authentication.password.valueFrom.secretKeyRef.name != self.metadata.name",
        holds: |user| user.spec.password_ref().is_none_or(|source| source.name != user.metadata.name),
    },
];

/// These fields can be corrected as long as the resource owns no principal.
pub(crate) const USER_CHANGES: &[Transition<KafkaUser>] = &[
    Transition {
        field: "spec.cluster",
        message: "a user cannot move to another cluster: restore the previous value, or create another KafkaUser",
        cel: "!has(oldSelf.status) || !has(oldSelf.status.username) || self.spec.cluster == oldSelf.spec.cluster || \
              has(oldSelf.status.externalCluster)",
        holds: |change| {
            change.new.spec.cluster == change.old.spec.cluster
                || !change.status_has("username")
                || change.is_external()
        },
    },
    Transition {
        field: "spec.clusterNamespace",
        message: "a user cannot move to another cluster: restore the previous value, or create another KafkaUser",
        cel: "!has(oldSelf.status) || !has(oldSelf.status.username) || \
              (has(self.spec.clusterNamespace) ? self.spec.clusterNamespace : '') == \
              (has(oldSelf.spec.clusterNamespace) ? oldSelf.spec.clusterNamespace : '') || \
              has(oldSelf.status.externalCluster)",
        holds: |change| {
            change.new.spec.cluster_namespace == change.old.spec.cluster_namespace
                || !change.status_has("username")
                || change.is_external()
        },
    },
    Transition {
        field: "spec.principalType",
        message: "a user cannot become a group, nor a group a user: restore the previous value, or create another KafkaUser",
        cel: "!has(oldSelf.status) || !has(oldSelf.status.username) || \
              (has(self.spec.principalType) && self.spec.principalType == 'Group') == \
              (has(oldSelf.spec.principalType) && oldSelf.spec.principalType == 'Group')",
        holds: |change| {
            change.new.spec.is_group() == change.old.spec.is_group() || !change.status_has("username")
        },
    },
    Transition {
        field: "spec.userName",
        message: "a user cannot be renamed: restore the previous name, or create another KafkaUser",
        cel: "!has(oldSelf.status) || !has(oldSelf.status.username) || \
              (has(self.spec.userName) ? self.spec.userName : self.metadata.name) == \
              (has(oldSelf.spec.userName) ? oldSelf.spec.userName : self.metadata.name)",
        holds: |change| {
            change.keeps(|user| user.spec.user_name.as_ref().unwrap_or(&user.metadata.name))
                || !change.status_has("username")
        },
    },
    Transition {
        field: "spec.authentication",
        message: "a change to or from tls and tls-external changes the user's principal: create another KafkaUser",
        cel: "!has(oldSelf.status) || !has(oldSelf.status.username) || \
              (has(self.spec.authentication) && self.spec.authentication.type in ['tls', 'tls-external']) == \
              (has(oldSelf.spec.authentication) && oldSelf.spec.authentication.type in ['tls', 'tls-external'])",
        holds: |change| {
            has_certificate(change.new) == has_certificate(change.old) || !change.status_has("username")
        },
    },
    Transition {
        field: "spec.authentication",
        message: "a change to, from or of serviceAccountName changes the user's principal: create another KafkaUser",
        cel: "!has(oldSelf.status) || !has(oldSelf.status.username) || \
              (has(self.spec.authentication) && has(self.spec.authentication.serviceAccountName) ? \
              self.spec.authentication.serviceAccountName : '') == \
              (has(oldSelf.spec.authentication) && has(oldSelf.spec.authentication.serviceAccountName) ? \
              oldSelf.spec.authentication.serviceAccountName : '')",
        holds: |change| {
            change.new.spec.service_account_name() == change.old.spec.service_account_name()
                || !change.status_has("username")
        },
    },
];

fn has_certificate(user: &KafkaUser) -> bool {
    matches!(
        user.spec.authentication_type(),
        Some(UserAuthenticationType::Tls | UserAuthenticationType::TlsExternal)
    )
}

pub(super) const SPEC: &[Rule<KafkaUserSpec>] = &[
    Rule {
        field: "userName",
        message: "use printable ASCII characters, without 'User:' at the start and without a space at either end",
        cel: "!has(self.userName) || has(self.principalType) && self.principalType == 'Group' || \
              self.userName.matches('^[ -~]*$') && !self.userName.startsWith('User:') && \
              !self.userName.startsWith(' ') && !self.userName.endsWith(' ')",
        holds: |spec| {
            spec.is_group()
                || spec.user_name.as_ref().is_none_or(|name| {
                    name.bytes().all(|byte| (b' '..=b'~').contains(&byte))
                        && !name.starts_with("User:")
                        && name.trim_matches(' ') == name
                })
        },
    },
    Rule {
        field: "userName",
        message: "write the group's name as tokens have it, without 'Group:' at the start and without control characters",
        cel: "!has(self.userName) || !has(self.principalType) || self.principalType != 'Group' || \
              !self.userName.matches('^Group:|\\\\p{Cc}')",
        holds: |spec| {
            let is_malformed = |name: &String| name.starts_with("Group:") || name.contains(char::is_control);
            !spec.is_group() || !spec.user_name.as_ref().is_some_and(is_malformed)
        },
    },
    Rule {
        field: "principalType",
        message: "a group has only ACLs: remove authentication, quotas and template",
        cel: "!has(self.principalType) || self.principalType != 'Group' || \
              !(has(self.authentication) || has(self.quotas) || has(self.template))",
        holds: |spec| {
            !spec.is_group()
                || spec.authentication.is_none() && spec.quotas.is_none() && spec.template.is_none()
        },
    },
    Rule {
        field: "userName",
        message: "'*' stands for all users and ANONYMOUS for all unauthenticated clients: use another name",
        cel: "!has(self.userName) || !(self.userName in ['*', 'ANONYMOUS'])",
        holds: |spec| !matches!(spec.user_name.as_deref(), Some("*" | "ANONYMOUS")),
    },
    Rule {
        field: "userName",
        message: "use letters, digits, '.', '_', '@' and '-' in a common name; for any other subject, remove \
                  spec.authentication and write the whole subject here",
        cel: "!has(self.userName) || !has(self.authentication) || \
              !(self.authentication.type in ['tls', 'tls-external']) || self.userName.matches('^[a-zA-Z0-9._@-]*$')",
        holds: |spec| {
            let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"._@-".contains(&byte);
            !spec.authentication_type().is_some_and(UserAuthenticationType::is_certificate)
                || spec.user_name.as_ref().is_none_or(|name| name.bytes().all(is_plain))
        },
    },
    Rule {
        field: "userName",
        message: "the name of this user follows from its namespace and serviceAccountName: remove the field",
        cel: "!has(self.userName) || !has(self.authentication) || self.authentication.type != 'service-account'",
        holds: |spec| {
            spec.user_name.is_none()
                || spec.authentication_type() != Some(UserAuthenticationType::ServiceAccount)
        },
    },
    Rule {
        field: "listener",
        message: "the listener is for the Secret, which only SCRAM, tls and service-account users have: remove the field",
        cel: "!has(self.listener) || has(self.authentication) && self.authentication.type != 'tls-external'",
        holds: |spec| {
            spec.listener.is_none()
                || spec.authentication_type().is_some_and(|kind| kind != UserAuthenticationType::TlsExternal)
        },
    },
];

pub(super) const AUTHENTICATION: &[Rule<UserAuthentication>] = &[
    Rule {
        field: "password",
        message: "only scram-sha-512 and scram-sha-256 have a password: remove the field",
        cel: "!has(self.password) || self.type in ['scram-sha-512', 'scram-sha-256']",
        holds: |authentication| {
            use UserAuthenticationType::{ScramSha256, ScramSha512};
            authentication.password.is_none() || matches!(authentication.kind, ScramSha512 | ScramSha256)
        },
    },
    Rule {
        field: "",
        message: "the type service-account needs serviceAccountName, and no other type has it: set both or neither",
        cel: "(self.type == 'service-account') == has(self.serviceAccountName)",
        holds: |authentication| {
            (authentication.kind == UserAuthenticationType::ServiceAccount)
                == authentication.service_account_name.is_some()
        },
    },
    Rule {
        field: "serviceAccountName",
        message: "use the name of a ServiceAccount in this namespace: lower-case letters, digits, '-' and '.'",
        cel: "!has(self.serviceAccountName) || self.serviceAccountName.matches('^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$')",
        holds: |authentication| {
            authentication.service_account_name.as_deref().is_none_or(crate::resource::is_object_name)
        },
    },
    Rule {
        field: "validityDays",
        message: "only the type tls has validityDays and renewalDays: remove them",
        cel: "self.type == 'tls' || !has(self.validityDays) && !has(self.renewalDays)",
        holds: |authentication| {
            authentication.kind == UserAuthenticationType::Tls
                || authentication.validity_days.or(authentication.renewal_days).is_none()
        },
    },
    Rule {
        field: "renewalDays",
        message: "set both validityDays and renewalDays or neither, and make renewalDays the smaller",
        cel: "has(self.validityDays) == has(self.renewalDays) && \
              (!has(self.renewalDays) || self.renewalDays < self.validityDays)",
        holds: |authentication| match (authentication.validity_days, authentication.renewal_days) {
            (Some(validity), Some(renewal)) => renewal < validity,
            (validity, renewal) => validity == renewal,
        },
    },
];

pub(crate) const SECRET_KEY_REF: &[Rule<SecretKeyRef>] = &[Rule {
    field: "name",
    message: "use the name of a Secret in this namespace: lower-case letters, digits, '-' and '.'",
    cel: "self.name.matches('^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$')",
    holds: |source| crate::resource::is_object_name(&source.name),
}];

pub(crate) const QUOTAS: &[Rule<UserQuotas>] = &[Rule {
    field: "controllerMutationRate",
    message: "use a rate above 0, or remove the field for no limit",
    cel: "!has(self.controllerMutationRate) || self.controllerMutationRate > 0.0",
    holds: |quotas| quotas.controller_mutation_rate.is_none_or(|rate| rate.0 > 0.0),
}];

pub(super) const SECRET_METADATA: &[Rule<SecretMetadata>] = &[
    Rule {
        field: "labels",
        message: "the operator sets app.kubernetes.io/managed-by and the labels under ottla.dev/: remove them",
        cel: "!has(self.labels) || !('app.kubernetes.io/managed-by' in self.labels) && \
              self.labels.all(key, !key.startsWith('ottla.dev/'))",
        holds: |metadata| avoids(&metadata.labels, "app.kubernetes.io/managed-by"),
    },
    Rule {
        field: "annotations",
        message: "the operator uses strimzi.io/force-renew and the annotations under ottla.dev/: remove them",
        cel: "!has(self.annotations) || !('strimzi.io/force-renew' in self.annotations) && \
              self.annotations.all(key, !key.startsWith('ottla.dev/'))",
        holds: |metadata| avoids(&metadata.annotations, "strimzi.io/force-renew"),
    },
];

fn avoids(entries: &BTreeMap<String, String>, reserved: &str) -> bool {
    entries.keys().all(|key| key != reserved && !key.starts_with("ottla.dev/"))
}

pub(super) const ACL: &[Rule<AclRule>] = &[Rule {
    field: "host",
    message: "use one IP address, a subnet such as 10.0.0.0/8, or '*': Kafka does not match host names",
    cel: "!has(self.host) || self.host == '*' || isIP(self.host) || isCIDR(self.host)",
    holds: |rule| rule.host.as_deref().is_none_or(|host| host == "*" || is_ip(host) || is_cidr(host)),
}];

/// Like CEL's `isIP`, which refuses IPv4-mapped addresses.
fn is_ip(text: &str) -> bool {
    text.parse::<IpAddr>().is_ok_and(|ip| ip.to_canonical() == ip)
}

/// Like CEL's `isCIDR`, which refuses leading zeros.
fn is_cidr(text: &str) -> bool {
    let Some((address, prefix)) = text.split_once('/') else { return false };
    let has_leading_zero = prefix.len() > 1 && prefix.starts_with('0');
    is_ip(address) && !has_leading_zero && text.parse::<model::Subnet>().is_ok()
}

pub(super) const ACL_RESOURCE: &[Rule<AclResource>] = &[
    Rule {
        field: "name",
        message: "set a name, a prefix, or '*' for all resources of the type",
        cel: "self.type == 'cluster' || has(self.name)",
        holds: |resource| resource.kind == AclResourceType::Cluster || resource.name.is_some(),
    },
    Rule {
        field: "name",
        message: "the name of a user resource is a principal: write it as User:alice, or use '*'",
        cel: "self.type != 'user' || !has(self.name) || self.name == '*' || self.name.startsWith('User:')",
        holds: |resource| {
            resource.kind != AclResourceType::User
                || resource.name.as_ref().is_none_or(|name| name == "*" || name.starts_with("User:"))
        },
    },
    Rule {
        field: "name",
        message: "there is only one cluster: remove name and patternType",
        cel: "self.type != 'cluster' || \
              (!has(self.patternType) || self.patternType == 'literal') && \
              (!has(self.name) || self.name == 'kafka-cluster')",
        holds: |resource| {
            resource.kind != AclResourceType::Cluster
                || resource.pattern_type == AclPatternType::Literal
                    && matches!(resource.name.as_deref(), None | Some("kafka-cluster"))
        },
    },
];

/// Validates a user.
pub(crate) fn violations(user: &KafkaUser) -> Vec<Violation> {
    let spec = &user.spec;
    let mut violations = schema_violations(&SCHEMA, "spec", spec);
    check(USER, "", user, &mut violations);
    check(SPEC, "spec", spec, &mut violations);
    if let Some(authentication) = &spec.authentication {
        check(AUTHENTICATION, "spec.authentication", authentication, &mut violations);
    }
    if let Some(source) = spec.password_ref() {
        check(SECRET_KEY_REF, "spec.authentication.password.valueFrom.secretKeyRef", source, &mut violations);
    }
    if let Some(quotas) = &spec.quotas {
        check(QUOTAS, "spec.quotas", quotas, &mut violations);
    }
    if let Some(metadata) = spec.secret_metadata() {
        check(SECRET_METADATA, "spec.template.secret.metadata", metadata, &mut violations);
    }

    for (index, rule) in spec.authorization.iter().flat_map(|authorization| &authorization.acls).enumerate() {
        let path = format!("spec.authorization.acls[{index}]");
        check(ACL, &path, rule, &mut violations);
        check(ACL_RESOURCE, &format!("{path}.resource"), &rule.resource, &mut violations);
    }
    violations
}
