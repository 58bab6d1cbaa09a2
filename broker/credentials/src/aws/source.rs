//! The one source of a login's AWS keys. If it fails, no other is tried, and the instance metadata service never is.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use model::TimestampMs;
use security::Secret;
use security::aws::{Keys, TemporaryKeys, profile_section};

use super::sts::{Role, Sts, public_tls};
use crate::endpoint::Call;
use crate::tokens::Text;
use crate::{Endpoint, Lookup, file, given, text};

const PROFILE_KEY: &str = "aws_access_key_id";
/// The settings with which a profile gets another identity than that of its keys.
const PROFILE_PROVIDERS: [&str; 5] =
    ["role_arn", "sso_session", "sso_start_url", "credential_process", "login_session"];

#[derive(Debug)]
pub(super) enum KeySource {
    Given(Keys),
    Profile(Profile),
    /// A ServiceAccount's token, which STS exchanges for a role's keys (IRSA).
    WebIdentity {
        role: Role,
        token: Text,
    },
    /// The agent of EKS Pod Identity.
    Agent {
        endpoint: Endpoint,
        token: Text,
    },
}

/// A profile of AWS's command line. Its files are read for each login, because other programs replace the keys.
#[derive(Debug)]
pub(super) struct Profile {
    name: String,
    config_file: Option<PathBuf>,
    credentials_file: Option<PathBuf>,
}

impl KeySource {
    pub(super) fn profile(name: String, variable: Lookup<'_>) -> Self {
        Self::Profile(Profile::new(name, variable))
    }

    /// The first source that the environment configures, in the order of AWS's Java library.
    pub(super) fn from_environment(variable: Lookup<'_>) -> Result<Self, String> {
        let required =
            |name: &str| given(variable, name).ok_or_else(|| format!("the environment lacks {name}"));

        if let Some(access_key_id) = given(variable, "AWS_ACCESS_KEY_ID") {
            return Ok(Self::Given(Keys {
                access_key_id,
                secret_access_key: required("AWS_SECRET_ACCESS_KEY")?.into(),
                session_token: given(variable, "AWS_SESSION_TOKEN").map(Secret::from),
            }));
        }

        if let Some(path) = given(variable, "AWS_WEB_IDENTITY_TOKEN_FILE") {
            let mut role = Role::new(required("AWS_ROLE_ARN")?);
            role.session_name = given(variable, "AWS_ROLE_SESSION_NAME").unwrap_or(role.session_name);
            return Ok(Self::WebIdentity { role, token: Text::File(path.into()) });
        }

        if let Some(name) = given(variable, "AWS_PROFILE") {
            return Ok(Self::profile(name, variable));
        }
        let default = Profile::new("default".to_owned(), variable);
        let settings = default.settings()?;
        if PROFILE_PROVIDERS.iter().chain([&PROFILE_KEY]).any(|name| settings.contains_key(*name)) {
            return Ok(Self::Profile(default));
        }

        let name = "AWS_CONTAINER_CREDENTIALS_FULL_URI";
        if let Some(url) = given(variable, name) {
            let endpoint =
                Endpoint::parse(&url, public_tls(None)).map_err(|reason| format!("{name} {reason}"))?;
            let token = Text::File(required("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE")?.into());
            return Ok(Self::Agent { endpoint, token });
        }

        Err("no AWS credentials are configured; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or the option \
             awsProfileName, or give the pod a workload identity. An instance's role is never used"
            .to_owned())
    }

    /// The keys, and their expiry if it is known. `region` is the brokers'.
    pub(super) async fn keys(&self, sts: &Sts, region: &str) -> Result<(Keys, Option<TimestampMs>), String> {
        let session = match self {
            Self::Given(keys) => return Ok((keys.clone(), None)),
            Self::Profile(profile) => return Ok((profile.keys()?, None)),
            Self::WebIdentity { role, token } => sts.exchange_token(role, &token.read()?, region).await?,
            Self::Agent { endpoint, token } => {
                let call = Call { headers: vec![("authorization", token.read()?)], ..Call::default() };
                let response = endpoint.send(call).await?;
                TemporaryKeys::from_agent(&String::from_utf8_lossy(&response))
                    .ok_or_else(|| format!("the response of {endpoint} has no keys"))?
            }
        };
        Ok((session.keys, Some(session.expiry)))
    }
}

impl Profile {
    fn new(name: String, variable: Lookup<'_>) -> Self {
        let path = |name: &str, file: &str| {
            let in_home = || Some(Path::new(&given(variable, "HOME")?).join(".aws").join(file));
            given(variable, name).map(PathBuf::from).or_else(in_home)
        };
        Self {
            name,
            config_file: path("AWS_CONFIG_FILE", "config"),
            credentials_file: path("AWS_SHARED_CREDENTIALS_FILE", "credentials"),
        }
    }

    fn keys(&self) -> Result<Keys, String> {
        let name = &self.name;
        let mut settings = self.settings()?;
        if let Some(provider) = PROFILE_PROVIDERS.iter().find(|provider| settings.contains_key(**provider)) {
            return Err(format!(
                "the profile '{name}' has {provider}, which is not supported; use the variables that `aws configure \
                 export-credentials --profile {name} --format env` prints instead"
            ));
        }

        let session_token = settings.remove("aws_session_token").filter(|token| !token.expose().is_empty());
        let mut required = |setting: &str| {
            settings.remove(setting).ok_or_else(|| {
                format!("the profile '{name}' has no {setting}; check its name, and ~/.aws/credentials")
            })
        };
        Ok(Keys {
            access_key_id: required(PROFILE_KEY)?.expose().to_owned(),
            secret_access_key: required("aws_secret_access_key")?,
            session_token,
        })
    }

    /// The profile's settings from both files. Those of the credentials file take precedence.
    fn settings(&self) -> Result<BTreeMap<String, Secret>, String> {
        let config = read_if_present(self.config_file.as_deref())?;
        let credentials = read_if_present(self.credentials_file.as_deref())?;

        let mut settings = BTreeMap::new();
        if self.name == "default" {
            settings = profile_section(&config, "default");
        }
        settings.extend(profile_section(&config, &format!("profile {}", self.name)));
        settings.extend(profile_section(&credentials, &self.name));
        Ok(settings)
    }
}

fn read_if_present(path: Option<&Path>) -> Result<String, String> {
    let Some(path) = path else { return Ok(String::new()) };
    match file::read(path) {
        Ok(bytes) => text::decode(&bytes).map_err(|reason| format!("{}: {reason}", path.display())),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(String::new()),
        Err(error) => Err(error.to_string()),
    }
}
