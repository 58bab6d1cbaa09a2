//! Downloads from a plugin's Maven repositories. Every POM and jar must match a checksum.

use std::fs::File;
use std::io::{self, Read, Seek};

use api::{ConnectPlugin, MAVEN_CENTRAL};
use aws_lc_rs::digest::{SHA1_FOR_LEGACY_USE_ONLY, SHA256, SHA512};
use ureq::Agent;

use super::{Artifact, Documents};
use crate::download;
use crate::source::{Checksum, Source};

const FIELD: &str = "repositories";
const DOCUMENT_BYTES_MAX: u64 = 4 << 20;

pub(super) struct Repositories {
    list: Vec<Repository>,
    scratch: File,
}

struct Repository {
    /// With any credentials, and without a final `/`.
    url: String,
    shown: String,
    agent: Agent,
}

impl Repositories {
    pub(super) fn new(plugin: &ConnectPlugin, scratch: File) -> Result<Self, String> {
        let mut list = Vec::new();
        for url in plugin.repositories.clone().unwrap_or_else(|| vec![MAVEN_CENTRAL.to_owned()]) {
            let url = url.trim().trim_end_matches('/').to_owned();
            let source =
                Source::new(FIELD, &url, Vec::new()).map_err(|cause| format!("a repository: {cause}"))?;
            list.push(Repository { url, agent: download::agent(&source), shown: source.shown });
        }
        Ok(Self { list, scratch })
    }

    /// The file from the first repository that has it, which is valid until the next download. Without `pinned`
    /// checksums, it must match that repository's.
    pub(super) fn download(
        &mut self,
        artifact: &Artifact,
        pinned: &[Checksum],
        bytes_max: u64,
    ) -> Result<File, String> {
        let path = artifact.path()?;
        for repository in &self.list {
            let mut checksums = pinned.to_vec();
            if checksums.is_empty() {
                checksums.extend(repository.checksum(&path, &mut self.scratch)?);
            }

            let source = Source::new(FIELD, &format!("{}/{path}", repository.url), checksums)?;
            if !download::fetch_if_present(&repository.agent, &source, &mut self.scratch, bytes_max)? {
                continue;
            }
            if source.checksums.is_empty() {
                return Err(format!(
                    "{} has no .sha1, .sha256 or .sha512 beside it; publish one, or use url and sha256",
                    source.shown
                ));
            }
            self.scratch.rewind().map_err(unreadable)?;
            return self.scratch.try_clone().map_err(unreadable);
        }

        let searched: Vec<_> = self.list.iter().map(|repository| repository.shown.as_str()).collect();
        Err(format!(
            "{artifact} has no {} in {}; check the coordinates, as GROUP:ARTIFACT:VERSION[:TYPE[:CLASSIFIER]], or \
             add its repository to repositories",
            artifact.file_name(),
            searched.join(" or ")
        ))
    }
}

impl Documents for Repositories {
    fn pom(&mut self, artifact: &Artifact) -> Result<Vec<u8>, String> {
        content(&mut self.download(&artifact.pom(), &[], DOCUMENT_BYTES_MAX)?)
    }

    fn version_lists(&mut self, artifact: &Artifact) -> Result<Vec<Vec<u8>>, String> {
        let path = format!("{}/maven-metadata.xml", artifact.directory()?);
        let mut lists = Vec::new();
        for repository in &self.list {
            lists.extend(repository.read(&path, &mut self.scratch)?);
        }
        Ok(lists)
    }
}

impl Repository {
    /// SHA-1 is first because almost every file has it. A checksum from the same server reveals only corruption, which
    /// a longer one would not do better.
    fn checksum(&self, path: &str, scratch: &mut File) -> Result<Option<Checksum>, String> {
        for (field, algorithm) in
            [("sha1", &SHA1_FOR_LEGACY_USE_ONLY), ("sha256", &SHA256), ("sha512", &SHA512)]
        {
            let Some(bytes) = self.read(&format!("{path}.{field}"), scratch)? else { continue };

            // Some tools write the file's name before or after the digest.
            let text = String::from_utf8_lossy(&bytes).to_lowercase();
            let mut words = text.split(|character: char| !character.is_ascii_hexdigit());
            let Some(digest) = words.find(|word| word.len() == 2 * algorithm.output_len()) else {
                return Err(format!(
                    "{}/{path}.{field} is not a checksum; check that this is a Maven repository",
                    self.shown
                ));
            };
            let remedy = "repair the repository's copy, or use another repository".to_owned();
            return Ok(Some(Checksum { field, algorithm, expected: digest.to_owned(), remedy }));
        }
        Ok(None)
    }

    fn read(&self, path: &str, scratch: &mut File) -> Result<Option<Vec<u8>>, String> {
        let source = Source::new(FIELD, &format!("{}/{path}", self.url), Vec::new())?;
        if !download::fetch_if_present(&self.agent, &source, scratch, DOCUMENT_BYTES_MAX)? {
            return Ok(None);
        }
        content(scratch).map(Some)
    }
}

fn content(file: &mut File) -> Result<Vec<u8>, String> {
    let mut bytes = Vec::new();
    file.rewind().map_err(unreadable)?;
    file.read_to_end(&mut bytes).map_err(unreadable)?;
    Ok(bytes)
}

fn unreadable(error: io::Error) -> String {
    format!("cannot read a downloaded file: {error}; check the disk")
}
