//! What the data directory keeps of users: `users.json` with their statuses, and in `users/NAME/` one file for each key
//! of a user's Secret. Only the owner of the files can read them.

use std::collections::BTreeMap;
use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use api::KafkaUserStatus;
use jiff::Timestamp;
use plan::kinds::users::{ManagedUser, RENEW_CREDENTIALS, refused};
use plan::objects::secret::Secret;
use serde::{Deserialize, Serialize};

use crate::UpError;

/// Stands for the UID of every user: the files in a user's directory are its own.
pub(super) const UID: &str = "local";
const RECORDS_FILE: &str = "users.json";

/// What Kubernetes would keep of a user outside the data of its Secret.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Record {
    pub(super) status: KafkaUserStatus,
    /// The value of the renewal annotation that the credentials were made for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    renewal: Option<String>,
    /// Whether the user keeps its access when it leaves the manifest.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_retained: bool,
}

/// The directory with a user's files.
pub(super) fn directory(data_dir: &Path, id: &str) -> PathBuf {
    data_dir.join("users").join(id)
}

/// The file with the token of a ServiceAccount's user. As on Kubernetes, it is no part of the Secret.
pub(crate) fn token_file(data_dir: &Path, id: &str) -> PathBuf {
    directory(data_dir, id).join("token")
}

/// A user's files as its Secret; `None` if there are none.
pub(super) fn read_secret(directory: &Path, record: &Record) -> Result<Option<Secret>, UpError> {
    let mut secret = Secret { owners: vec![UID.to_owned()], ..Secret::default() };
    secret.annotations.extend(record.renewal.clone().map(|value| (RENEW_CREDENTIALS.to_owned(), value)));
    for key in Secret::KEYS {
        secret.data.extend(read(&directory.join(key))?.map(|bytes| (key.to_owned(), bytes)));
    }
    Ok(Some(secret).filter(|secret| !secret.data.is_empty()))
}

/// The users of a data directory.
pub(super) struct Store<'a> {
    data_dir: &'a Path,
    refused_serials: &'a Path,
    /// By the names of their directories.
    pub(super) records: BTreeMap<String, Record>,
}

impl<'a> Store<'a> {
    pub(super) fn open(data_dir: &'a Path, refused_serials: &'a Path) -> Result<Self, UpError> {
        let path = data_dir.join(RECORDS_FILE);
        let records = read(&path)?.map(|bytes| serde_json::from_slice(&bytes)).transpose();
        let records = records.map_err(|error| failed("read", &path, &error.into()))?;
        Ok(Self { data_dir, refused_serials, records: records.unwrap_or_default() })
    }

    pub(super) fn directory(&self, id: &str) -> PathBuf {
        directory(self.data_dir, id)
    }

    /// Stores a user's status, and of `secret` the renewal that it was made for.
    pub(super) fn record(
        &mut self,
        id: &str,
        user: &ManagedUser,
        status: &KafkaUserStatus,
        secret: Option<&Secret>,
    ) -> Result<(), UpError> {
        let before = self.records.get(id);
        let renewal = match secret {
            Some(secret) => secret.annotations.get(RENEW_CREDENTIALS).cloned(),
            None => before.and_then(|record| record.renewal.clone()),
        };
        let record = Record { status: status.clone(), renewal, is_retained: user.is_retained() };
        if before == Some(&record) {
            return Ok(());
        }
        self.records.insert(id.to_owned(), record);
        self.save()
    }

    /// Deletes a user's files and record.
    pub(super) fn remove(&mut self, id: &str) -> Result<(), UpError> {
        let token = token_file(self.data_dir, id);
        if token.exists() {
            fs::remove_file(&token).map_err(|error| failed("delete", &token, &error))?;
        }

        self.write_secret(id, &Secret::default())?;
        self.records.remove(id);
        self.save()
    }

    fn save(&self) -> Result<(), UpError> {
        let text = serde_json::to_vec_pretty(&self.records).expect("the records serialize to JSON");
        write(&self.data_dir.join(RECORDS_FILE), &text)
    }

    /// Makes a user's files match `secret`. Files with other names stay.
    pub(super) fn write_secret(&self, id: &str, secret: &Secret) -> Result<(), UpError> {
        let directory = self.directory(id);
        let created = DirBuilder::new().recursive(true).mode(0o700).create(&directory);
        created.map_err(|error| failed("create", &directory, &error))?;

        for key in Secret::KEYS {
            let path = directory.join(key);
            match (secret.data.get(key), read(&path)?) {
                (Some(desired), found) if found.as_ref() != Some(desired) => write(&path, desired)?,
                (None, Some(_)) => fs::remove_file(&path).map_err(|error| failed("delete", &path, &error))?,
                _ => {}
            }
        }

        match fs::remove_dir(&directory) {
            Err(error) if error.kind() != io::ErrorKind::DirectoryNotEmpty => {
                Err(failed("delete", &directory, &error))
            }
            _ => Ok(()),
        }
    }

    /// The list of refused certificates.
    pub(super) fn refused(&self) -> Result<String, UpError> {
        Ok(String::from_utf8_lossy(&read(self.refused_serials)?.unwrap_or_default()).into_owned())
    }

    /// Moves the certificates that a status is revoking to the list of refused ones.
    pub(super) fn revoke(&self, status: &mut KafkaUserStatus, now: Timestamp) -> Result<(), UpError> {
        let name = status.username.clone().unwrap_or_default();
        if !status.certificates.iter().any(|certificate| certificate.revoking) {
            return Ok(());
        }
        // A file has no size limit to share between tenants.
        let mut list = refused::RefusedList::parse(&self.refused()?, now);
        status
            .certificates
            .retain(|certificate| !(certificate.revoking && list.add(&name, None, certificate)));
        write(self.refused_serials, list.text().as_bytes())
    }
}

fn read(path: &Path) -> Result<Option<Vec<u8>>, UpError> {
    match fs::read(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        bytes => bytes.map(Some).map_err(|error| failed("read", path, &error)),
    }
}

/// Replaces a file atomically with one that only its owner can read.
fn write(path: &Path, bytes: &[u8]) -> Result<(), UpError> {
    let mut temporary = path.as_os_str().to_owned();
    temporary.push(".new");
    let write = || -> io::Result<()> {
        let mut file =
            OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(&temporary)?;
        file.write_all(bytes)?;
        file.sync_all()?;
        fs::rename(&temporary, path)?;
        path.parent().map_or(Ok(()), |directory| File::open(directory)?.sync_all())
    };
    write().map_err(|error| failed("write", path, &error))
}

fn failed(action: &str, path: &Path, error: &io::Error) -> UpError {
    let directory = crate::shell::path(path.parent().unwrap_or(path));
    UpError::other(format!("cannot {action} {}: {error}", path.display()), format!("ls -la {directory}"))
}
