//! AWS IAM for clients of Amazon MSK: Signature Version 4, the two forms of a signed login, and the documents that hold
//! AWS's keys.
//!
//! A login is a presigned request for the action `kafka-cluster:Connect`. The secret key itself is never sent.

mod documents;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use aws_lc_rs::{digest, hmac};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use model::TimestampMs;
use serde_json::{Map, Value};

use crate::Secret;
pub use documents::{TemporaryKeys, profile_section, xml_text};

/// The name of MSK's own SASL mechanism.
pub const MECHANISM: &str = "AWS_MSK_IAM";
/// The version of that mechanism's messages.
pub(crate) const MESSAGE_VERSION: &str = "2020_10_22";

const ALGORITHM: &str = "AWS4-HMAC-SHA256";
const MSK_SERVICE: &str = "kafka-cluster";
const USER_AGENT: &str = "ottla";
/// How long a broker accepts a signed login, as with AWS's libraries.
const EXPIRY_SECONDS: u32 = 900;

/// The access key of an IAM user, or of a role's session.
#[derive(Clone, Debug)]
pub struct Keys {
    /// The key's public name.
    pub access_key_id: String,
    /// The key that signs.
    pub secret_access_key: Secret,
    /// The token that temporary keys come with.
    pub session_token: Option<Secret>,
}

/// Signs requests to one region at one time.
#[derive(Debug)]
pub struct Signer<'a> {
    /// The keys that sign.
    pub keys: &'a Keys,
    /// The region of the service that verifies the signature.
    pub region: &'a str,
    /// The current time.
    pub now: TimestampMs,
}

/// Headers with lower-case names, or query parameters, in the order in which they are signed.
type Fields = BTreeMap<&'static str, String>;

impl Signer<'_> {
    /// The first message of `AWS_MSK_IAM`, which only the broker on `host` accepts.
    pub fn msk_message(&self, host: &str) -> Secret {
        let mut message = Map::new();
        for (name, value) in self.presign_connect(host) {
            message.insert(name.to_lowercase(), value.into());
        }
        for (name, value) in [("version", MESSAGE_VERSION), ("host", host), ("user-agent", USER_AGENT)] {
            message.insert(name.to_owned(), value.into());
        }
        Value::Object(message).to_string().into()
    }

    /// A token for OAUTHBEARER, which every cluster of the region accepts.
    pub fn msk_token(&self) -> Secret {
        let host = format!("kafka.{}.amazonaws.com", self.region);
        let query = query_text(&self.presign_connect(&host));
        URL_SAFE_NO_PAD.encode(format!("https://{host}/?{query}&User-Agent={USER_AGENT}")).into()
    }

    /// The headers, apart from `Host`, that authorize posting `form` to the Security Token Service (STS).
    pub fn sts_headers(&self, host: &str, path: &str, form: &str) -> Vec<(&'static str, Secret)> {
        const SERVICE: &str = "sts";

        let mut headers = Fields::from([("host", host.to_owned()), ("x-amz-date", self.time())]);
        if let Some(token) = &self.keys.session_token {
            headers.insert("x-amz-security-token", token.expose().to_owned());
        }

        let signature = self.signature(SERVICE, &canonical_request("POST", path, "", &headers, form));
        let authorization = format!(
            "{ALGORITHM} Credential={}, SignedHeaders={}, Signature={signature}",
            self.credential(SERVICE),
            header_names(&headers)
        );
        headers.remove("host");
        headers.insert("authorization", authorization);
        headers.into_iter().map(|(name, value)| (name, value.into())).collect()
    }

    /// The query parameters of the login, with their signature.
    fn presign_connect(&self, host: &str) -> Fields {
        let headers = Fields::from([("host", host.to_owned())]);
        let mut query = Fields::from([
            ("Action", "kafka-cluster:Connect".to_owned()),
            ("X-Amz-Algorithm", ALGORITHM.to_owned()),
            ("X-Amz-Credential", self.credential(MSK_SERVICE)),
            ("X-Amz-Date", self.time()),
            ("X-Amz-Expires", EXPIRY_SECONDS.to_string()),
            ("X-Amz-SignedHeaders", header_names(&headers)),
        ]);
        if let Some(token) = &self.keys.session_token {
            query.insert("X-Amz-Security-Token", token.expose().to_owned());
        }

        let request = canonical_request("GET", "/", &query_text(&query), &headers, "");
        query.insert("X-Amz-Signature", self.signature(MSK_SERVICE, &request));
        query
    }

    fn signature(&self, service: &str, canonical_request: &str) -> String {
        let scope = self.scope(service);
        let text = format!("{ALGORITHM}\n{}\n{scope}\n{}", self.time(), sha256(canonical_request));

        // Each part of the scope narrows the key, and the last key signs the text.
        let mut key = format!("AWS4{}", self.keys.secret_access_key.expose()).into_bytes();
        for message in scope.split('/').chain([text.as_str()]) {
            key = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &key), message.as_bytes()).as_ref().to_vec();
        }
        hex(&key)
    }

    fn credential(&self, service: &str) -> String {
        format!("{}/{}", self.keys.access_key_id, self.scope(service))
    }

    fn scope(&self, service: &str) -> String {
        let (year, month, day) = self.now.utc_date();
        format!("{year:04}{month:02}{day:02}/{}/{service}/aws4_request", self.region)
    }

    /// Such as `20270131T120000Z`.
    fn time(&self) -> String {
        let text = self.now.utc_text().replace(['-', ':'], "");
        format!("{}Z", text.split('.').next().unwrap_or_default())
    }
}

/// Whether `name` has the form of a region, such as `eu-west-1`. A region becomes part of the host name of STS.
pub fn is_region(name: &str) -> bool {
    let Some((place, number)) = name.rsplit_once('-') else { return false };
    let is_word = |word: &str| !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_lowercase());
    let is_number = !number.is_empty() && number.bytes().all(|byte| byte.is_ascii_digit());
    is_number && place.contains('-') && place.split('-').all(is_word)
}

/// The region in a host name of AWS, such as `b-1.shop.a1b2c3.c2.kafka.eu-west-1.amazonaws.com`.
pub fn region_in_host(host: &str) -> Option<&str> {
    let host = host.trim_end_matches('.');
    let domains = [".amazonaws.com", ".amazonaws.com.cn", ".api.aws", ".on.aws"];
    let labels = domains.into_iter().find_map(|domain| host.strip_suffix(domain))?;
    labels.rsplit('.').next().filter(|label| is_region(label))
}

fn canonical_request(method: &str, path: &str, query: &str, headers: &Fields, body: &str) -> String {
    let lines: Vec<_> = headers.iter().map(|(name, value)| format!("{name}:{value}\n")).collect();
    format!("{method}\n{path}\n{query}\n{}\n{}\n{}", lines.concat(), header_names(headers), sha256(body))
}

fn header_names(headers: &Fields) -> String {
    headers.keys().copied().collect::<Vec<_>>().join(";")
}

fn query_text(query: &Fields) -> String {
    let pairs: Vec<_> =
        query.iter().map(|(name, value)| format!("{name}={}", percent_encode(value))).collect();
    pairs.join("&")
}

fn percent_encode(text: &str) -> String {
    let mut encoded = String::new();
    for byte in text.bytes() {
        if byte.is_ascii_alphanumeric() || b"-._~".contains(&byte) {
            encoded.push(char::from(byte));
        } else {
            encoded.push_str(&format!("%{byte:02X}"));
        }
    }
    encoded
}

fn sha256(text: &str) -> String {
    hex(digest::digest(&digest::SHA256, text.as_bytes()).as_ref())
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}
