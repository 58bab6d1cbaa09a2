//! A client's login to Amazon MSK with AWS IAM, from the options of AWS's Java library or from given keys.
//!
//! Each login is signed anew. Temporary keys are renewed after half of their lifetime, so a connection that
//! re-authenticates outlives them.

mod source;
mod sts;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use client::{AwsSigner, Sasl};
use futures::future::BoxFuture;
use security::Secret;
use security::aws::{Keys, Signer, is_region, region_in_host};

use crate::options::{JAAS, Options};
use crate::tokens::{Cache, now};
use crate::{KeyError, Lookup, given};
use source::KeySource;
use sts::{Role, Sts};

pub(crate) const MODULE: &str = "IAMLoginModule";
/// The JAAS option for brokers whose host names lack their region. Java ignores it.
const REGION_OPTION: &str = "ottla.awsRegion";

/// The two ways in which MSK takes a signed login.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LoginForm {
    /// `AWS_MSK_IAM`, which is signed for one broker.
    Native,
    /// `OAUTHBEARER`.
    Bearer,
}

/// A login with the given keys. It never uses an identity or a file of the process.
#[derive(Clone, Debug)]
pub struct AwsSettings {
    /// The keys of an IAM user or of a session.
    pub keys: Keys,
    /// The brokers' region, if their host names lack it.
    pub region: Option<String>,
    /// The role that the keys assume.
    pub role_arn: Option<String>,
}

impl AwsSettings {
    /// A login with `AWS_MSK_IAM`.
    ///
    /// # Errors
    /// The region is malformed.
    pub fn into_login(self) -> Result<Sasl, String> {
        let login = AwsLogin {
            form: LoginForm::Native,
            source: KeySource::Given(self.keys),
            role: self.role_arn.map(Role::new),
            region: checked_region("region", self.region)?,
            default_region: None,
            sts: Sts::default(),
            session: Cache::default(),
        };
        Ok(Sasl::AwsIam(Arc::new(login)))
    }
}

/// The login of `IAMLoginModule` or `IAMOAuthBearerLoginCallbackHandler`.
pub(crate) fn login(options: &Options<'_>, form: LoginForm) -> Result<Sasl, KeyError> {
    let login = AwsLogin::read(options, form).map_err(|reason| KeyError::new(JAAS, reason))?;
    Ok(Sasl::AwsIam(Arc::new(login)))
}

#[derive(Debug)]
struct AwsLogin {
    form: LoginForm,
    source: KeySource,
    role: Option<Role>,
    /// The configured region, which takes precedence over the one in a broker's host name.
    region: Option<String>,
    /// The environment's region, for host names without one.
    default_region: Option<String>,
    sts: Sts,
    /// The keys of the role or of the source, while they are temporary and fresh.
    session: Cache<Keys>,
}

impl AwsLogin {
    fn read(options: &Options<'_>, form: LoginForm) -> Result<Self, String> {
        let option = |name: &str| options.option(name).map(str::to_owned);
        let variable = options.variable;
        let allows_default_source = option("awsAddDefaultProviders").is_none_or(|value| value == "true");

        // Java tries the profile before the role, and so never assumes a role with a profile's keys.
        let mut role = None;
        let source = if let Some(profile) = option("awsProfileName") {
            KeySource::profile(profile, variable)
        } else if let Some(arn) = option("awsRoleArn") {
            let mut assumed = Role::new(arn);
            assumed.session_name = option("awsRoleSessionName").unwrap_or(assumed.session_name);
            assumed.external_id = option("awsRoleExternalId");
            role = Some(assumed);
            role_source(options)?
        } else if option("awsRoleAccessKeyId").is_some() {
            return Err(
                "awsRoleAccessKeyId is only for assuming a role; add awsRoleArn, or use a profile".to_owned()
            );
        } else if allows_default_source {
            KeySource::from_environment(variable)?
        } else {
            return Err("awsAddDefaultProviders=false needs awsProfileName or awsRoleArn".to_owned());
        };

        let sts_region = option("awsStsRegion").filter(|region| region != "aws-global");
        let sts = Sts::new(checked_region("awsStsRegion", sts_region)?, variable);
        if option("awsShouldUseFips").is_some_and(|value| value == "true") && !sts.has_own_url() {
            return Err("awsShouldUseFips needs the FIPS endpoint of STS in AWS_ENDPOINT_URL_STS".to_owned());
        }

        Ok(Self {
            form,
            source,
            role,
            region: checked_region(REGION_OPTION, option(REGION_OPTION))?,
            default_region: default_region(variable)?,
            sts,
            session: Cache::default(),
        })
    }

    async fn signed_login(&self, host: &str) -> Result<Secret, String> {
        let region = self.region.as_deref().or(region_in_host(host)).or(self.default_region.as_deref());
        let region = region.ok_or_else(|| {
            format!(
                "the host name {host} has no AWS region; set region in a resource's authentication, or else the \
                 JAAS option {REGION_OPTION} or AWS_REGION"
            )
        })?;

        let keys = self.session.get(async {
            let (keys, expiry) = self.source.keys(&self.sts, region).await?;
            let Some(role) = &self.role else { return Ok((keys, expiry)) };
            let session = self.sts.assume_role(role, &keys, region).await?;
            Ok((session.keys, Some(session.expiry)))
        });
        let keys = keys.await.map_err(|reason| format!("cannot get AWS credentials: {reason}"))?;

        let signer = Signer { keys: &keys, region, now: now() };
        Ok(match self.form {
            LoginForm::Native => signer.msk_message(host),
            LoginForm::Bearer => signer.msk_token(),
        })
    }
}

impl AwsSigner for AwsLogin {
    fn is_bearer(&self) -> bool {
        self.form == LoginForm::Bearer
    }

    fn sign<'a>(&'a self, host: &'a str) -> BoxFuture<'a, Result<Secret, String>> {
        Box::pin(self.signed_login(host))
    }
}

/// The source of the keys that assume `awsRoleArn`.
fn role_source(options: &Options<'_>) -> Result<KeySource, String> {
    match (options.option("awsRoleAccessKeyId"), options.option("awsRoleSecretAccessKey")) {
        (None, None) => KeySource::from_environment(options.variable),
        (Some(id), Some(secret)) => Ok(KeySource::Given(Keys {
            access_key_id: id.to_owned(),
            secret_access_key: secret.into(),
            session_token: options.option("awsRoleSessionToken").map(Secret::from),
        })),
        _ => Err("set both awsRoleAccessKeyId and awsRoleSecretAccessKey, or neither".to_owned()),
    }
}

fn default_region(variable: Lookup<'_>) -> Result<Option<String>, String> {
    checked_region("AWS_REGION", given(variable, "AWS_REGION").or(given(variable, "AWS_DEFAULT_REGION")))
}

fn checked_region(name: &str, region: Option<String>) -> Result<Option<String>, String> {
    match region {
        Some(region) if !is_region(&region) => Err(format!("{name} must be a region such as eu-west-1")),
        region => Ok(region),
    }
}
