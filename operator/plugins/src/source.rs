//! A plugin's URL and checksums.

use api::ConnectPlugin;
use aws_lc_rs::digest::{Algorithm, SHA256, SHA512};
use base64::prelude::{BASE64_STANDARD, Engine};
use percent_encoding::{AsciiSet, CONTROLS, percent_decode_str, utf8_percent_encode};
use ureq::http::Uri;

/// What browsers encode in a pasted URL.
const ENCODED: &AsciiSet = &CONTROLS.add(b' ').add(b'"').add(b'<').add(b'>').add(b'`');
const SHOWN_CHARACTERS_MAX: usize = 300;

pub(crate) struct Source {
    /// The field of the spec that has the URL.
    pub field: &'static str,
    /// Without the credentials.
    pub uri: Uri,
    pub authorization: Option<String>,
    /// The URL for messages, without credentials and query.
    pub shown: String,
    /// The path's last segment, made unique unless it says what kind of file it is.
    pub file_name: String,
    pub checksums: Vec<Checksum>,
}

#[derive(Clone)]
pub(crate) struct Checksum {
    pub field: &'static str,
    pub algorithm: &'static Algorithm,
    pub expected: String,
    /// What to do about a mismatch.
    pub remedy: String,
}

impl Checksum {
    /// The checksums in the spec.
    pub(crate) fn pinned(plugin: &ConnectPlugin) -> Vec<Self> {
        let source = if plugin.maven.is_some() { "maven" } else { "url" };
        let fields = [("sha256", &SHA256, &plugin.sha256), ("sha512", &SHA512, &plugin.sha512)];
        let checksums = fields.into_iter().filter_map(|(field, algorithm, digest)| {
            let remedy = format!("correct {source}, or {field} if you trust this file");
            Some(Self { field, algorithm, expected: digest.as_ref()?.to_lowercase(), remedy })
        });
        checksums.collect()
    }
}

impl Source {
    pub(crate) fn for_plugin(plugin: &ConnectPlugin) -> Result<Self, String> {
        let url = plugin
            .url
            .as_deref()
            .ok_or("a plugin from an image needs Kubernetes; set url and sha256 instead")?;
        let checksums = Checksum::pinned(plugin);
        if checksums.is_empty() {
            return Err("its url has no checksum; set sha256 to what sha256sum prints".to_owned());
        }
        Self::new("url", url, checksums)
    }

    pub(crate) fn new(field: &'static str, url: &str, checksums: Vec<Checksum>) -> Result<Self, String> {
        let digest = checksums.first().map_or("", |checksum| &checksum.expected);
        let (uri, authorization, shown) = parse(url.trim()).ok_or(
            "its url is not valid; write https://HOST/PATH, and percent-encode special characters of a password",
        )?;
        let last = shown.rsplit('/').next().unwrap_or_default();
        let is_telling = last.len() < 200 && (last.ends_with(".jar") || last.ends_with(".zip"));
        let file_name = if is_telling { last.to_owned() } else { digest.chars().take(16).collect() };
        Ok(Self {
            field,
            uri,
            authorization,
            shown: shown.chars().take(SHOWN_CHARACTERS_MAX).collect(),
            file_name,
            checksums,
        })
    }
}

fn parse(url: &str) -> Option<(Uri, Option<String>, String)> {
    let (scheme, rest) = url.split_once("://").filter(|(scheme, _)| ["http", "https"].contains(scheme))?;
    let (authority, target) = rest.split_at(rest.find(['/', '?', '#']).unwrap_or(rest.len()));
    let (login, host) =
        authority.rsplit_once('@').map_or((None, authority), |(login, host)| (Some(login), host));
    let uri: Uri = format!("{scheme}://{host}{}", utf8_percent_encode(target, ENCODED)).parse().ok()?;
    if uri.host()?.is_empty() || (uri.host()? != host && uri.port().is_none()) {
        return None;
    }

    let authorization = login.map(|login| {
        let login = if login.contains(':') { login.to_owned() } else { format!("{login}:") };
        format!("Basic {}", BASE64_STANDARD.encode(percent_decode_str(&login).collect::<Vec<_>>()))
    });

    // A password with an unencoded '/' or '?' looks like a port and a path.
    let is_ambiguous = authority.contains(':') && target.contains('@');
    let shown = if is_ambiguous { "its url".to_owned() } else { format!("{scheme}://{host}{}", uri.path()) };
    Some((uri, authorization, shown))
}
