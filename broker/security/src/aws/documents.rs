//! The documents in which AWS hands out keys: the files of profiles, and the responses of STS and of a pod's agent.

use std::collections::BTreeMap;

use model::TimestampMs;
use serde_json::Value;

use super::Keys;
use crate::Secret;

/// The keys of a role's session.
#[derive(Debug)]
pub struct TemporaryKeys {
    /// The keys, with their session token.
    pub keys: Keys,
    /// When AWS stops accepting them.
    pub expiry: TimestampMs,
}

impl TemporaryKeys {
    /// Reads a response to `AssumeRole` or `AssumeRoleWithWebIdentity`.
    pub fn from_sts(xml: &str) -> Option<Self> {
        let credentials = xml_text(xml, "Credentials")?;
        Self::from_fields(|name| xml_text(credentials, name), "SessionToken")
    }

    /// Reads a response of the EKS Pod Identity agent.
    pub fn from_agent(json: &str) -> Option<Self> {
        let document: Value = serde_json::from_str(json).ok()?;
        Self::from_fields(|name| document[name].as_str(), "Token")
    }

    fn from_fields<'a>(field: impl Fn(&str) -> Option<&'a str>, token_name: &str) -> Option<Self> {
        let keys = Keys {
            access_key_id: field("AccessKeyId")?.to_owned(),
            secret_access_key: field("SecretAccessKey")?.into(),
            session_token: Some(field(token_name)?.into()),
        };
        Some(Self { keys, expiry: TimestampMs::parse_utc(field("Expiration")?)? })
    }
}

/// The content of the first element `name`. Keys, times and error codes need no escapes, so none are decoded.
pub fn xml_text<'a>(xml: &'a str, name: &str) -> Option<&'a str> {
    let (_, rest) = xml.split_once(&format!("<{name}>"))?;
    let (text, _) = rest.split_once(&format!("</{name}>"))?;
    Some(text.trim())
}

/// The settings, by their lower-case names, of a section such as `default` or `profile shop` in `~/.aws/credentials` or
/// `~/.aws/config`.
pub fn profile_section(text: &str, section: &str) -> BTreeMap<String, Secret> {
    const QUOTES: [char; 2] = ['"', '\''];

    let mut settings = BTreeMap::new();
    let mut is_inside = false;
    for line in text.lines().map(str::trim).filter(|line| !line.starts_with(['#', ';'])) {
        if let Some(header) = line.strip_prefix('[') {
            let name = header.split(']').next().unwrap_or_default().replace(QUOTES, "");
            is_inside = name.split_whitespace().eq(section.split_whitespace());
        } else if is_inside && let Some((name, value)) = line.split_once('=') {
            // What follows a value is a comment, because keys have no spaces.
            let value = value.split_whitespace().next().unwrap_or_default().trim_matches(QUOTES);
            settings.insert(name.trim().to_lowercase(), value.into());
        }
    }
    settings
}
