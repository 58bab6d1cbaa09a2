//! Finds and reads `krb5.conf`, with the files that it includes.

use std::path::{Path, PathBuf};

use security::kerberos::{Include, Krb5Conf};

use crate::{file, jvm_options, text};

const DEFAULT_PATH: &str = "/etc/krb5.conf";
const FILES_MAX: usize = 64;

/// From `-Djava.security.krb5.conf`, or else `KRB5_CONFIG`, or else the system's file if there is one.
pub(super) fn from_process() -> Result<Krb5Conf, String> {
    let properties = jvm_options::system_properties(&jvm_options::from_process());
    let property = |name: &str| {
        let value = properties.get(&format!("java.security.krb5.{name}"))?;
        Some(value.expose().trim_matches(jvm_options::QUOTES))
    };
    let paths: Vec<PathBuf> = match (property("conf"), std::env::var_os("KRB5_CONFIG")) {
        (Some(path), _) => vec![path.into()],
        (None, Some(paths)) if !paths.is_empty() => {
            // One file of the list is enough.
            let (found, missing): (Vec<_>, _) = std::env::split_paths(&paths).partition(|path| path.exists());
            if found.is_empty() { missing } else { found }
        }
        _ => Some(PathBuf::from(DEFAULT_PATH)).filter(|path| path.exists()).into_iter().collect(),
    };

    let mut conf = read(&paths)?;
    if let Some((realm, hosts)) = property("realm").zip(property("kdc")) {
        conf.default_realm = Some(realm.to_owned());
        // Java separates hosts with colons, but users also write host:port.
        let has_port = hosts.split_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
        let hosts = hosts.split(|character| character == ':' && !has_port);
        conf.kdcs.insert(realm.to_owned(), hosts.map(str::to_owned).collect());
    }
    Ok(conf)
}

pub(super) fn read(paths: &[PathBuf]) -> Result<Krb5Conf, String> {
    let mut conf = Krb5Conf::default();
    let mut seen = Vec::new();
    paths.iter().try_for_each(|path| add(&mut conf, path, &mut seen))?;
    Ok(conf)
}

fn add(conf: &mut Krb5Conf, path: &Path, seen: &mut Vec<PathBuf>) -> Result<(), String> {
    if seen.iter().any(|earlier| earlier == path) {
        return Ok(());
    }
    if seen.len() == FILES_MAX {
        return Err(format!("more than {FILES_MAX} files are included; merge some"));
    }

    seen.push(path.to_owned());
    let bytes = file::read(path)
        .map_err(|error| format!("{error}; correct the path of the Kerberos configuration"))?;

    // Comments may be in any single-byte encoding.
    let text =
        text::decode(&bytes).or_else(|error| (!bytes.contains(&0)).then(|| file::ascii(&bytes)).ok_or(error));
    text.and_then(|text| {
        conf.add(&text, &mut |conf, include| match include {
            Include::File(path) => add(conf, Path::new(path), seen),
            Include::Directory(path) => files_in(path)?.iter().try_for_each(|path| add(conf, path, seen)),
        })
    })
    .map_err(|reason| format!("{}: {reason}", path.display()))
}

/// In order, without hidden files and editors' backups.
fn files_in(directory: &str) -> Result<Vec<PathBuf>, String> {
    let entries = std::fs::read_dir(directory)
        .map_err(|error| format!("cannot read {directory}: {error}; create it, or remove its includedir"))?;
    let counts = |name: &str| {
        (name.ends_with(".conf") && !name.starts_with('.'))
            || name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
    };
    let entries = entries.flatten().filter(|entry| entry.file_name().to_str().is_some_and(counts));
    let mut paths: Vec<_> = entries.map(|entry| entry.path()).filter(|path| path.is_file()).collect();
    paths.sort();
    Ok(paths)
}
