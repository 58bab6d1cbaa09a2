//! Turns a worker's file, and the files that it names, into its configuration and its two clients.

use std::path::{Path, PathBuf};

use api::ManifestFile;
use api::kafka_mirror_link::LinkAuthenticationType;
use api::mirror_worker::{Endpoint, EndpointAuthentication, WorkerConfig};
use client::{Client, Sasl};
use credentials::{AwsSettings, ClientProperties, KerberosSettings, ReloadingTls, TlsSettings};
use env::machine::{ClientAuth, Machine};
use security::Secret;
use security::aws::Keys;
use security::kerberos::{Keytab, PrincipalName};
use security::scram::ScramMechanism;

use super::files::{self, Files};

/// Everything that a worker needs. The clients connect when they are first used.
pub struct Link {
    pub config: WorkerConfig,
    pub source: Client<Machine>,
    pub target: Client<Machine>,
    /// The certificates of the clients, which are reloaded without a restart.
    pub tls: Vec<ReloadingTls>,
}

/// A field of an endpoint, and what is wrong with it.
type FieldError = (&'static str, String);

impl Link {
    /// Loads a link, and adds the files that it reads to `files`. Each error is one line with file,
    /// line and field.
    pub fn load(env: &Machine, path: &Path, files: &mut Files) -> Result<Self, Vec<String>> {
        let bytes = files.read(path, files::link_file).map_err(|error| vec![error])?;
        let (config, place) = ManifestFile { name: path.display().to_string(), bytes }
            .parse_worker_config()
            .map_err(|errors| errors.iter().map(ToString::to_string).collect::<Vec<_>>())?;
        let mut errors: Vec<String> = crate::check_filters(&config.settings)
            .into_iter()
            .map(|violation| place.error_at(&violation.path, violation.message).to_string())
            .collect();
        let mut loader = Loader { env, dir: path.parent().unwrap_or(path), files, tls: Vec::new() };
        let clients = [("source", &config.source), ("target", &config.target)].map(|(side, endpoint)| {
            let located = |(field, message)| place.error_at(&format!("{side}.{field}"), message).to_string();
            loader.client(endpoint, &config.name).map_err(|error| errors.push(located(error))).ok()
        });

        match clients {
            [Some(source), Some(target)] if errors.is_empty() => {
                Ok(Self { config, source, target, tls: loader.tls })
            }
            _ => Err(errors),
        }
    }
}

struct Loader<'a> {
    env: &'a Machine,
    /// The directory against which relative paths are resolved.
    dir: &'a Path,
    files: &'a mut Files,
    tls: Vec<ReloadingTls>,
}

impl Loader<'_> {
    fn client(&mut self, endpoint: &Endpoint, link: &str) -> Result<Client<Machine>, FieldError> {
        let (tls_field, properties) = match &endpoint.properties_file {
            Some(file) => {
                ("propertiesFile", self.properties(file).map_err(|error| ("propertiesFile", error))?)
            }
            None => {
                let tls = self.tls_settings(endpoint)?;
                let sasl = self.sasl(endpoint)?;
                ("tls", ClientProperties { tls, sasl, ..Default::default() })
            }
        };
        check_protocols(&endpoint.bootstrap_servers, &properties)
            .map_err(|error| ("bootstrapServers", error))?;

        let mut config = crate::client_config(endpoint, link);
        config.connection.sasl = properties.sasl;
        if let Some(client_id) = properties.client_id {
            config.connection.client_id = client_id;
        }

        let mut env = self.env.clone();
        if let Some(settings) = properties.tls {
            let tls = ReloadingTls::open(settings).map_err(|error| (tls_field, error))?;
            env = env.with_tls(tls.tls());
            self.tls.push(tls);
        }

        Client::new(env, config).map_err(|error| ("bootstrapServers", error.to_string()))
    }

    fn properties(&mut self, file: &str) -> Result<ClientProperties, String> {
        let path = self.dir.join(file);
        let bytes = self.files.read(&path, files::small_file)?;
        let in_file = |error: &dyn std::fmt::Display| format!("{}: {error}", path.display());
        let properties = model::properties::parse(&bytes).map_err(|error| in_file(&error))?;
        let client = ClientProperties::read(&properties).map_err(|error| in_file(&error))?;

        for warning in &client.warnings {
            tracing::warn!(file = %path.display(), "{warning}");
        }
        Ok(client)
    }

    fn tls_settings(&self, endpoint: &Endpoint) -> Result<Option<TlsSettings>, FieldError> {
        let Some(tls) = &endpoint.tls else { return Ok(None) };
        let login = endpoint.authentication.as_ref();
        let mut paths: Vec<(&str, PathBuf)> = Vec::new();
        for (field, key, file) in [
            ("tls.caFile", "ssl.truststore.location", tls.ca_file.as_ref()),
            (
                "authentication.certificateFile",
                "ssl.keystore.location",
                login.and_then(|login| login.certificate_file.as_ref()),
            ),
            (
                "authentication.keyFile",
                credentials::KEY_LOCATION,
                login.and_then(|login| login.key_file.as_ref()),
            ),
        ] {
            let Some(path) = file.map(|file| self.dir.join(file)) else { continue };
            files::require_regular(&path).map_err(|error| (field, error))?;
            paths.push((key, path));
        }

        let lookup = |requested: &str| {
            paths.iter().find(|(key, _)| *key == requested).map(|(_, path)| path.display().to_string())
        };
        TlsSettings::read(&lookup, ClientAuth::None).map(Some).map_err(|error| ("tls", error.reason))
    }

    fn sasl(&mut self, endpoint: &Endpoint) -> Result<Option<Sasl>, FieldError> {
        let Some(login) = &endpoint.authentication else { return Ok(None) };
        if let Some(file) = &login.keytab_file {
            return self.kerberos(login, file).map(Some);
        }
        if login.kind == LinkAuthenticationType::AwsIam {
            return self.aws(login).map(Some);
        }
        let (Some(user), Some(file)) = (login.username.clone(), &login.password_file) else {
            return Ok(None);
        };

        if user.is_empty() || user.contains('\0') {
            return Err((
                "authentication.username",
                "must not be empty or contain a NUL character".to_owned(),
            ));
        }

        let password = self.password("authentication.passwordFile", file)?;
        Ok(match login.kind {
            LinkAuthenticationType::ScramSha512 => {
                Some(Sasl::Scram { mechanism: ScramMechanism::Sha512, user, password })
            }
            LinkAuthenticationType::ScramSha256 => {
                Some(Sasl::Scram { mechanism: ScramMechanism::Sha256, user, password })
            }
            LinkAuthenticationType::Plain => Some(Sasl::Plain { user, password }),
            LinkAuthenticationType::Tls
            | LinkAuthenticationType::Kerberos
            | LinkAuthenticationType::AwsIam => None,
        })
    }

    /// The one line in `file`, which `field` names.
    fn password(&mut self, field: &'static str, file: &str) -> Result<Secret, FieldError> {
        let path = self.dir.join(file);
        let bytes = self.files.read(&path, files::small_file).map_err(|error| (field, error))?;
        credentials::password_in(&bytes).map_err(|reason| (field, format!("{}: {reason}", path.display())))
    }

    fn aws(&mut self, login: &EndpointAuthentication) -> Result<Sasl, FieldError> {
        let mut read = |field: &'static str, file: &Option<String>| {
            file.as_deref().map(|file| self.password(field, file)).transpose()
        };
        let id = read("authentication.accessKeyIdFile", &login.access_key_id_file)?;
        let secret = read("authentication.secretAccessKeyFile", &login.secret_access_key_file)?;
        let session_token = read("authentication.sessionTokenFile", &login.session_token_file)?;

        // The file's validation requires the first two.
        let keys = Keys {
            access_key_id: id.unwrap_or_default().expose().to_owned(),
            secret_access_key: secret.unwrap_or_default(),
            session_token,
        };
        let settings = AwsSettings { keys, region: login.region.clone(), role_arn: login.role_arn.clone() };
        settings.into_login().map_err(|error| ("authentication.region", error))
    }

    fn kerberos(&mut self, login: &EndpointAuthentication, file: &str) -> Result<Sasl, FieldError> {
        let principal = login.principal.clone().unwrap_or_default();
        let name =
            PrincipalName::parse(&principal, None).map_err(|error| ("authentication.principal", error))?;
        let keytab = self.dir.join(file);

        // A changed keytab reloads the link, so its keys are tried at once and not when the tickets expire.
        self.files
            .read(&keytab, files::small_file)
            .and_then(|bytes| Keytab::parse(&bytes)?.require(&name))
            .map_err(|error| ("authentication.keytabFile", error))?;

        let settings = KerberosSettings {
            principal,
            keytab,
            service_name: login.service_name.as_deref().unwrap_or(api::DEFAULT_SERVICE_NAME).to_owned(),
            kdcs: login.kdcs.clone().unwrap_or_default(),
            service_realm: login.service_realm.clone(),
            service_kdcs: login.service_kdcs.clone().unwrap_or_default(),
        };
        settings.into_login().map_err(|error| ("authentication", error))
    }
}

/// Checks that an address such as `SASL_SSL://host:port` is not contacted with less protection than
/// its prefix states.
fn check_protocols(addresses: &str, properties: &ClientProperties) -> Result<(), String> {
    for address in addresses.split([',', ' ']) {
        let listener = address.split_once("://").map_or(String::new(), |(name, _)| name.to_uppercase());
        if (listener.contains("SSL") || listener.contains("TLS")) && properties.tls.is_none() {
            return Err(format!("'{address}' needs TLS: add 'tls: {{}}', or remove the listener's name"));
        }
        if listener.contains("SASL") && properties.sasl.is_none() {
            return Err(format!(
                "'{address}' needs SASL: add 'authentication', or remove the listener's name"
            ));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests;
