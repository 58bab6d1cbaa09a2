//! Warnings about security keys that are accepted, look like protection, and give none.

use controller::config::broker_key_of_name;
use env::machine::ClientAuth;
use node::{SecurityConfig, SecurityProtocol};
use security::sasl::Mechanism;
use security::service_account::ServiceAccountNames;

use super::SecuritySources;
use super::keys::ListenerKeys;
use super::sasl::{JWKS_URL, MECHANISMS};
use crate::config::entries::Entries;
use crate::config::keys as own;
use crate::config::listeners::Listeners;

const LISTENER_PREFIX: &str = "listener.name.";
const CLIENT_AUTH: &str = "ssl.client.auth";
const MAPPING_RULES: &str = "ssl.principal.mapping.rules";
const REAUTHENTICATION: &str = "connections.max.reauth.ms";
const EXPECTED_CLAIMS: [&str; 2] = ["sasl.oauthbearer.expected.issuer", "sasl.oauthbearer.expected.audience"];

struct Setup<'a> {
    entries: &'a Entries<'a>,
    listeners: &'a Listeners,
    config: &'a SecurityConfig,
    sources: &'a SecuritySources,
}

pub(super) fn warnings(
    entries: &Entries<'_>,
    listeners: &Listeners,
    config: &SecurityConfig,
    sources: &SecuritySources,
) -> Vec<String> {
    let setup = Setup { entries, listeners, config, sources };
    let of_keys = entries.properties.iter().filter_map(|(name, entry)| setup.warning(name, &entry.value));
    let super_users = config.authorizer.iter().flat_map(|authorizer| &authorizer.super_users);
    let of_names = super_users.clone().filter(|user| user.name() != user.name().trim()).map(|user| {
        format!("{} has {:?}, whose space is part of the name; remove it", own::SUPER_USERS, user.as_str())
    });
    let of_groups =
        super_users.filter(|user| user.is_group() || user.name().starts_with("Group:")).map(|user| {
            format!(
                "{} has {:?}, but a group cannot be a super user; remove it, and give the group ACLs",
                own::SUPER_USERS,
                user.as_str()
            )
        });
    let of_listeners = config.listeners.keys().flat_map(|listener| setup.weaker_than_it_appears(listener));
    of_keys.chain(of_names).chain(of_groups).chain(of_listeners).collect()
}

impl Setup<'_> {
    fn warning(&self, name: &str, value: &str) -> Option<String> {
        if [own::SUPER_USERS, own::ALLOW_WITHOUT_ACLS, own::ENFORCE].contains(&name) {
            return self.config.authorizer.is_none().then(|| {
                format!("{name} has no effect, and everything is allowed, because authorizer.class.name is not set")
            });
        }

        let key = broker_key_of_name(name).map(|key| key.name).or_else(|| Some(own::own_key(name)?.name))?;
        if ["max.connections", "max.connection.creation.rate"].contains(&key) {
            let listener = name.strip_suffix(key)?.strip_prefix(LISTENER_PREFIX)?.strip_suffix('.')?;
            let is_unknown = !self.listeners.mapped_names.contains(&listener.to_uppercase());
            return is_unknown
                .then(|| format!("{name} has no effect, because there is no listener {listener}"));
        }

        if !(key.contains("ssl.") || key.contains("sasl.") || key == REAUTHENTICATION) {
            return None;
        }

        let asks_for_nothing = matches!(
            (key, value),
            (_, "") | (CLIENT_AUTH, "none") | (MAPPING_RULES, "DEFAULT") | (REAUTHENTICATION, "0")
        );
        let reason = match name.strip_suffix(key)?.strip_prefix(LISTENER_PREFIX) {
            _ if asks_for_nothing => None,
            Some(prefix) => self.why_not_with_prefix(prefix.strip_suffix('.')?, key),
            None => self.why_not_anywhere(key),
        }?;
        Some(format!("{name} has no effect, because {reason}"))
    }

    /// Keys that do something elsewhere, but not what one would expect on this listener.
    fn weaker_than_it_appears(&self, listener: &str) -> Vec<String> {
        let keys = ListenerKeys::new(self.entries, listener);
        let protocol = self.listeners.protocols[listener];
        let mut warnings = Vec::new();
        let wants_certificates = keys.given(CLIENT_AUTH).is_some_and(|value| value.starts_with("requ"));
        if protocol == SecurityProtocol::SaslSsl && wants_certificates && !keys.is_own(CLIENT_AUTH) {
            warnings.push(format!(
                "{CLIENT_AUTH} has no effect on listener {listener}, which uses SASL and reads only {}",
                keys.full_name(CLIENT_AUTH)
            ));
        }

        let names_a_version = keys.given("ssl.protocol").is_some_and(|version| version == "TLSv1.3");
        if protocol.has_tls() && names_a_version && keys.given("ssl.enabled.protocols").is_none() {
            warnings.push(format!(
                "ssl.protocol has no effect, and listener {listener} accepts TLS 1.2 too; set ssl.enabled.protocols"
            ));
        }

        warnings.extend(self.open_to_all_pods(listener));
        warnings
    }

    /// Any pod can get a token for any audience, so only ACLs restrict a listener for ServiceAccounts.
    fn open_to_all_pods(&self, listener: &str) -> Option<String> {
        let validator = self.config.listeners[listener].sasl.oauth.as_ref()?;
        if validator.service_accounts != ServiceAccountNames::Required {
            return None;
        }

        let effect = match &self.config.authorizer {
            None => "do everything; set authorizer.class.name".to_owned(),
            Some(authorizer) if authorizer.only_logs_denials => {
                "do everything until ACLs are enforced".to_owned()
            }
            Some(authorizer) if authorizer.allows_resources_without_acls => {
                format!("use every resource without ACLs; set {}=false", own::ALLOW_WITHOUT_ACLS)
            }
            Some(_) => return None,
        };
        Some(format!("every pod can log in at listener {listener}, and may {effect}"))
    }

    /// `prefix` is a listener's name, and perhaps a mechanism's.
    fn why_not_with_prefix(&self, prefix: &str, key: &str) -> Option<String> {
        let is_known = |listener: &str| self.listeners.mapped_names.contains(&listener.to_uppercase());
        let (listener, mechanism) = match prefix.split_once('.') {
            Some((listener, mechanism)) if !is_known(prefix) => (listener, Some(mechanism)),
            _ => (prefix, None),
        };
        if !is_known(listener) {
            return Some(format!("there is no listener {listener}"));
        }

        if mechanism.is_some() && (key.contains("ssl.") || key == MECHANISMS) {
            return Some(format!(
                "a SASL mechanism has no such key; write {LISTENER_PREFIX}{listener}.{key}"
            ));
        }

        // A file that brokers and controllers share also has keys of listeners that this node does not use.
        let (name, protocol) = self.listeners.protocols.get_key_value(&listener.to_uppercase())?;
        self.why_not_on(name, *protocol, key).or_else(|| {
            let mechanism = mechanism?;
            let enabled = &self.config.listeners.get(name)?.sasl.mechanisms;
            let is_enabled = enabled.iter().any(|it| it.name().eq_ignore_ascii_case(mechanism));
            (!is_enabled).then(|| format!("{mechanism} is not in {MECHANISMS} of listener {name}"))
        })
    }

    /// A key without a prefix is for all listeners, and one is enough.
    fn why_not_anywhere(&self, key: &str) -> Option<String> {
        let protects =
            [CLIENT_AUTH, MAPPING_RULES, own::REFUSED_SERIALS, MECHANISMS, REAUTHENTICATION, JWKS_URL];
        let encrypts =
            ["ssl.keystore.location", "ssl.keystore.key", "ssl.enabled.protocols", "ssl.cipher.suites"];

        // A controller's file often has the brokers' keys too, without their listeners.
        let is_shared =
            self.listeners.inter_broker.is_empty() && ![CLIENT_AUTH, own::REFUSED_SERIALS].contains(&key);
        if is_shared || ![&protects[..], &encrypts, &EXPECTED_CLAIMS].iter().any(|keys| keys.contains(&key)) {
            return None;
        }

        let reasons =
            self.listeners.protocols.iter().map(|(name, protocol)| self.why_not_on(name, *protocol, key));
        Some(reasons.collect::<Option<Vec<_>>>()?.join(", and "))
    }

    fn why_not_on(&self, listener: &str, protocol: SecurityProtocol, key: &str) -> Option<String> {
        let bound = self.config.listeners.get(listener);
        let oauth = bound.map(|it| it.sasl.oauth.as_ref());
        let asks_for_certificates =
            self.sources.tls.get(listener).is_some_and(|tls| tls.policy.client_auth != ClientAuth::None);
        let reason = match key {
            _ if key.contains("ssl.") && !protocol.has_tls() => "does not use TLS",
            _ if !key.contains("ssl.") && !protocol.has_sasl() => "does not use SASL",
            _ if bound.is_none() => return None,
            MAPPING_RULES | own::REFUSED_SERIALS if !asks_for_certificates => {
                "does not ask for client certificates (ssl.client.auth)"
            }
            MAPPING_RULES if protocol.has_sasl() => "takes principals from SASL",
            _ if key.contains("sasl.oauthbearer.") && matches!(oauth, Some(None)) => {
                &format!("does not enable {}", Mechanism::OAuthBearer)
            }
            _ if key.contains("sasl.kerberos.") && !self.sources.keytabs.contains_key(listener) => {
                "does not enable GSSAPI"
            }
            _ if EXPECTED_CLAIMS.contains(&key) && oauth.flatten().is_some_and(|it| it.is_unsecured) => {
                "accepts unsigned tokens"
            }
            _ => return None,
        };
        Some(format!("listener {listener} {reason}"))
    }
}
