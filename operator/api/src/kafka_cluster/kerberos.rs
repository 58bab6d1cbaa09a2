//! The keytab of a Kerberos listener, delegation tokens, and their rules.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::security_rules::{NOT_A_SECRET_KEY, NOT_A_SECRET_NAME, is_object_name, is_secret_key};
use super::{KafkaClusterSpec, Listener, ListenerAuthentication, ListenerAuthenticationType as Type};
use crate::Violation;
use crate::rule::{Rule, check, validations};

/// The first part of the brokers' service principals, unless `serviceName` is set.
pub const DEFAULT_SERVICE_NAME: &str = "kafka";
pub(crate) const NOT_A_SERVICE_NAME: &str =
    "use only the first part of the brokers' principals, such as kafka: letters, digits, '.', '_' and '-'";

/// A keytab in a Secret in the cluster's namespace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(KEYTAB, &[])))]
pub struct KeytabSource {
    /// Name of the Secret.
    #[schemars(length(min = 1, max = 253))]
    pub secret_name: String,
    /// Key in the Secret. Defaults to `keytab`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub key: Option<String>,
}

impl KeytabSource {
    /// The key in the Secret.
    pub fn key(&self) -> &str {
        self.key.as_deref().unwrap_or("keytab")
    }
}

/// Settings of delegation tokens.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct DelegationTokens {
    /// Whether tokens can be created and used. If false, their key is kept. Defaults to true.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub enabled: Option<bool>,
}

impl DelegationTokens {
    /// The key of `server.properties` with the secret from which the tokens' passwords are derived.
    pub const SECRET_KEY: &str = "delegation.token.secret.key";
}

impl KafkaClusterSpec {
    /// Whether delegation tokens are enabled.
    pub fn has_delegation_tokens(&self) -> bool {
        self.delegation_tokens.as_ref().is_some_and(|tokens| tokens.enabled != Some(false))
    }
}

impl Listener {
    /// The listener's authentication, if its type is `kerberos`.
    pub fn kerberos(&self) -> Option<&ListenerAuthentication> {
        self.authentication.as_ref().filter(|it| it.kind == Type::Kerberos)
    }

    /// The source of a Kerberos listener's keytab.
    pub fn keytab(&self) -> Option<&KeytabSource> {
        self.kerberos()?.keytab.as_ref()
    }
}

const KEYTAB: &[Rule<KeytabSource>] = &[
    Rule {
        field: "secretName",
        message: NOT_A_SECRET_NAME,
        cel: "self.secretName.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')",
        holds: |source| is_object_name(&source.secret_name),
    },
    Rule {
        field: "key",
        message: NOT_A_SECRET_KEY,
        cel: "!has(self.key) || self.key.matches('^[A-Za-z0-9_-][A-Za-z0-9._-]*$')",
        holds: |source| is_secret_key(source.key()),
    },
];

pub(super) const AUTHENTICATION: &[Rule<ListenerAuthentication>] = &[
    Rule {
        field: "",
        message: "type kerberos needs realm and keytab, as in {type: kerberos, realm: EXAMPLE.COM, keytab: \
                  {secretName: kafka-keytab}}",
        cel: "self.type != 'kerberos' || (has(self.realm) && has(self.keytab))",
        holds: |it| it.kind != Type::Kerberos || (it.realm.is_some() && it.keytab.is_some()),
    },
    Rule {
        field: "",
        message: "realm, keytab, serviceName and principalToLocalRules apply only to type kerberos: remove them",
        cel: "self.type == 'kerberos' || \
              !(has(self.realm) || has(self.keytab) || has(self.serviceName) || has(self.principalToLocalRules))",
        holds: |it| {
            it.kind == Type::Kerberos
                || (it.realm.is_none()
                    && it.keytab.is_none()
                    && it.service_name.is_none()
                    && it.principal_to_local_rules.is_none())
        },
    },
    Rule {
        field: "realm",
        message: "use the name of one realm, such as EXAMPLE.COM: letters, digits, '.', '_' and '-'",
        cel: "!has(self.realm) || self.realm.matches('^[A-Za-z0-9._-]*$')",
        holds: |it| it.realm.as_deref().is_none_or(is_plain),
    },
    Rule {
        field: "serviceName",
        message: NOT_A_SERVICE_NAME,
        cel: "!has(self.serviceName) || self.serviceName.matches('^[A-Za-z0-9._-]*$')",
        holds: |it| it.service_name.as_deref().is_none_or(is_plain),
    },
    Rule {
        field: "account",
        message: "set it only for type kerberos, to an account's name without its realm, such as svc-kafka",
        cel: "!has(self.account) || self.type == 'kerberos' && self.account.matches('^[A-Za-z0-9._-]*[$]?$')",
        holds: |it| {
            // The name of a computer account or managed service account ends with `$`.
            let is_name = |account: &str| is_plain(account.strip_suffix('$').unwrap_or(account));
            it.account.as_deref().is_none_or(|account| it.kind == Type::Kerberos && is_name(account))
        },
    },
    Rule {
        field: "principalToLocalRules",
        message: "write one rule in each entry, DEFAULT or RULE:[n:format](regex)s/from/to/, without a comma",
        cel: "!has(self.principalToLocalRules) || self.principalToLocalRules.all(rule, \
              rule == 'DEFAULT' || (rule.startsWith('RULE:') && !rule.contains(',')))",
        holds: |it| {
            let mut rules = it.principal_to_local_rules.iter().flatten();
            rules.all(|rule| rule == "DEFAULT" || (rule.starts_with("RULE:") && !rule.contains(',')))
        },
    },
];

pub(super) const SPEC: &[Rule<KafkaClusterSpec>] = &[
    Rule {
        field: "delegationTokens",
        message: "tokens log in through SASL: add a listener whose authentication.type is kerberos, oauth, plain, \
                  scram-sha-512 or scram-sha-256",
        cel: "!has(self.delegationTokens) || (has(self.delegationTokens.enabled) && !self.delegationTokens.enabled) || \
              self.listeners.exists(it, has(it.authentication) && !(it.authentication.type in ['tls', 'service-account']))",
        holds: |spec| {
            let takes_tokens = |listener: &Listener| {
                listener.sasl_mechanism().is_some() && listener.service_accounts().is_none()
            };
            !spec.has_delegation_tokens() || spec.listeners.iter().any(takes_tokens)
        },
    },
    Rule {
        field: "schemaRegistry",
        message: "the schema registry takes no Kerberos tickets, so no client could log in: add a listener with another \
                  authentication, such as {name: scram, port: 9096, type: internal, tls: true, authentication: {type: \
                  scram-sha-512}}",
        cel: "!has(self.schemaRegistry) || !self.schemaRegistry.enabled || \
              self.listeners.all(it, !has(it.authentication)) || \
              self.listeners.exists(it, has(it.authentication) && it.authentication.type != 'kerberos')",
        holds: |spec| {
            let kinds = || spec.listeners.iter().filter_map(Listener::authentication_type);
            spec.enabled_registry().is_none()
                || kinds().next().is_none()
                || kinds().any(|kind| kind != Type::Kerberos)
        },
    },
];

/// Adds the violations. The syntax of a principal-to-local rule is checked by `plan::objects::kerberos`.
pub(super) fn check_spec(spec: &KafkaClusterSpec, violations: &mut Vec<Violation>) {
    check(SPEC, "spec", spec, violations);
    for (index, listener) in spec.listeners.iter().enumerate() {
        let Some(authentication) = &listener.authentication else { continue };
        let path = format!("spec.listeners[{index}].authentication");
        check(AUTHENTICATION, &path, authentication, violations);
        if let Some(keytab) = &authentication.keytab {
            check(KEYTAB, &format!("{path}.keytab"), keytab, violations);
        }
    }
    if spec.config.get(DelegationTokens::SECRET_KEY).is_some_and(|key| !key.to_string().is_empty()) {
        violations.push(Violation::new(
            format!("spec.config.{}", DelegationTokens::SECRET_KEY),
            "this key is set by Ottla, which keeps it in a Secret: use spec.delegationTokens: {}",
        ));
    }
}

fn is_plain(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte))
}
