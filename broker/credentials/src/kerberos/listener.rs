//! The Kerberos settings of a broker's listener, and its keytab.

use std::path::PathBuf;
use std::sync::Arc;

use security::jaas::JaasEntry;
use security::kerberos::{Acceptor, AcceptorSettings, NameRules, ReplayCache};

use super::{MODULE, Options, REALM_OPTION, in_entry, missing_service_name, read_keytab};
use crate::{KeyError, Lookup, file};

const RULES: &str = "sasl.kerberos.principal.to.local.rules";
/// The JAAS option with which a broker starts before its principal's keys exist. Java ignores it.
const OPTIONAL_KEYTAB_OPTION: &str = "ottla.keytab.optional";

/// Keeps an acceptor's keys equal to a file.
#[derive(Clone, Debug)]
pub struct ListenerKeytab {
    /// The listener's acceptor.
    pub acceptor: Arc<Acceptor>,
    path: PathBuf,
    /// With `principal="*"`, the keys may come later: a load balancer's host is often known only after the start.
    is_optional: bool,
}

impl ListenerKeytab {
    /// Reads the keys and `krb5.conf`, but not the keytab.
    ///
    /// # Errors
    /// The first key that is wrong.
    pub fn read(entry: &JaasEntry, lookup: Lookup<'_>, replays: ReplayCache) -> Result<Self, KeyError> {
        let incomplete = || {
            in_entry(format!(
                "GSSAPI needs com.sun.security.auth.module.{MODULE} required useKeyTab=true keyTab=\"<path>\" \
                 principal=\"kafka/<host>@<REALM>\";"
            ))
        };
        if entry.module_name() != MODULE || entry.option("principal").is_none() {
            return Err(incomplete());
        }

        let options = Options::read(entry)?;
        let path = options.keytab().ok_or_else(incomplete)?;
        let named = options.service_name(lookup)?;
        let is_optional = options.principal.is_none() || options.is_true(OPTIONAL_KEYTAB_OPTION);
        let Options { conf, principal, .. } = options;

        // In Active Directory, the principal may be an account, whose name says nothing about the service.
        let service = named
            .or_else(|| principal.as_ref().map(|own| own.primary().to_owned()))
            .ok_or_else(missing_service_name)?;
        let rules = NameRules::parse(lookup(RULES).as_deref().unwrap_or("DEFAULT"))
            .map_err(|reason| KeyError::new(RULES, reason))?;

        if rules.has_default() && conf.default_realm.is_none() {
            let reason = format!(
                "the rule DEFAULT needs the default realm; set default_realm in krb5.conf, or add \
                 {REALM_OPTION}=\"<REALM>\" to the JAAS entry"
            );
            return Err(KeyError::new(RULES, reason));
        }

        let acceptor = Arc::new(Acceptor::new(AcceptorSettings { service, principal, rules, conf }, replays));
        Ok(Self { acceptor, path, is_optional })
    }

    fn load(&self) -> Result<(), String> {
        let path = self.path.display();
        if self.acceptor.set_keytab(read_keytab(&self.path)?).map_err(|reason| format!("{path}: {reason}"))? {
            tracing::info!(%path, "loaded the Kerberos keytab");
        }
        Ok(())
    }

    /// Loads the keytab, and starts a task that reloads it whenever it changes.
    ///
    /// # Errors
    /// The keytab has no key for the listener's principal.
    pub fn follow(self) -> Result<(), String> {
        let first = self.load();
        match &first {
            Err(_) if !self.is_optional => return first,
            Err(error) => {
                tracing::warn!(error, "failed to load the keytab; Kerberos logins fail until it is corrected")
            }
            Ok(()) => {}
        }
        tokio::spawn(file::follow_after(first, "the keys of the keytab", move || self.load()));
        Ok(())
    }
}
