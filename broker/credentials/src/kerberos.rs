//! Kerberos on this machine: the options of `Krb5LoginModule`, the files that they name, and connections to KDCs.

mod conf_files;
mod kdcs;
mod listener;
#[cfg(test)]
mod tests;
mod tickets;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use client::Sasl;
use security::jaas::JaasEntry;
use security::kerberos::{Keytab, Krb5Conf, PrincipalName, kdc_address};

use crate::{KeyError, Lookup, file, given};
pub use listener::ListenerKeytab;
use tickets::{Identity, Tickets};

pub(crate) const MODULE: &str = "Krb5LoginModule";
const JAAS: &str = "sasl.jaas.config";
const SERVICE_NAME: &str = "sasl.kerberos.service.name";
/// The JAAS options that replace `krb5.conf`. Java ignores them.
const REALM_OPTION: &str = "ottla.realm";
const KDCS_OPTION: &str = "ottla.kdcs";
/// The JAAS options that a client follows. It always behaves as the last three ask: it keeps its keys, never prompts,
/// and reads `krb5.conf` when it starts.
pub(crate) const CLIENT_OPTIONS: [&str; 11] = [
    "principal",
    "useKeyTab",
    "keyTab",
    "useTicketCache",
    "ticketCache",
    "serviceName",
    REALM_OPTION,
    KDCS_OPTION,
    "storeKey",
    "doNotPrompt",
    "refreshKrb5Config",
];

/// A login with a keytab that needs no `krb5.conf`.
#[derive(Clone, Debug)]
pub struct KerberosSettings<K = PathBuf> {
    /// With its realm.
    pub principal: String,
    /// The keys, or their file, which is read again for each login at the KDC.
    pub keytab: K,
    /// The first component of the brokers' principals.
    pub service_name: String,
    /// The KDCs of the principal's realm, as `host` or `host:port`.
    pub kdcs: Vec<String>,
    /// The realm of the brokers' principals, if it is another. It must trust the principal's directly.
    pub service_realm: Option<String>,
    /// The KDCs of that realm.
    pub service_kdcs: Vec<String>,
}

/// Where the keys of a login are.
#[derive(Debug)]
pub enum KeytabSource {
    /// In a file.
    File(PathBuf),
    /// In memory.
    Keys(Keytab),
}

impl From<PathBuf> for KeytabSource {
    fn from(path: PathBuf) -> Self {
        Self::File(path)
    }
}

impl<K: Into<KeytabSource>> KerberosSettings<K> {
    /// Clones of the result share their tickets, and no other login does.
    ///
    /// # Errors
    /// The principal or an address is malformed.
    pub fn into_login(self) -> Result<Sasl, String> {
        let principal = PrincipalName::parse(&self.principal, None)?;
        let mut conf = single_realm(principal.realm(), self.kdcs)?;
        if let Some(realm) = self.service_realm {
            add_kdcs(&mut conf, &realm, self.service_kdcs)?;
            conf.realm_of_other_hosts = Some(realm);
        }

        let identity = Identity::Keytab { principal, source: self.keytab.into() };
        Ok(Sasl::Gssapi(Arc::new(Tickets::new(vec![identity], self.service_name, conf))))
    }
}

fn single_realm(realm: &str, kdcs: Vec<String>) -> Result<Krb5Conf, String> {
    let mut conf = Krb5Conf::default();
    conf.default_realm = Some(realm.to_owned());
    add_kdcs(&mut conf, realm, kdcs)?;
    Ok(conf)
}

fn add_kdcs(conf: &mut Krb5Conf, realm: &str, kdcs: Vec<String>) -> Result<(), String> {
    kdcs.iter().try_for_each(|entry| kdc_address(entry).map(drop))?;
    conf.kdcs.entry(realm.to_owned()).or_default().extend(kdcs);
    Ok(())
}

/// A JAAS entry of `Krb5LoginModule`.
struct Options<'a> {
    entry: &'a JaasEntry,
    conf: Krb5Conf,
    /// `None` if it is missing or `*`.
    principal: Option<PrincipalName>,
}

fn in_entry(reason: impl Into<String>) -> KeyError {
    KeyError::new(JAAS, reason)
}

impl<'a> Options<'a> {
    fn read(entry: &'a JaasEntry) -> Result<Self, KeyError> {
        let principal = entry.option("principal").filter(|name| *name != "*");
        let conf = match (entry.option(REALM_OPTION), entry.option(KDCS_OPTION)) {
            (None, None) => conf_files::from_process(),
            (realm, kdcs) => {
                let realm =
                    realm.or_else(|| Some(principal?.trim().rsplit_once('@')?.1)).ok_or_else(|| {
                        in_entry(format!("{KDCS_OPTION} needs a principal with its realm, or {REALM_OPTION}"))
                    })?;
                single_realm(realm, kdcs.iter().flat_map(|list| list.split(',')).map(str::to_owned).collect())
            }
        }
        .map_err(in_entry)?;
        let principal = principal.map(|name| PrincipalName::parse(name, conf.default_realm.as_deref()));
        Ok(Self { entry, conf, principal: principal.transpose().map_err(in_entry)? })
    }

    fn is_true(&self, option: &str) -> bool {
        self.entry.option(option).is_some_and(|value| value.eq_ignore_ascii_case("true"))
    }

    fn keytab(&self) -> Option<PathBuf> {
        let name = self.entry.option("keyTab").or(self.conf.default_keytab.as_deref());
        name.filter(|_| self.is_true("useKeyTab")).map(|name| without_type(name).into())
    }

    fn ticket_cache(&self) -> Result<PathBuf, KeyError> {
        let variable = std::env::var("KRB5CCNAME").ok().filter(|name| !name.is_empty());
        let name =
            self.entry.option("ticketCache").or(variable.as_deref()).or(self.conf.default_cache.as_deref());
        let name = without_type(name.unwrap_or("/tmp/krb5cc_%{uid}"));
        if let Some((kind @ ("KEYRING" | "KCM" | "DIR" | "API" | "MEMORY"), _)) = name.split_once(':') {
            return Err(in_entry(format!(
                "ticket caches of type {kind} cannot be read; set KRB5CCNAME=FILE:<path>, and run kinit again"
            )));
        }

        let id = Some(env::machine::user_id().to_string());
        let user = std::env::var("USER").ok();
        let temporary = Some(std::env::temp_dir().display().to_string());
        let mut path = name.to_owned();
        for (token, value) in
            [("uid", &id), ("euid", &id), ("USERID", &id), ("username", &user), ("TEMP", &temporary)]
        {
            if let Some(value) = value {
                path = path.replace(&format!("%{{{token}}}"), value);
            }
        }

        if path.contains("%{") {
            Err(in_entry(format!("cannot expand the ticket cache's name {name}; set KRB5CCNAME=FILE:<path>")))
        } else {
            Ok(path.into())
        }
    }

    fn service_name(&self, lookup: Lookup<'_>) -> Result<Option<String>, KeyError> {
        match (given(lookup, SERVICE_NAME), self.entry.option("serviceName")) {
            (Some(name), Some(option)) if name != option => Err(KeyError::new(
                SERVICE_NAME,
                "differs from the JAAS option serviceName; remove one of them",
            )),
            (name, option) => Ok(name.or(option.map(str::to_owned))),
        }
    }
}

fn without_type(name: &str) -> &str {
    ["FILE:", "file:", "WRFILE:"].into_iter().find_map(|prefix| name.strip_prefix(prefix)).unwrap_or(name)
}

fn missing_service_name() -> KeyError {
    KeyError::new(
        SERVICE_NAME,
        "is missing; set it to the first part of the brokers' principals, such as kafka",
    )
}

fn read_keytab(path: &Path) -> Result<Keytab, String> {
    let bytes =
        file::read(path).map_err(|error| format!("{error}; check the keytab's path and permissions"))?;
    Keytab::parse(&bytes).map_err(|reason| format!("{}: {reason}", path.display()))
}

/// `None` if the entry names neither a ticket cache nor a principal with a keytab.
pub(crate) fn client_login(entry: &JaasEntry, lookup: Lookup<'_>) -> Result<Option<Sasl>, KeyError> {
    if entry.module_name() != MODULE {
        return Ok(None);
    }

    let options = Options::read(entry)?;
    let keytab = options.principal.clone().zip(options.keytab());
    let cache = match options.is_true("useTicketCache").then(|| options.ticket_cache()) {
        Some(Err(_)) if keytab.is_some() => None,
        cache => cache.transpose()?,
    };
    let cache = cache.map(|path| Identity::Cache { principal: options.principal.clone(), path });
    let keytab =
        keytab.map(|(principal, path)| Identity::Keytab { principal, source: KeytabSource::File(path) });
    let identities: Vec<_> = cache.into_iter().chain(keytab).collect();
    if identities.is_empty() {
        return Ok(None);
    }

    let service = options.service_name(lookup)?.ok_or_else(missing_service_name)?;
    Ok(Some(Sasl::Gssapi(Arc::new(Tickets::new(identities, service, options.conf)))))
}
