//! Checks keytabs and principal-to-local rules with the brokers' parsers, on Kubernetes and under `ottla up`.

use std::collections::BTreeSet;

use api::{KafkaClusterSpec, KeytabSource, Listener, Violation};
use render::Kerberos;
use security::kerberos::{Keytab, NameRules, PrincipalName};

/// A keytab shares one Secret of 1 MiB with the other files of all listeners.
const KEYTAB_BYTES_MAX: usize = 256 << 10;
/// How many principals a message names.
const NAME_COUNT_MAX: usize = 10;

/// The principal-to-local rules with which a broker would not start.
pub fn rule_violations(spec: &KafkaClusterSpec) -> Vec<Violation> {
    let mut violations = Vec::new();
    for (index, listener) in spec.listeners.iter().enumerate() {
        let rules = listener.kerberos().and_then(|it| it.principal_to_local_rules.as_deref());
        for (number, rule) in rules.unwrap_or_default().iter().enumerate() {
            let path = format!("spec.listeners[{index}].authentication.principalToLocalRules[{number}]");
            violations.extend(NameRules::parse(rule).err().map(|message| Violation { path, message }));
        }
    }
    violations
}

/// A listener's keytab, from the value that its Secret has for `source`.
///
/// # Errors
/// Why brokers must not get it.
pub fn listener_keytab<'a>(source: &KeytabSource, value: Option<&'a [u8]>) -> Result<&'a [u8], String> {
    let key = source.key();
    let bytes = value.ok_or_else(|| format!("it has no key {key}"))?;
    if bytes.len() > KEYTAB_BYTES_MAX {
        return Err(format!("key {key} has {} bytes, but the limit is {KEYTAB_BYTES_MAX}", bytes.len()));
    }

    let keytab = Keytab::parse(bytes).map_err(|error| format!("key {key}: {error}"))?;
    let mut names = keytab.principals().into_iter().filter_map(|name| PrincipalName::parse(&name, None).ok());
    if names.any(|name| keytab.has_key_for(&name)) {
        Ok(bytes)
    } else {
        Err(format!("the keytab in key {key} has no AES key, and RC4 and DES are refused"))
    }
}

/// Checks that a client can log in as `principal` with a keytab.
pub(crate) fn check_login(principal: &str, keytab: &[u8]) -> Result<(), String> {
    Keytab::parse(keytab)?.require(&PrincipalName::parse(principal, None)?)
}

/// The principals for which the clients of a listener request tickets.
#[derive(Debug, Default)]
pub struct ServicePrincipals {
    /// One for each host.
    pub needed: Vec<String>,
    /// Those without an AES key.
    pub missing: Vec<String>,
}

impl ServicePrincipals {
    /// The principals of a listener that advertises `hosts`; none without Kerberos. An unreadable keytab lacks all.
    pub fn for_listener(listener: &Listener, hosts: impl IntoIterator<Item = String>, keytab: &[u8]) -> Self {
        let mut all = Self::default();
        let Some(settings) =
            listener.kerberos().filter(|it| it.realm.is_some()).map(Kerberos::from_authentication)
        else {
            return all;
        };
        let keytab = Keytab::parse(keytab).unwrap_or_default();

        let account = settings.account_principal();
        if let Some(account) = &account
            && !PrincipalName::parse(account, None).is_ok_and(|name| keytab.has_key_for(&name))
        {
            all.missing.push(account.clone());
        }

        for host in BTreeSet::from_iter(hosts) {
            let name = PrincipalName::service(&settings.service_name, &host, &settings.realm);
            all.needed.push(name.to_string());
            if account.is_none() && !keytab.has_key_for(&name) {
                all.missing.push(name.to_string());
            }
        }
        all
    }

    /// What to do about the missing principals, if there are any.
    pub fn warning(&self, listener: &Listener) -> Option<String> {
        let source = listener.keytab().filter(|_| !self.missing.is_empty())?;
        Some(format!(
            "the keytab of listener {} has no AES key for {}, so clients cannot log in there: add the keys to \
             Secret {}; if they are those of one Active Directory account, name it in authentication.account",
            listener.name,
            listed(&self.missing),
            source.secret_name
        ))
    }
}

fn listed(names: &[String]) -> String {
    match names.split_at(names.len().min(NAME_COUNT_MAX)) {
        (all, []) => all.join(", "),
        (first, more) => format!("{} and {} more", first.join(", "), more.len()),
    }
}

/// A keytab in MIT's format with one key of this encryption type for each principal.
#[cfg(test)]
pub(crate) fn test_keytab(principals: &[&str], encryption_type: u8) -> Vec<u8> {
    let counted = |bytes: &[u8]| [&(bytes.len() as u16).to_be_bytes(), bytes].concat();
    let mut keytab = vec![5, 2];
    for principal in principals {
        let (name, realm) = principal.split_once('@').unwrap();
        let mut entry = vec![0, name.split('/').count() as u8];
        entry.extend([realm].into_iter().chain(name.split('/')).flat_map(|part| counted(part.as_bytes())));
        // The name type, the time, the key version and the encryption type.
        entry.extend([0, 0, 0, 1, 0, 0, 0, 0, 1, 0, encryption_type]);
        entry.extend(counted(&[0xff; 16]));
        keytab.extend((entry.len() as u32).to_be_bytes().into_iter().chain(entry));
    }
    keytab
}
