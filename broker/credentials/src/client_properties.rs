//! A Kafka client's properties file, as `--command-config` takes it.

use client::{ClientConfig, Sasl};
use env::machine::{ClientAuth, Machine};
use model::properties::{ConfigError, Properties};
use security::sasl::Mechanism;

use crate::{
    JaasFile, KeyError, Lookup, ReloadingTls, TlsSettings, client_login, given, jaas_entry, kerberos,
};

const PROTOCOL: &str = "security.protocol";
const MECHANISM: &str = "sasl.mechanism";
const JAAS: &str = "sasl.jaas.config";

/// What a properties file says about reaching a cluster. Like Kafka's tools, it ignores all other keys.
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
}

impl ClientProperties {
    /// Reads the keys and `krb5.conf`, but no store or keytab. A SASL login without `sasl.jaas.config` comes from the
    /// section `KafkaClient` of the JAAS file in `KAFKA_OPTS`.
    ///
    /// # Errors
    /// The first key that is wrong, with its line.
    pub fn read(properties: &Properties) -> Result<Self, ConfigError> {
        let lookup = |key: &str| properties.get(key).map(|property| property.value.clone());
        Self::from_keys(&lookup)
            .map_err(|KeyError { key, reason }| ConfigError::at(properties, key, format!("{key}: {reason}")))
    }

    fn from_keys(lookup: Lookup<'_>) -> Result<Self, KeyError> {
        // librdkafka's spellings, which would otherwise be ignored and fail with a misleading error.
        for (key, instead) in [
            ("sasl.mechanisms", MECHANISM),
            ("sasl.username", JAAS),
            ("ssl.ca.location", "ssl.truststore.location"),
            ("ssl.certificate.location", "ssl.keystore.location"),
        ] {
            if given(lookup, key).is_some() && given(lookup, instead).is_none() {
                return Err(KeyError::new(
                    key,
                    format!("is a key of librdkafka; this file takes the Java client's {instead}"),
                ));
            }
        }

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

        Ok(Self {
            bootstrap_servers: given(lookup, "bootstrap.servers"),
            client_id: given(lookup, "client.id"),
            tls: has_tls.then(|| TlsSettings::read(lookup, ClientAuth::None)).transpose()?,
            sasl: has_sasl.then(|| login(lookup)).transpose()?,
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

fn login(lookup: Lookup<'_>) -> Result<Sasl, KeyError> {
    // GSSAPI is Kafka's default, but without a Kerberos entry the key was more likely forgotten.
    let has_kerberos_entry = || match given(lookup, JAAS) {
        Some(entry) => entry.contains(kerberos::MODULE),
        None => JaasFile::from_environment()
            .is_some_and(|file| file.login_entry(&["KafkaClient"], Mechanism::Gssapi).is_ok()),
    };

    let name =
        given(lookup, MECHANISM).or_else(|| has_kerberos_entry().then(|| Mechanism::Gssapi.to_string()));
    let name = name.ok_or_else(|| {
        KeyError::new(
            MECHANISM,
            "is missing; set it to SCRAM-SHA-512, SCRAM-SHA-256, PLAIN, OAUTHBEARER or GSSAPI",
        )
    })?;

    let mechanism: Mechanism = name.parse().map_err(|reason: String| KeyError::new(MECHANISM, reason))?;
    let entry = match JaasFile::from_environment().filter(|_| given(lookup, JAAS).is_none()) {
        None => jaas_entry(lookup)?,
        Some(file) => match file.login_entry(&["KafkaClient"], mechanism) {
            Ok(entry) => entry,
            // The keys alone may be enough for OAUTHBEARER.
            Err(reason) => {
                let login = client_login(mechanism, &Default::default(), lookup).ok().flatten();
                return login.ok_or_else(|| KeyError::new(JAAS, format!("is not set; {reason}")));
            }
        },
    };

    client_login(mechanism, &entry, lookup)?.ok_or_else(|| match mechanism {
        Mechanism::OAuthBearer => KeyError::new(
            "sasl.oauthbearer.token.endpoint.url",
            "is missing; OAUTHBEARER needs a source of tokens",
        ),
        Mechanism::Gssapi => KeyError::new(
            JAAS,
            "must be com.sun.security.auth.module.Krb5LoginModule required, with useKeyTab=true keyTab=\"…\" \
             principal=\"…\", or with useTicketCache=true after kinit",
        ),
        _ => KeyError::new(JAAS, "must have the options username=\"…\" and password=\"…\""),
    })
}
