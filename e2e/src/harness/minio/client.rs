//! Sends signed requests to MinIO with `curl`.

use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context as _, Result};

use super::{ACCESS_KEY, BUCKET, LIMIT, SECRET_KEY, UNSIGNED};
use crate::harness::process;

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

impl Client {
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
