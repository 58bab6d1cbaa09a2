//! The rules of a `KafkaCluster`'s security settings.

use super::rules::is_label;
use super::{
    CaKeySource, CaSource, CertificateAuthorities, ClusterAuthorization, KafkaClusterSpec,
    ListenerAuthentication, ListenerAuthenticationType as Type, ListenerCertificate, MirrorNamespace,
    UserNamespace,
};
use crate::Violation;
use crate::rule::{Rule, admission_validations, check, validations};

pub(super) const NOT_A_SECRET_KEY: &str =
    "this is not a key of a Secret: use letters, digits, '-', '_' and '.', and do not start with '.'";
pub(super) const NOT_A_SECRET_NAME: &str =
    "this is not the name of a Secret: use lower-case letters, digits, '-' and '.'";

pub(super) const CERTIFICATE: &[Rule<ListenerCertificate>] = &[
    Rule {
        field: "",
        message: "set either secretName or issuerRef, or neither to use the cluster's listener CA",
        cel: "!has(self.secretName) || !has(self.issuerRef)",
        holds: |certificate| certificate.secret_name.is_none() || certificate.issuer_ref.is_none(),
    },
    Rule {
        field: "alternativeNames",
        message: "names cannot be added to the certificate in secretName: remove them",
        cel: "!has(self.secretName) || !has(self.alternativeNames) || size(self.alternativeNames) == 0",
        holds: |certificate| certificate.secret_name.is_none() || certificate.alternative_names.is_empty(),
    },
    Rule {
        field: "alternativeNames",
        message: "use lower-case DNS names, which may start with '*.', or IP addresses, without a port",
        cel: "!has(self.alternativeNames) || self.alternativeNames.all(name, isIP(name) || \
              name.matches('^([*][.])?[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$'))",
        holds: |certificate| {
            certificate.alternative_names.iter().all(|name| {
                name.parse::<std::net::IpAddr>().is_ok()
                    || is_object_name(name.strip_prefix("*.").unwrap_or(name))
            })
        },
    },
    Rule {
        field: "secretName",
        message: NOT_A_SECRET_NAME,
        cel: "!has(self.secretName) || \
              self.secretName.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')",
        holds: |certificate| certificate.secret_name.as_deref().is_none_or(is_object_name),
    },
    Rule {
        field: "",
        message: "commonName and subject are requested from cert-manager: set issuerRef, or remove them",
        cel: "has(self.issuerRef) || !(has(self.commonName) || has(self.subject))",
        holds: |it| it.issuer_ref.is_some() || (it.common_name.is_none() && it.subject.is_none()),
    },
    Rule {
        field: "commonName",
        message: "a common name has at most 64 bytes in UTF-8: shorten it",
        cel: "!has(self.commonName) || size(bytes(self.commonName)) <= 64",
        holds: |it| {
            it.common_name
                .as_ref()
                .is_none_or(|name| name.len() <= ListenerCertificate::COMMON_NAME_BYTES_MAX)
        },
    },
];

pub(super) const CA_SOURCE: &[Rule<CaSource>] = &[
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
        holds: |source| source.key.as_deref().is_none_or(is_secret_key),
    },
];

pub(super) const AUTHENTICATION: &[Rule<ListenerAuthentication>] = &[
    Rule {
        field: "",
        message: "type oauth needs jwksUrl, issuer and audience: without them any token of the provider would be \
                  accepted; for tokens without an aud claim, set allowUnverifiedAudience: true instead of audience",
        cel: "self.type != 'oauth' || (has(self.jwksUrl) && has(self.issuer) && \
              (has(self.audience) || (has(self.allowUnverifiedAudience) && self.allowUnverifiedAudience)))",
        holds: |it| {
            let names_audience = it.audience.is_some() || it.allow_unverified_audience == Some(true);
            it.kind != Type::OAuth || (it.jwks_url.is_some() && it.issuer.is_some() && names_audience)
        },
    },
    Rule {
        field: "allowUnverifiedAudience",
        message: "this field applies only to type oauth: remove it",
        cel: "self.type == 'oauth' || !has(self.allowUnverifiedAudience)",
        holds: |it| it.kind == Type::OAuth || it.allow_unverified_audience.is_none(),
    },
    Rule {
        field: "allowUnverifiedAudience",
        message: "a listener either verifies the audience or does not: remove audience or allowUnverifiedAudience",
        cel: "!has(self.audience) || !has(self.allowUnverifiedAudience) || !self.allowUnverifiedAudience",
        holds: |it| it.audience.is_none() || it.allow_unverified_audience != Some(true),
    },
    Rule {
        field: "",
        message: "jwksUrl, issuer, audience and userNameClaim apply only to type oauth, and the first three to \
                  service-account: remove them",
        cel: "self.type in ['oauth', 'service-account'] || \
              !(has(self.jwksUrl) || has(self.issuer) || has(self.audience) || has(self.userNameClaim))",
        holds: |it| {
            let fields = [&it.jwks_url, &it.issuer, &it.audience, &it.user_name_claim];
            matches!(it.kind, Type::OAuth | Type::ServiceAccount) || fields.into_iter().all(Option::is_none)
        },
    },
    Rule {
        field: "jwksUrl",
        message: "use an https:// or http:// URL without spaces or credentials",
        cel: "!has(self.jwksUrl) || (self.jwksUrl.matches('^https?://[^/@]+(/.*)?$') && self.jwksUrl.matches('^[!-~]+$'))",
        holds: |it| {
            it.jwks_url.as_ref().is_none_or(|url| {
                let rest = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://"));
                let host = rest.and_then(|rest| rest.split('/').next());
                host.is_some_and(|host| !host.is_empty() && !host.contains('@')) && is_graphic(url)
            })
        },
    },
    Rule {
        field: "issuer",
        message: "use printable ASCII characters without spaces",
        cel: "!has(self.issuer) || self.issuer.matches('^[!-~]+$')",
        holds: |it| it.issuer.as_deref().is_none_or(is_graphic),
    },
    Rule {
        field: "audience",
        message: "use one audience, of printable ASCII characters without spaces or commas",
        cel: "!has(self.audience) || (self.audience.matches('^[!-~]+$') && !self.audience.contains(','))",
        holds: |it| {
            it.audience.as_ref().is_none_or(|audience| is_graphic(audience) && !audience.contains(','))
        },
    },
    Rule {
        field: "userNameClaim",
        message: "use printable ASCII characters without spaces",
        cel: "!has(self.userNameClaim) || self.userNameClaim.matches('^[!-~]+$')",
        holds: |it| it.user_name_claim.as_deref().is_none_or(is_graphic),
    },
    Rule {
        field: "",
        message: "groupsClaim, tokenType, requiredClaims and fallbackUserNameClaim apply only to type oauth: remove them",
        cel: "self.type == 'oauth' || !(has(self.groupsClaim) || has(self.tokenType) || has(self.requiredClaims) || \
              has(self.fallbackUserNameClaim))",
        holds: |it| {
            let has_claims = it.groups_claim.is_some() || it.required_claims.is_some();
            it.kind == Type::OAuth
                || !(has_claims || it.token_type.is_some() || it.fallback_user_name_claim.is_some())
        },
    },
    Rule {
        field: "fallbackUserNamePrefix",
        message: "the prefix is for the names from fallbackUserNameClaim: set that too, or remove the prefix",
        cel: "!has(self.fallbackUserNamePrefix) || has(self.fallbackUserNameClaim)",
        holds: |it| it.fallback_user_name_prefix.is_none() || it.fallback_user_name_claim.is_some(),
    },
    Rule {
        field: "fallbackUserNameClaim",
        message: "use printable ASCII characters without spaces",
        cel: "!has(self.fallbackUserNameClaim) || self.fallbackUserNameClaim.matches('^[!-~]+$')",
        holds: |it| it.fallback_user_name_claim.as_deref().is_none_or(is_graphic),
    },
    Rule {
        field: "fallbackUserNamePrefix",
        message: "use printable ASCII characters without spaces",
        cel: "!has(self.fallbackUserNamePrefix) || self.fallbackUserNamePrefix.matches('^[!-~]+$')",
        holds: |it| it.fallback_user_name_prefix.as_deref().is_none_or(is_graphic),
    },
    Rule {
        field: "tokenType",
        message: "use printable ASCII characters without spaces",
        cel: "!has(self.tokenType) || self.tokenType.matches('^[!-~]+$')",
        holds: |it| it.token_type.as_deref().is_none_or(is_graphic),
    },
    Rule {
        field: "ca",
        message: "ca applies only to the types oauth and tls, and to service-account with jwksUrl: remove it",
        cel: "!has(self.ca) || self.type in ['oauth', 'tls'] || self.type == 'service-account' && has(self.jwksUrl)",
        holds: |it| {
            it.ca.is_none()
                || matches!(it.kind, Type::OAuth | Type::Tls)
                || it.kind == Type::ServiceAccount && it.jwks_url.is_some()
        },
    },
];

const AUTHORIZATION: &[Rule<ClusterAuthorization>] = &[
    Rule {
        field: "superUsers",
        message: "ANONYMOUS and * cannot be super users, because every client would have every right: remove the \
                  entry, or set enforce: false",
        cel: "!has(self.superUsers) || \
              self.superUsers.all(user, !(user in ['ANONYMOUS', 'User:ANONYMOUS', '*', 'User:*']))",
        holds: |it| it.super_user_names().all(|name| !["ANONYMOUS", "*"].contains(&name)),
    },
    Rule {
        field: "superUsers",
        message: "write one user in each entry, without ';', control characters, or white space at either end",
        cel: r"!has(self.superUsers) || self.superUsers.all(user, user != 'User:' && !user.matches('[;\\p{Cc}]|^(User:)?\\pZ|\\pZ$'))",
        holds: |it| {
            it.super_user_names().all(|name| {
                !name.is_empty()
                    && name.trim() == name
                    && !name.contains(|c: char| c == ';' || c.is_control())
            })
        },
    },
];

/// The rules that a stored cluster may break until its `authorization` changes, so that they stop no running cluster.
const NEW_AUTHORIZATION: &[Rule<ClusterAuthorization>] = &[Rule {
    field: "superUsers",
    message: "a group cannot be a super user, and Group:NAME would give every right to a user of that name: remove the \
              entry, and give the group ACLs with a KafkaUser that has principalType: Group",
    cel: "!has(self.superUsers) || self.superUsers.all(user, !user.matches('^(?i)group:')) || \
          oldSelf.hasValue() && oldSelf.value() == self",
    holds: |it| !it.super_users.iter().any(|user| user.to_ascii_lowercase().starts_with("group:")),
}];

/// The `x-kubernetes-validations` of `spec.authorization`.
pub(super) fn authorization_validations() -> Vec<serde_json::Value> {
    [validations(AUTHORIZATION, &[]), admission_validations(NEW_AUTHORIZATION)].concat()
}

impl KafkaClusterSpec {
    /// Why no manifest may have this spec, although a stored cluster may keep it.
    pub(crate) fn admission_violations(&self) -> Vec<Violation> {
        let mut violations = Vec::new();
        if let Some(authorization) = &self.authorization {
            check(NEW_AUTHORIZATION, "spec.authorization", authorization, &mut violations);
        }
        violations
    }
}

pub(super) const USER_NAMESPACE: &[Rule<UserNamespace>] = &[
    Rule {
        field: "namespace",
        message: "use the name of one namespace: lower-case letters, digits and '-'",
        // `namespace` is a reserved word of CEL.
        cel: "self.__namespace__.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?$')",
        holds: |grant| is_label(&grant.namespace),
    },
    Rule {
        field: "prefixes",
        message: "a prefix is literal text, not a pattern: use letters, digits, '.', '_' and '-'",
        cel: "self.prefixes.all(prefix, prefix.matches('^[A-Za-z0-9._-]+$'))",
        holds: |grant| {
            let mut characters = grant.prefixes.iter().flat_map(|prefix| prefix.chars());
            characters.all(|c| c.is_ascii_alphanumeric() || "._-".contains(c))
        },
    },
];

pub(super) const MIRROR_NAMESPACE: &[Rule<MirrorNamespace>] = &[
    Rule {
        field: "namespace",
        message: "use the name of one namespace: lower-case letters, digits and '-'",
        cel: "self.__namespace__.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?$')",
        holds: |grant| is_label(&grant.namespace),
    },
    Rule {
        field: "prefixes",
        message: "a prefix is literal text, not a pattern: use letters, digits, '.', '_' and '-', or \"\" for all names",
        cel: "self.prefixes.all(prefix, prefix.matches('^[A-Za-z0-9._-]*$'))",
        holds: |grant| {
            let mut characters = grant.prefixes.iter().flat_map(|prefix| prefix.chars());
            characters.all(|c| c.is_ascii_alphanumeric() || "._-".contains(c))
        },
    },
];

pub(super) const CERTIFICATE_AUTHORITIES: &[Rule<CertificateAuthorities>] = &[Rule {
    field: "overlap",
    message: "use minutes or hours, as in 30m or 168h",
    cel: "self.overlap.matches('^[1-9][0-9]{0,3}[mh]$')",
    holds: |it| it.overlap_minutes().is_some(),
}];

/// Adds the violations of the security settings in `spec`.
pub(super) fn check_spec(spec: &KafkaClusterSpec, violations: &mut Vec<Violation>) {
    for (index, listener) in spec.listeners.iter().enumerate() {
        if let Some(certificate) = &listener.certificate {
            check(CERTIFICATE, &format!("spec.listeners[{index}].certificate"), certificate, violations);
        }
        if let Some(authentication) = &listener.authentication {
            let path = format!("spec.listeners[{index}].authentication");
            check(AUTHENTICATION, &path, authentication, violations);
            if let Some(ca) = &authentication.ca {
                check(CA_SOURCE, &format!("{path}.ca"), ca, violations);
            }
        }
    }

    if let Some(authorization) = &spec.authorization {
        check(AUTHORIZATION, "spec.authorization", authorization, violations);
    }
    check_grants(&spec.user_namespaces, &spec.mirror_namespaces, violations);
    if let Some(authorities) = &spec.certificate_authorities {
        check(CERTIFICATE_AUTHORITIES, "spec.certificateAuthorities", authorities, violations);

        for (role, imported) in [("listener", &authorities.listener), ("clients", &authorities.clients)] {
            let Some(imported) = imported else { continue };
            let path = format!("spec.certificateAuthorities.{role}");
            check(CA_SOURCE, &format!("{path}.ca"), &imported.ca, violations);

            let CaKeySource { secret_name, key } = imported.private_key.clone();
            check(CA_SOURCE, &format!("{path}.privateKey"), &CaSource { secret_name, key }, violations);
        }
    }
}

pub(super) fn is_secret_key(key: &str) -> bool {
    !key.starts_with('.') && key.chars().all(|c| c.is_ascii_alphanumeric() || "._-".contains(c))
}

pub(super) fn is_object_name(name: &str) -> bool {
    name.split('.').all(is_label)
}

fn is_graphic(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_graphic())
}

/// Adds the violations of `spec.userNamespaces` and `spec.mirrorNamespaces`.
pub(crate) fn check_grants(
    users: &[UserNamespace],
    mirrors: &[MirrorNamespace],
    violations: &mut Vec<Violation>,
) {
    for (index, grant) in users.iter().enumerate() {
        check(USER_NAMESPACE, &format!("spec.userNamespaces[{index}]"), grant, violations);
        if let Some(quotas) = &grant.max_quotas {
            check(
                crate::kafka_user::QUOTAS,
                &format!("spec.userNamespaces[{index}].maxQuotas"),
                quotas,
                violations,
            );
        }
    }
    for (index, grant) in mirrors.iter().enumerate() {
        check(MIRROR_NAMESPACE, &format!("spec.mirrorNamespaces[{index}]"), grant, violations);
    }
}
