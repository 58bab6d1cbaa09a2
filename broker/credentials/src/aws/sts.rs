//! Requests to AWS's Security Token Service (STS) for the keys of a role.

use std::path::PathBuf;

use env::machine::{ClientAuth, TlsPolicy};
use http_client::Uri;
use security::Secret;
use security::aws::{Keys, Signer, TemporaryKeys};

use crate::endpoint::Call;
use crate::tokens::now;
use crate::{Endpoint, Lookup, TlsSettings, given};

const URL_VARIABLE: &str = "AWS_ENDPOINT_URL_STS";

/// A role to assume.
#[derive(Debug)]
pub(super) struct Role {
    arn: String,
    pub(super) session_name: String,
    pub(super) external_id: Option<String>,
}

/// Where STS is. By default it is in the brokers' region.
#[derive(Debug, Default)]
pub(super) struct Sts {
    region: Option<String>,
    url: Option<String>,
    ca_file: Option<PathBuf>,
}

impl Role {
    pub(super) fn new(arn: String) -> Self {
        // The session's name is part of the principal, so it is that of AWS's Java library.
        Self { arn, session_name: "aws-msk-iam-auth".to_owned(), external_id: None }
    }

    fn form(&self, action: &str, parameter: Option<(&str, &str)>) -> String {
        form_urlencoded::Serializer::new(String::new())
            .append_pair("Action", action)
            .append_pair("Version", "2011-06-15")
            .append_pair("RoleArn", &self.arn)
            .append_pair("RoleSessionName", &self.session_name)
            .extend_pairs(parameter)
            .finish()
    }
}

impl Sts {
    pub(super) fn new(region: Option<String>, variable: Lookup<'_>) -> Self {
        let ca_file = given(variable, "AWS_CA_BUNDLE").map(PathBuf::from);
        Self { region, url: given(variable, URL_VARIABLE), ca_file }
    }

    pub(super) fn has_own_url(&self) -> bool {
        self.url.is_some()
    }

    pub(super) async fn assume_role(
        &self,
        role: &Role,
        keys: &Keys,
        brokers_region: &str,
    ) -> Result<TemporaryKeys, String> {
        let (url, region) = self.locate(brokers_region);
        let uri: Uri = url.parse().map_err(|_| format!("{URL_VARIABLE} must be an https: URL"))?;
        let host = uri.authority().map_or("", |authority| authority.as_str());

        let form = role.form("AssumeRole", role.external_id.as_deref().map(|id| ("ExternalId", id)));
        let headers = Signer { keys, region, now: now() }.sts_headers(host, uri.path(), &form);
        self.post(&url, role, headers, form).await
    }

    pub(super) async fn exchange_token(
        &self,
        role: &Role,
        token: &Secret,
        brokers_region: &str,
    ) -> Result<TemporaryKeys, String> {
        let (url, _) = self.locate(brokers_region);
        let form = role.form("AssumeRoleWithWebIdentity", Some(("WebIdentityToken", token.expose())));
        self.post(&url, role, Vec::new(), form).await
    }

    /// The URL of STS, and its region.
    fn locate<'a>(&'a self, brokers_region: &'a str) -> (String, &'a str) {
        let region = self.region.as_deref().unwrap_or(brokers_region);
        let domain = if region.starts_with("cn-") { "amazonaws.com.cn" } else { "amazonaws.com" };
        (self.url.clone().unwrap_or_else(|| format!("https://sts.{region}.{domain}/")), region)
    }

    async fn post(
        &self,
        url: &str,
        role: &Role,
        headers: Vec<(&'static str, Secret)>,
        form: String,
    ) -> Result<TemporaryKeys, String> {
        let endpoint = Endpoint::parse(url, public_tls(self.ca_file.clone()))
            .map_err(|reason| format!("{URL_VARIABLE} {reason}"))?;
        let call = Call { headers, form: Some(form), accept: "text/xml", ..Call::default() };
        let response = endpoint.send(call).await;
        let response =
            response.map_err(|reason| format!("failed to assume the role {}: {reason}", role.arn))?;

        TemporaryKeys::from_sts(&String::from_utf8_lossy(&response))
            .ok_or_else(|| format!("the response of {endpoint} has no keys for the role {}", role.arn))
    }
}

/// TLS that trusts the public certificate authorities, or else those in `ca_file`.
pub(super) fn public_tls(ca_file: Option<PathBuf>) -> TlsSettings {
    TlsSettings::from_files(None, ca_file, TlsPolicy { client_auth: ClientAuth::None, checks_names: true })
}
