//! A client's SASL login, from `sasl.jaas.config` and the keys beside it.

use client::Sasl;
use security::Secret;
use security::jaas::JaasEntry;
use security::sasl::Mechanism;

use crate::options::{JAAS, Options};
use crate::{KeyError, Lookup, given, kerberos, oauth, process_variable};

const MODULES: [&str; 4] =
    ["PlainLoginModule", "ScramLoginModule", "OAuthBearerLoginModule", kerberos::MODULE];

/// Parses `sasl.jaas.config`; an entry without options if it is not set.
///
/// # Errors
/// If its syntax is wrong, or its login module is not one of Kafka's own.
pub fn jaas_entry(lookup: Lookup<'_>) -> Result<JaasEntry, KeyError> {
    let Some(text) = given(lookup, JAAS) else { return Ok(JaasEntry::default()) };
    let entry = JaasEntry::parse(&text).map_err(|reason| KeyError::new(JAAS, reason))?;
    check_supported(&entry).map_err(|reason| KeyError::new(JAAS, reason))?;
    Ok(entry)
}

pub(crate) fn check_supported(entry: &JaasEntry) -> Result<(), String> {
    match entry.module_name() {
        module if MODULES.contains(&module) => Ok(()),
        module => Err(format!(
            "the login module {module} is not supported; use one of Kafka's: {}",
            MODULES.join(", ")
        )),
    }
}

/// How to log in with `mechanism`; `None` if `entry` and the keys hold no credentials for it.
///
/// # Errors
/// The first key that is wrong.
pub fn client_login(
    mechanism: Mechanism,
    entry: &JaasEntry,
    lookup: Lookup<'_>,
) -> Result<Option<Sasl>, KeyError> {
    from_options(mechanism, &Options::new(entry, lookup, &process_variable))
}

pub(crate) fn from_options(mechanism: Mechanism, options: &Options<'_>) -> Result<Option<Sasl>, KeyError> {
    let password = || {
        // A broker's entry also lists the users that it accepts.
        options.with_prefix("user_");
        options.option("username").map(str::to_owned).zip(options.option("password").map(Secret::from))
    };
    let is_token = options.option("tokenauth").is_some_and(|value| value.eq_ignore_ascii_case("true"));

    Ok(match mechanism {
        Mechanism::Scram(mechanism) if is_token => {
            password().map(|(token_id, hmac)| Sasl::DelegationToken { mechanism, token_id, hmac })
        }
        _ if is_token => {
            let reason = format!("tokenauth=true needs SCRAM-SHA-512 or SCRAM-SHA-256, not {mechanism}");
            return Err(KeyError::new(JAAS, reason));
        }
        Mechanism::Plain => password().map(|(user, password)| Sasl::Plain { user, password }),
        Mechanism::Scram(mechanism) => {
            password().map(|(user, password)| Sasl::Scram { mechanism, user, password })
        }
        Mechanism::Gssapi => {
            options.accept(&kerberos::CLIENT_OPTIONS);
            kerberos::client_login(options.entry, options.lookup)?
        }
        Mechanism::OAuthBearer => oauth::login(options)?,
    })
}
