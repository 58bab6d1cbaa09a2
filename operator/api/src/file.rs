//! The manifest reader that every command shares. It accepts what `kubectl apply -f` accepts, and reports the line and
//! field of each error. docs/reference/manifests.md describes it for users.

use std::io::{self, Read};
use std::path::Path;
use std::sync::Arc;

use crate::Violation;
use crate::resource::AnyResource;
use crate::yaml::{self, LIMITS, Node};

mod objects;
mod resource;
mod scan;
mod worker;

pub use scan::{Reading, Scan};

/// The `apiVersion` and `kind` of a Secret.
const SECRET: (&str, &str) = ("v1", "Secret");

/// The contents of a manifest file, not yet parsed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ManifestFile {
    /// The file's name in messages.
    pub name: String,
    /// Its bytes, in any supported encoding.
    pub bytes: Vec<u8>,
}

impl ManifestFile {
    /// Reads a file, or standard input if `path` is `-`. It stops one byte beyond the size limit, and
    /// [`parse`](Self::parse) refuses such a file.
    ///
    /// # Errors
    /// The file cannot be read. The message names it.
    pub fn read(path: &Path) -> io::Result<Self> {
        let is_stdin = path.as_os_str() == "-";
        let name = if is_stdin { "<stdin>".to_owned() } else { path.display().to_string() };
        let limit = LIMITS.bytes as u64 + 1;
        let mut bytes = Vec::new();
        let read = if is_stdin {
            io::stdin().take(limit).read_to_end(&mut bytes)
        } else {
            std::fs::File::open(path).and_then(|file| file.take(limit).read_to_end(&mut bytes))
        };

        let Err(error) = read else { return Ok(Self { name, bytes }) };
        let reason = match error.kind() {
            io::ErrorKind::IsADirectory => {
                "it is a directory: name a file, or pipe the output of 'kubectl kustomize' to '-f -'"
                    .to_owned()
            }
            _ => error.to_string(),
        };
        Err(io::Error::new(error.kind(), format!("cannot read {name}: {reason}")))
    }

    /// Parses and validates the file.
    ///
    /// # Errors
    /// All errors of the first invalid object, or that the file contains no Ottla resource.
    pub fn parse(&self) -> Result<Manifest, Vec<FileError>> {
        self.parse_with(&[])
    }

    /// Parses and validates this file and `others` as one manifest.
    ///
    /// # Errors
    /// All errors of the first invalid object, or that none of the files contains an Ottla resource.
    pub fn parse_with(&self, others: &[Self]) -> Result<Manifest, Vec<FileError>> {
        let place = if others.is_empty() { "this file" } else { "any of the files" };
        let manifest = self.manifest(others)?;
        if manifest.documents.is_empty() {
            let others: Vec<String> = manifest.skipped.iter().take(5).map(Skipped::objects).collect();
            let only =
                if others.is_empty() { String::new() } else { format!(", only {}", others.join(", ")) };
            let message = format!(
                "there is no resource of {} in {place}{only}: 'ottla example quickstart' prints one",
                crate::API_VERSION
            );
            return Err(self.error(manifest.skipped.first().map_or(1, |skipped| skipped.line), message));
        }
        Ok(manifest)
    }

    /// The validated resources of a file that need not have any.
    ///
    /// # Errors
    /// All errors of the first invalid object.
    pub fn documents(&self) -> Result<Vec<Document>, Vec<FileError>> {
        Ok(self.manifest(&[])?.documents)
    }

    fn manifest(&self, others: &[Self]) -> Result<Manifest, Vec<FileError>> {
        let mut objects = objects::Objects::default();
        for file in std::iter::once(self).chain(others) {
            file.visit(&mut |place, object_type| objects.add(place, object_type))?;
        }
        Ok(objects.into_manifest())
    }

    /// All objects of the file, of any API group and not validated, with lists flattened.
    ///
    /// # Errors
    /// The file is not valid YAML, or has something other than Kubernetes objects.
    pub fn objects(&self) -> Result<Vec<Place>, Vec<FileError>> {
        let mut places = Vec::new();
        self.visit(&mut |place, object_type| {
            places.push(object_type.assign(place));
            Ok(())
        })?;
        Ok(places)
    }

    fn visit(&self, visitor: &mut objects::Visitor<'_>) -> Result<(), Vec<FileError>> {
        let file: Arc<str> = self.name.as_str().into();
        let nodes =
            yaml::documents(&self.bytes, LIMITS).map_err(|yaml| self.error(yaml.line, yaml.message))?;
        nodes
            .into_iter()
            .try_for_each(|node| objects::visit(Place { file: Arc::clone(&file), node }, None, visitor))
    }

    fn error(&self, line: u64, message: String) -> Vec<FileError> {
        vec![FileError { file: self.name.clone(), line, field: None, message }]
    }
}

/// Reads the resources of a manifest that is already in memory.
///
/// # Errors
/// As [`ManifestFile::parse`].
pub fn read_documents(file: &str, text: &str) -> Result<Vec<Document>, Vec<FileError>> {
    ManifestFile { name: file.to_owned(), bytes: text.into() }.parse().map(|manifest| manifest.documents)
}

/// The contents of a manifest file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Manifest {
    /// Ottla's resources in the order of the file; at least one.
    pub documents: Vec<Document>,
    /// The Secrets, which can hold the passwords of users. They are also counted in `skipped`.
    pub secrets: Vec<Place>,
    /// The objects of other API groups, by kind.
    pub skipped: Vec<Skipped>,
}

/// A resource of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Document {
    /// The resource, which has passed validation.
    pub resource: AnyResource,
    /// Its location in the file.
    pub place: Place,
}

/// The objects of one kind that is not Ottla's. Prints as a note for the user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Skipped {
    file: Arc<str>,
    /// The line of the first one.
    line: u64,
    api_version: String,
    kind: String,
    count: usize,
}

impl Skipped {
    /// Whether the objects are Secrets.
    pub fn are_secrets(&self) -> bool {
        (self.api_version.as_str(), self.kind.as_str()) == SECRET
    }

    fn objects(&self) -> String {
        let Self { api_version, kind, count, .. } = self;
        format!("{count} {kind} {} ({api_version})", if *count == 1 { "object" } else { "objects" })
    }
}

impl std::fmt::Display for Skipped {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}:{}: skipped {}: not a resource of Ottla", self.file, self.line, self.objects())
    }
}

/// The location of an object in a manifest file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Place {
    file: Arc<str>,
    node: Node,
}

impl Place {
    /// The object as JSON.
    pub fn to_json(&self) -> serde_json::Value {
        self.node.to_json()
    }

    /// An error at a field such as `spec.pools[0].replicas`. If the file lacks the field, the error has the line of the
    /// nearest enclosing field.
    pub fn error_at(&self, path: &str, message: impl Into<String>) -> FileError {
        let field = (!path.is_empty()).then(|| path.to_owned());
        FileError {
            file: self.file.to_string(),
            line: self.node.line_of(path),
            field,
            message: message.into(),
        }
    }

    /// Checks the object's spec for what kubectl would silently change.
    ///
    /// # Errors
    /// A key is repeated with another value, or a value is not valid UTF-8.
    pub fn check_spec(&self) -> Result<(), FileError> {
        let Some(spec) = self.node.get("spec") else { return Ok(()) };
        resource::check_spec(self, spec, "spec").err().into_iter().flatten().next().map_or(Ok(()), Err)
    }

    fn errors(&self, violations: Vec<Violation>) -> Vec<FileError> {
        violations.into_iter().map(|violation| self.error_at(&violation.path, violation.message)).collect()
    }
}

/// An error in a file. Prints as `FILE:LINE: FIELD: MESSAGE`, the form that editors can jump to.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{file}:{line}: {}{message}", field.as_ref().map(|field| format!("{field}: ")).unwrap_or_default())]
pub struct FileError {
    /// The file's name as it was given.
    pub file: String,
    /// The line, from 1.
    pub line: u64,
    /// The path of the field, such as `spec.pools[0].replicas`, if the error concerns one.
    pub field: Option<String>,
    /// What is wrong, and what to write instead.
    pub message: String,
}

#[cfg(test)]
mod tests;
