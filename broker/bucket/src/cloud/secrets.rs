//! Reads credentials from the one source that is configured. If it lacks something, no other source is tried.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::Path;

use credentials::{Lookup, read_small_file, text};
use env::{BucketError, BucketErrorKind};

use super::error::unavailable;
use super::proxy::ProxyLogin;
use super::settings::{Provider, Settings, Source, is_name};
use crate::{CREDENTIALS, CREDENTIALS_SOURCE};

/// The key of a Google service account.
pub(super) const GOOGLE_KEY: &str = "credentials.json";
/// The proxy's login in a file or directory, named as in a Secret of the type `kubernetes.io/basic-auth`.
const PROXY_NAMES: [&str; 2] = ["username", "password"];
/// The proxy's login in the environment.
const PROXY_VARIABLES: [&str; 2] = ["BUCKET_PROXY_USERNAME", "BUCKET_PROXY_PASSWORD"];

type Values = BTreeMap<&'static str, String>;

/// All that may change while a node runs.
#[derive(PartialEq, Eq)]
pub(super) struct Secrets {
    /// By the names of the providers' environment variables.
    pub(super) values: Values,
    /// From the environment, if the credentials are.
    pub(super) region: Option<String>,
    pub(super) proxy_login: Option<ProxyLogin>,
    truststore: Option<Vec<u8>>,
}

impl Secrets {
    pub(super) fn load(settings: &Settings, variable: Lookup<'_>) -> Result<Self, BucketError> {
        let values = match &settings.source {
            Source::File(None) => {
                Err(format!("no credentials are configured; set {CREDENTIALS} or {CREDENTIALS_SOURCE}"))
            }
            Source::File(Some(path)) => from_path(static_names(settings.provider), path),
            Source::Environment if settings.provider == Provider::Google => {
                match variable("GOOGLE_APPLICATION_CREDENTIALS") {
                    Some(path) => from_path(static_names(Provider::Google), path.as_ref()),
                    None => Err("the environment lacks GOOGLE_APPLICATION_CREDENTIALS".to_owned()),
                }
            }
            Source::Environment => {
                collect(static_names(settings.provider), "the environment", |name| Ok(variable(name)))
            }
            Source::WorkloadIdentity => identity(settings.provider, variable),
        };
        let region = variable("AWS_REGION").or_else(|| variable("AWS_DEFAULT_REGION"));
        Ok(Self {
            values: values
                .map_err(|message| BucketError::new(BucketErrorKind::InvalidCredentials, message))?,
            region: region.filter(|region| is_name(region) && !matches!(settings.source, Source::File(_))),
            proxy_login: proxy_login(settings, variable).map_err(|reason| {
                let message = format!("the proxy's login is unusable: {reason}");
                BucketError::new(BucketErrorKind::InvalidCredentials, message)
            })?,
            truststore: settings
                .truststore
                .as_deref()
                .map(read_small_file)
                .transpose()
                .map_err(|error| unavailable(format_args!("the trust store is unusable: {error}")))?,
        })
    }

    /// A store may repeat what it was sent.
    pub(super) fn hide_in(&self, message: String) -> String {
        let secrets = self
            .values
            .iter()
            .filter(|(name, value)| value.len() >= 8 && (name.ends_with("_KEY") || name.ends_with("_TOKEN")));
        secrets.fold(message, |message, (_, secret)| message.replace(secret, "[hidden]"))
    }
}

/// The required names, and the optional ones.
type Names = (&'static [&'static str], &'static [&'static str]);

fn static_names(provider: Provider) -> Names {
    match provider {
        Provider::S3 => (&["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"], &["AWS_SESSION_TOKEN"]),
        Provider::Google => (&[GOOGLE_KEY], &[]),
        Provider::Azure => (&["AZURE_STORAGE_ACCOUNT_KEY"], &[]),
    }
}

/// What the platform's webhook gives a pod. GKE gives nothing, and answers at its metadata server instead.
fn identity(provider: Provider, variable: Lookup<'_>) -> Result<Values, String> {
    const POD_IDENTITY: &str = "AWS_CONTAINER_CREDENTIALS_FULL_URI";
    let names: Names = match provider {
        Provider::S3 if variable(POD_IDENTITY).is_some() => {
            (&[POD_IDENTITY, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"], &[])
        }
        Provider::S3 => (
            &["AWS_ROLE_ARN", "AWS_WEB_IDENTITY_TOKEN_FILE"],
            &["AWS_ROLE_SESSION_NAME", "AWS_ENDPOINT_URL_STS"],
        ),
        Provider::Google => (&[], &[]),
        Provider::Azure => {
            (&["AZURE_CLIENT_ID", "AZURE_TENANT_ID", "AZURE_FEDERATED_TOKEN_FILE"], &["AZURE_AUTHORITY_HOST"])
        }
    };

    let values =
        collect(names, "this process has no workload identity: its environment", |name| Ok(variable(name)))?;
    for (_, path) in values.iter().filter(|(name, _)| name.ends_with("_FILE")) {
        read(path.as_ref())?.ok_or_else(|| format!("the token file {path} does not exist"))?;
    }
    Ok(values)
}

fn proxy_login(settings: &Settings, variable: Lookup<'_>) -> Result<Option<ProxyLogin>, String> {
    let login = |values: Values, [username, password]: [&str; 2]| {
        ProxyLogin::new(&values[username], &values[password])
    };

    if let Some(path) = &settings.proxy_credentials {
        let values = from_path((&PROXY_NAMES, &[]), path)?;
        return Ok(Some(login(values, PROXY_NAMES)));
    }

    let uses_environment = settings.proxy.is_some() && settings.source == Source::Environment;
    if uses_environment && PROXY_VARIABLES.iter().any(|name| variable(name).is_some()) {
        let values = collect((&PROXY_VARIABLES, &[]), "the environment", |name| Ok(variable(name)))?;
        return Ok(Some(login(values, PROXY_VARIABLES)));
    }
    Ok(None)
}

fn from_path(names: Names, path: &Path) -> Result<Values, String> {
    let place = path.display().to_string();
    if path.is_dir() {
        // Kubernetes replaces all files of a Secret at once, by this link.
        let dir = path.join("..data").canonicalize().unwrap_or_else(|_| path.to_owned());
        return collect(names, &place, |name| read(&dir.join(name)));
    }

    let content = read(path)?.ok_or_else(|| format!("{place} does not exist"))?;
    collect(names, &place, |name| {
        if name == GOOGLE_KEY {
            return Ok(Some(content.clone()));
        }
        let mut values =
            assignments(&content).filter(|(key, _)| key.eq_ignore_ascii_case(name)).map(|(_, value)| value);
        let first = values.next();
        if values.all(|value| Some(value) == first) {
            Ok(first.map(str::to_owned))
        } else {
            Err(format!("{place} has several values of {name}; keep one"))
        }
    })
}

/// The lines `NAME=value` of an environment file, a shell script or an AWS profile.
fn assignments(content: &str) -> impl Iterator<Item = (&str, &str)> {
    content.lines().filter_map(|line| {
        let (name, value) = line.trim().trim_start_matches("export ").split_once('=')?;
        let quoted =
            ['"', '\''].into_iter().find_map(|quote| value.trim().strip_prefix(quote)?.split_once(quote));
        Some((name.trim(), quoted.or(value.split_once(" #")).map_or(value, |(value, _)| value).trim()))
    })
}

fn read(path: &Path) -> Result<Option<String>, String> {
    match read_small_file(path) {
        Ok(bytes) => text::decode(&bytes).map(Some).map_err(|reason| format!("{}: {reason}", path.display())),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error.to_string()),
    }
}

fn collect(
    (required, optional): Names,
    place: &str,
    find: impl Fn(&str) -> Result<Option<String>, String>,
) -> Result<Values, String> {
    let mut values = Values::new();
    for &name in required.iter().chain(optional) {
        match find(name)?.unwrap_or_default().trim() {
            "" if required.contains(&name) => return Err(format!("{place} lacks {name}")),
            "" => {}
            value if name != GOOGLE_KEY && !value.chars().all(|it| matches!(it, ' '..='~')) => {
                return Err(format!("{place} has a value of {name} that is not one line of ASCII"));
            }
            value => drop(values.insert(name, value.to_owned())),
        }
    }
    Ok(values)
}
