//! The coordinates of one file in a Maven repository.

use std::fmt;

const PART_BYTES_MAX: usize = 200;

/// One file of a repository. The parts may come from a POM, so they are checked when they become a path.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Artifact {
    pub(super) group: String,
    pub(super) name: String,
    pub(super) version: String,
    pub(super) extension: String,
    /// Empty for the main file.
    pub(super) classifier: String,
}

impl Artifact {
    /// Reads `GROUP:ARTIFACT:VERSION[:TYPE[:CLASSIFIER]]`.
    ///
    /// # Errors
    /// The text has too few or too many parts.
    pub fn parse(coordinates: &str) -> Result<Self, String> {
        let parts: Vec<_> = coordinates.split(':').collect();
        if !(3..=5).contains(&parts.len()) {
            return Err("its coordinates are not valid; set maven to GROUP:ARTIFACT:VERSION".to_owned());
        }
        Ok(Self {
            group: parts[0].to_owned(),
            name: parts[1].to_owned(),
            version: parts[2].to_owned(),
            extension: parts.get(3).copied().unwrap_or("jar").to_owned(),
            classifier: parts.get(4).copied().unwrap_or_default().to_owned(),
        })
    }

    /// What all versions of the file have in common.
    pub(super) fn unversioned(&self) -> Self {
        Self { version: String::new(), ..self.clone() }
    }

    pub(super) fn pom(&self) -> Self {
        Self { extension: "pom".to_owned(), classifier: String::new(), ..self.clone() }
    }

    pub(super) fn file_name(&self) -> String {
        let Self { name, version, extension, classifier, .. } = self;
        let separator = if classifier.is_empty() { "" } else { "-" };
        format!("{name}-{version}{separator}{classifier}.{extension}")
    }

    /// The directory of all versions, relative to a repository.
    pub(super) fn directory(&self) -> Result<String, String> {
        self.check(&self.group)?;
        self.check(&self.name)?;
        Ok(format!("{}/{}", self.group.replace('.', "/"), self.name))
    }

    /// The file's path, relative to a repository.
    pub(super) fn path(&self) -> Result<String, String> {
        if self.version.ends_with("-SNAPSHOT") || matches!(self.version.as_str(), "LATEST" | "RELEASE") {
            return Err(format!("{self} can change, so the workers could differ; use a released version"));
        }
        let file_name = self.file_name();
        self.check(&self.version)?;
        self.check(&file_name)?;
        Ok(format!("{}/{}/{file_name}", self.directory()?, self.version))
    }

    fn check(&self, part: &str) -> Result<(), String> {
        let is_plain = part.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-+_.".contains(&byte));
        if is_plain && !part.starts_with('.') && (1..=PART_BYTES_MAX).contains(&part.len()) {
            return Ok(());
        }
        Err(format!(
            "'{part:.100}' of {self} is not a valid name or version; use the plugin's archive instead"
        ))
    }
}

impl fmt::Display for Artifact {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.100}:{:.100}:{:.100}", self.group, self.name, self.version)
    }
}
