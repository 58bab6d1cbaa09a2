//! The settings of a Kerberos listener, and the key of delegation tokens.

use std::fmt;

use api::{DEFAULT_SERVICE_NAME, ListenerAuthentication};
use serde::{Deserialize, Serialize};

/// How a listener validates Kerberos tickets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Kerberos {
    /// The realm of the brokers' principals.
    pub realm: String,
    /// The first part of the brokers' principals.
    pub service_name: String,
    /// The account whose keys serve all hosts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    account: Option<String>,
    rules: Vec<String>,
}

impl Kerberos {
    /// The settings of an authentication of type `kerberos`, with their defaults.
    pub fn from_authentication(authentication: &ListenerAuthentication) -> Self {
        let ListenerAuthentication { realm, service_name, principal_to_local_rules: rules, .. } =
            authentication;
        Self {
            realm: realm.clone().unwrap_or_default(),
            service_name: service_name.as_deref().unwrap_or(DEFAULT_SERVICE_NAME).to_owned(),
            account: authentication.account.clone(),
            rules: rules.clone().unwrap_or_else(|| vec!["DEFAULT".to_owned()]),
        }
    }

    /// The principal of the account whose keys serve all hosts, if there is one.
    pub fn account_principal(&self) -> Option<String> {
        self.account.as_ref().map(|account| format!("{account}@{}", self.realm))
    }

    /// The listener's keys, without their prefix. The bootstrap host and the broker's own have different principals, so
    /// the entry names none, unless they share an account.
    pub(crate) fn entries(&self, keytab: &str) -> [(&'static str, String); 3] {
        let quoted = |text: &str| text.replace('\\', r"\\").replace('"', "\\\"").replace('\n', r"\n");
        let principal = match self.account_principal() {
            Some(account) => format!("principal=\"{}\" ottla.keytab.optional=true", quoted(&account)),
            None => "principal=\"*\"".to_owned(),
        };
        let jaas = format!(
            "com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true keyTab=\"{}\" \
             {principal} ottla.realm=\"{}\";",
            quoted(keytab),
            quoted(&self.realm)
        );

        [
            ("sasl.kerberos.service.name", self.service_name.clone()),
            ("sasl.kerberos.principal.to.local.rules", self.rules.join(",")),
            ("gssapi.sasl.jaas.config", jaas),
        ]
    }
}

/// The value of `delegation.token.secret.key`. Its `Debug` hides it.
#[derive(Clone, PartialEq, Eq)]
pub struct TokenKey(String);

impl TokenKey {
    /// Its file among those of the listeners, and its key in Secrets.
    pub const FILE: &str = "delegation-token.key";

    /// The key in a file, without white space around it; `None` unless that is one line of text.
    pub fn parse(bytes: &[u8]) -> Option<Self> {
        let text = std::str::from_utf8(bytes).ok()?.trim();
        (!text.is_empty() && !text.contains(char::is_control)).then(|| Self(text.to_owned()))
    }

    /// The secret text.
    pub fn expose(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for TokenKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("TokenKey(hidden)")
    }
}
