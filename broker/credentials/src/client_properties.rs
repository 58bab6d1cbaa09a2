//! A Kafka client's properties file, as `--command-config` takes it.

use std::cell::RefCell;
use std::collections::BTreeSet;

use client::{ClientConfig, Sasl};
use env::machine::Machine;
use model::properties::{ConfigError, Properties};
use security::jaas::JaasEntry;
use security::sasl::Mechanism;

use crate::aws::{self, LoginForm};
use crate::oauth::{CLIENT_ID, TOKEN_URL};
use crate::options::{self, AWS_HANDLER, JAAS, Options, refuse_librdkafka_keys};
use crate::{
    JaasFile, KeyError, Lookup, ReloadingTls, TlsSettings, given, jaas_entry, kerberos, login,
    process_variable,
};

const PROTOCOL: &str = "security.protocol";
const MECHANISM: &str = "sasl.mechanism";
const SECTIONS: [&str; 1] = ["KafkaClient"];

/// What a properties file says about reaching a cluster. Like Kafka's tools, it ignores the keys of producers and
/// consumers.
#[derive(Clone, Debug, Default)]
pub struct ClientProperties {
    /// `bootstrap.servers`.
    pub bootstrap_servers: Option<String>,
    /// `client.id`.
    pub client_id: Option<String>,
    /// With `security.protocol` SSL or SASL_SSL.
    pub tls: Option<TlsSettings>,
    /// With `security.protocol` SASL_PLAINTEXT or SASL_SSL.
    pub sasl: Option<Sasl>,
    /// A line for each security key and JAAS option that has no effect. It starts with the key, and shows no value.
    pub warnings: Vec<String>,
}

impl ClientProperties {
    /// Reads the keys and `krb5.conf`, but no store or keytab. A SASL login without `sasl.jaas.config` comes from the
    /// section `KafkaClient` of the JAAS file in `KAFKA_OPTS`.
    ///
    /// # Errors
    /// The first key that is wrong, with its line.
    pub fn read(properties: &Properties) -> Result<Self, ConfigError> {
        Self::read_in(properties, &process_variable)
    }

    /// Reads the keys in the environment that `variable` gives.
    pub(crate) fn read_in(properties: &Properties, variable: Lookup<'_>) -> Result<Self, ConfigError> {
        let located = |KeyError { key, reason }| ConfigError::at(properties, key, format!("{key}: {reason}"));
        let value = |key: &str| properties.get(key).map(|property| property.value.clone());
        refuse_librdkafka_file(&value).map_err(located)?;

        // Whatever is not looked up has no effect, so no list of ignored keys can fall behind.
        let used = RefCell::new(BTreeSet::new());
        let lookup = |key: &str| {
            used.borrow_mut().insert(key.to_owned());
            value(key)
        };
        let mut client = Self::from_keys(&lookup, variable).map_err(located)?;

        for (key, property) in properties {
            let is_default = property.value.is_empty()
                || key == "ssl.protocol" && ["TLS", "TLSv1.3"].contains(&property.value.as_str());
            if options::concerns_security(key) && !is_default && !used.borrow().contains(key) {
                client.warnings.push(format!("{} has no effect on this connection", key.escape_debug()));
            }
        }
        Ok(client)
    }

    fn from_keys(lookup: Lookup<'_>, variable: Lookup<'_>) -> Result<Self, KeyError> {
        let (has_tls, has_sasl) =
            match given(lookup, PROTOCOL).map(|protocol| protocol.to_uppercase()).as_deref() {
                None if given(lookup, JAAS).is_some() => {
                    return Err(KeyError::new(
                        PROTOCOL,
                        format!("is missing although {JAAS} is set; set it to SASL_SSL or SASL_PLAINTEXT"),
                    ));
                }
                None | Some("PLAINTEXT") => (false, false),
                Some("SSL") => (true, false),
                Some("SASL_PLAINTEXT") => (false, true),
                Some("SASL_SSL") => (true, true),
                Some(_) => {
                    return Err(KeyError::new(
                        PROTOCOL,
                        "must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL, without quotes",
                    ));
                }
            };

        let mut warnings = Vec::new();
        if has_tls && let Err(KeyError { key, reason }) = TlsSettings::read_algorithms(lookup) {
            warnings.push(format!("{key} has no effect: it {reason}"));
        }

        Ok(Self {
            bootstrap_servers: given(lookup, "bootstrap.servers"),
            client_id: given(lookup, "client.id"),
            tls: has_tls.then(|| TlsSettings::read_for_client(lookup)).transpose()?,
            sasl: has_sasl.then(|| sasl(lookup, variable, &mut warnings)).transpose()?,
            warnings,
        })
    }

    /// Puts the login and the client id into `config`, and returns the machine whose connections use the TLS settings.
    ///
    /// # Errors
    /// Which store cannot be used, and why.
    pub fn apply(self, env: Machine, config: &mut ClientConfig) -> Result<Machine, String> {
        config.connection.sasl = self.sasl;
        if let Some(client_id) = self.client_id {
            config.connection.client_id = client_id;
        }
        let Some(settings) = self.tls else { return Ok(env) };
        let tls = ReloadingTls::open(settings)?;
        let env = env.with_tls(tls.tls());
        tokio::spawn(tls.follow());
        Ok(env)
    }
}

/// Refuses the keys that show a file to be librdkafka's, which would otherwise fail with a misleading error.
fn refuse_librdkafka_file(lookup: Lookup<'_>) -> Result<(), KeyError> {
    let trust = ["ssl.truststore.location", "ssl.truststore.certificates"];
    let identity = ["ssl.keystore.location", "ssl.keystore.key"];

    refuse_librdkafka_keys(lookup, &["sasl.mechanisms"], &[MECHANISM])?;
    refuse_librdkafka_keys(lookup, &["sasl.username"], &[JAAS])?;
    refuse_librdkafka_keys(lookup, &["ssl.ca.location"], &trust)?;
    refuse_librdkafka_keys(lookup, &["ssl.certificate.location"], &identity)
}

fn sasl(lookup: Lookup<'_>, variable: Lookup<'_>, warnings: &mut Vec<String>) -> Result<Sasl, KeyError> {
    options::check_classes(lookup)?;
    let file = JaasFile::from_environment().filter(|_| given(lookup, JAAS).is_none());

    // GSSAPI is Kafka's default, but without a Kerberos entry the key was more likely forgotten.
    let has_kerberos_entry = || match &file {
        Some(file) => file.login_entry(&SECTIONS, Mechanism::Gssapi).is_ok(),
        None => given(lookup, JAAS).is_some_and(|entry| entry.contains(kerberos::MODULE)),
    };
    let name =
        given(lookup, MECHANISM).or_else(|| has_kerberos_entry().then(|| Mechanism::Gssapi.to_string()));
    let name = name.ok_or_else(|| {
        KeyError::new(
            MECHANISM,
            "is missing; set it to SCRAM-SHA-512, SCRAM-SHA-256, PLAIN, OAUTHBEARER, GSSAPI or AWS_MSK_IAM",
        )
    })?;

    if name.eq_ignore_ascii_case(security::aws::MECHANISM) {
        let entry = aws_entry(lookup, file.as_ref())?;
        let options = Options::new(&entry, lookup, variable);
        let login = aws::login(&options, LoginForm::Native)?;
        warnings.extend(options.warnings());
        return Ok(login);
    }

    let mechanism: Mechanism = name.parse().map_err(|reason: String| KeyError::new(MECHANISM, reason))?;
    let (entry, file_error) = match file.map(|file| file.login_entry(&SECTIONS, mechanism)) {
        None => (jaas_entry(lookup)?, None),
        Some(Ok(entry)) => (entry, None),
        Some(Err(reason)) => (JaasEntry::default(), Some(not_set(&reason))),
    };

    // The keys alone may be enough for OAUTHBEARER. AWS's handler would then have another identity than the file's.
    if let Some(error) = &file_error
        && options::login_handler(lookup)? == Some(AWS_HANDLER)
    {
        return Err(error.clone());
    }
    if entry.module.is_empty() {
        refuse_librdkafka_login(lookup)?;
    }

    let options = Options::new(&entry, lookup, variable);
    let login = login::from_options(mechanism, &options)?;
    warnings.extend(options.warnings());
    login.ok_or_else(|| file_error.unwrap_or_else(|| missing_credentials(mechanism)))
}

/// The entry for `AWS_MSK_IAM`.
fn aws_entry(lookup: Lookup<'_>, file: Option<&JaasFile>) -> Result<JaasEntry, KeyError> {
    if let Some(file) = file {
        return file.aws_entry(&SECTIONS).map_err(|reason| not_set(&reason));
    }

    let entry = given(lookup, JAAS).map(|text| JaasEntry::parse(&text)).transpose();
    let entry = entry.map_err(|reason| KeyError::new(JAAS, reason))?;
    entry
        .filter(|entry| entry.module_name() == aws::MODULE)
        .ok_or_else(|| KeyError::new(JAAS, "must be software.amazon.msk.auth.iam.IAMLoginModule required;"))
}

/// Refuses librdkafka's keys for what Java has in a JAAS entry.
fn refuse_librdkafka_login(lookup: Lookup<'_>) -> Result<(), KeyError> {
    let keys = [
        "sasl.kerberos.principal",
        "sasl.kerberos.keytab",
        "sasl.oauthbearer.config",
        "sasl.oauthbearer.extensions",
        "sasl.oauthbearer.metadata.authentication.type",
        "https.ca.location",
        "https.ca.pem",
    ];
    let without_defaults = |key: &str| lookup(key).filter(|value| value != "none");
    refuse_librdkafka_keys(&without_defaults, &keys, &[JAAS])?;
    refuse_librdkafka_keys(lookup, &["sasl.oauthbearer.client.id"], &[CLIENT_ID])
}

fn not_set(file_error: &str) -> KeyError {
    KeyError::new(JAAS, format!("is not set; {file_error}"))
}

fn missing_credentials(mechanism: Mechanism) -> KeyError {
    match mechanism {
        Mechanism::OAuthBearer => {
            KeyError::new(TOKEN_URL, "is missing; OAUTHBEARER needs a source of tokens")
        }
        Mechanism::Gssapi => KeyError::new(
            JAAS,
            "must be com.sun.security.auth.module.Krb5LoginModule required, with useKeyTab=true keyTab=\"…\" \
             principal=\"…\", or with useTicketCache=true after kinit",
        ),
        _ => KeyError::new(JAAS, "must have the options username=\"…\" and password=\"…\""),
    }
}
