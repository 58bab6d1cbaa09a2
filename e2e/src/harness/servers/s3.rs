//! Sends signed requests to a local S3 store with `curl`.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};

use crate::harness::process;

pub const ACCESS_KEY: &str = "ottla-test";
pub const SECRET_KEY: &str = "ottla-test-secret";
/// Each store has this bucket from the start.
pub const BUCKET: &str = "records";

pub(super) const UNSIGNED: &str = "x-amz-content-sha256: UNSIGNED-PAYLOAD";
const LIMIT: Duration = Duration::from_secs(120);
/// Bounds the length of a command line.
const REQUESTS_PER_CURL: usize = 500;

/// It does not borrow the server, so one thread can use it while another restarts the server.
pub struct Client {
    pub(super) endpoint: String,
    pub(super) truststore: Option<PathBuf>,
}

/// An entry of a listing.
pub struct Object {
    pub key: String,
    pub size: u64,
    pub modified: jiff::Timestamp,
}

/// An entry of a listing of versions.
struct Version {
    key: String,
    id: String,
    is_latest: bool,
    is_delete_marker: bool,
}

impl Client {
    pub fn endpoint(&self) -> &str {
        &self.endpoint
    }

    /// Turns versioning on for [`BUCKET`].
    pub fn enable_versioning(&self) -> Result<()> {
        const ENABLED: &str = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
        self.request("s3", &format!("{BUCKET}?versioning="), &["-X", "PUT", "-H", UNSIGNED, "-d", ENABLED])
            .map(drop)
    }

    /// The current version of an object in [`BUCKET`].
    pub fn get(&self, key: &str) -> Result<Vec<u8>> {
        let file = tempfile::NamedTempFile::new()?;
        let name = file.path().display().to_string();
        self.request("s3", &format!("{BUCKET}/{key}"), &["-H", UNSIGNED, "-o", &name])?;
        Ok(std::fs::read(name)?)
    }

    /// Writes and deletes objects in [`BUCKET`]. `keys` has a range of `curl`, as in `object-[001-100]`.
    pub fn leave_delete_markers(&self, keys: &str) -> Result<()> {
        let path = format!("{BUCKET}/{keys}");
        self.request("s3", &path, &["--fail-early", "-X", "PUT", "-H", UNSIGNED, "-d", "deleted"])?;
        self.request("s3", &path, &["--fail-early", "-X", "DELETE", "-H", UNSIGNED]).map(drop)
    }

    /// The version id of each current object in [`BUCKET`] whose key starts with `prefix`.
    ///
    /// This lists all versions, because SeaweedFS's [listing of objects](Client::list) can lack some.
    pub fn current_versions(&self, prefix: &str) -> Result<BTreeMap<String, String>> {
        let versions = self.versions(prefix)?.into_iter();
        let current = versions.filter(|version| version.is_latest && !version.is_delete_marker);
        Ok(current.map(|version| (version.key, version.id)).collect())
    }

    /// Removes the noncurrent versions and the delete markers under a prefix of [`BUCKET`], as a lifecycle rule does.
    pub fn remove_old_versions(&self, prefix: &str) -> Result<()> {
        let mut old = self.versions(prefix)?;
        old.retain(|version| !version.is_latest || version.is_delete_marker);
        // A version would become current again if its marker were removed first.
        old.sort_by_key(|version| version.is_delete_marker);

        let path = |version: &Version| format!("{BUCKET}/{}?versionId={}", version.key, encoded(&version.id));
        for batch in old.chunks(REQUESTS_PER_CURL) {
            let more: Vec<String> =
                batch[1..].iter().map(|it| format!("{}/{}", self.endpoint, path(it))).collect();
            let mut arguments = vec!["--fail-early", "-X", "DELETE", "-H", UNSIGNED];
            arguments.extend(more.iter().map(String::as_str));
            self.request("s3", &path(&batch[0]), &arguments)?;
        }
        Ok(())
    }

    fn versions(&self, prefix: &str) -> Result<Vec<Version>> {
        let mut versions = Vec::new();
        let mut query = format!("prefix={}&versions=", encoded(prefix));
        loop {
            let page = self.request("s3", &format!("{BUCKET}?{query}"), &["-H", UNSIGNED])?;
            for (tag, is_delete_marker) in [("<Version>", false), ("<DeleteMarker>", true)] {
                for entry in page.split(tag).skip(1) {
                    versions.push(Version {
                        key: element(entry, "Key")?.to_owned(),
                        id: element(entry, "VersionId")?.to_owned(),
                        is_latest: element(entry, "IsLatest")? == "true",
                        is_delete_marker,
                    });
                }
            }
            if element(&page, "IsTruncated")? == "false" {
                return Ok(versions);
            }

            query = format!(
                "key-marker={}&prefix={}&version-id-marker={}&versions=",
                encoded(element(&page, "NextKeyMarker")?),
                encoded(prefix),
                encoded(element(&page, "NextVersionIdMarker")?),
            );
        }
    }

    /// The objects in [`BUCKET`] whose keys start with `prefix`.
    pub fn list(&self, prefix: &str) -> Result<Vec<Object>> {
        let mut objects = Vec::new();
        let mut last_key = String::new();
        loop {
            // curl signs the query as it is, so the parameters are sorted and encoded.
            let query = format!("list-type=2&prefix={prefix}&start-after={last_key}").replace('/', "%2F");
            let page = self.request("s3", &format!("{BUCKET}?{query}"), &["-H", UNSIGNED])?;
            let texts = |tag| page.split(tag).skip(1).filter_map(|rest: &str| rest.split('<').next());

            for ((key, size), modified) in texts("<Key>").zip(texts("<Size>")).zip(texts("<LastModified>")) {
                objects.push(Object {
                    key: key.to_owned(),
                    size: size.parse()?,
                    modified: modified.parse()?,
                });
            }
            if !page.contains("<IsTruncated>true") {
                return Ok(objects);
            }
            last_key = texts("<Key>").last().context("a truncated listing is empty")?.to_owned();
        }
    }

    pub(super) fn request(&self, service: &str, path: &str, arguments: &[&str]) -> Result<String> {
        let mut curl = Command::new("curl");
        curl.args([
            "-sS",
            "--fail-with-body",
            "--noproxy",
            "*",
            "--user",
            &format!("{ACCESS_KEY}:{SECRET_KEY}"),
        ]);
        curl.args([
            "--aws-sigv4",
            &format!("aws:amz:us-east-1:{service}"),
            &format!("{}/{path}", self.endpoint),
        ]);
        if let Some(path) = &self.truststore {
            curl.arg("--cacert").arg(path);
        }

        Ok(process::run("curl", curl.args(arguments), LIMIT)?.success("curl")?.stdout)
    }
}

/// The text of the first element with this name.
fn element<'a>(xml: &'a str, name: &str) -> Result<&'a str> {
    let (_, rest) =
        xml.split_once(&format!("<{name}>")).with_context(|| format!("a listing has no {name}"))?;
    Ok(rest.split_once('<').map_or(rest, |(text, _)| text))
}

/// A value of a query, as its signature needs it.
fn encoded(value: &str) -> String {
    let encode = |byte: u8| {
        if byte.is_ascii_alphanumeric() || b"-._~".contains(&byte) {
            char::from(byte).to_string()
        } else {
            format!("%{byte:02X}")
        }
    };
    value.bytes().map(encode).collect()
}
