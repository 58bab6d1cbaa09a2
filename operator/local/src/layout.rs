//! Chooses the data directory of each cluster in a manifest.
//!
//! Without `--data-dir` it is `.ottla/<cluster>`. With `--data-dir DIR`, a file's only cluster uses `DIR`, and several
//! use `DIR/clusters/<cluster>`. A cluster that has data in either place keeps it when others join or leave the file.

use std::path::{Path, PathBuf};

use crate::UpError;
use crate::data_dir::DataDir;

pub(crate) const CLUSTERS: &str = "clusters";

/// The data directory of each of the clusters `names`. Creates nothing.
///
/// # Errors
/// `given` is to hold several clusters, but contains files that `ottla up` did not write.
pub(crate) fn data_dirs(given: Option<&Path>, names: &[&str]) -> Result<Vec<PathBuf>, UpError> {
    let Some(dir) = given else {
        return Ok(names.iter().map(|name| Path::new(".ottla").join(name)).collect());
    };

    let nested = |name: &str| dir.join(CLUSTERS).join(name);
    let has_nested = std::fs::read_dir(dir.join(CLUSTERS)).is_ok_and(|mut entries| {
        entries.any(|entry| entry.is_ok_and(|entry| DataDir::is_known(&entry.path())))
    });
    let has_own = DataDir::is_known(dir);
    if let [name] = names {
        let is_nested = DataDir::is_known(&nested(name)) || (has_nested && !has_own);
        return Ok(vec![if is_nested { nested(name) } else { dir.to_owned() }]);
    }

    let has_other_files = std::fs::read_dir(dir)
        .is_ok_and(|mut entries| entries.any(|entry| entry.is_ok_and(|entry| entry.file_name() != CLUSTERS)));
    if has_other_files && !has_own && !has_nested {
        let message = format!("{} has files, but no cluster's data: name another --data-dir", dir.display());
        return Err(UpError::other(message, format!("ls -la {}", crate::shell::path(&dir))));
    }

    let owner = DataDir::peek(dir)?.map(|state| state.cluster);
    Ok(names
        .iter()
        .map(|name| if owner.as_deref() == Some(name) { dir.to_owned() } else { nested(name) })
        .collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn create(path: &Path, cluster: &str) {
        std::fs::create_dir_all(path).unwrap();
        let state = format!(r#"{{"version":1,"cluster":"{cluster}","clusterId":"x"}}"#);
        std::fs::write(path.join("ottla-up.json"), state).unwrap();
    }

    #[test]
    fn a_cluster_keeps_its_data_when_another_joins_the_file() {
        let temp = tempfile::tempdir().unwrap();
        let dir = temp.path();
        assert_eq!(data_dirs(Some(dir), &["main"]).unwrap(), [dir]);
        create(dir, "main");
        assert_eq!(data_dirs(Some(dir), &["tls", "main"]).unwrap(), [&dir.join("clusters/tls"), dir]);
        assert_eq!(data_dirs(None, &["a", "b"]).unwrap(), [Path::new(".ottla/a"), Path::new(".ottla/b")]);
    }

    #[test]
    fn a_cluster_keeps_its_data_when_another_leaves_the_file() {
        let temp = tempfile::tempdir().unwrap();
        let dirs = data_dirs(Some(temp.path()), &["main", "standby"]).unwrap();
        create(&dirs[0], "main");
        create(&dirs[1], "standby");
        assert_eq!(data_dirs(Some(temp.path()), &["standby"]).unwrap(), dirs[1..]);
    }

    #[test]
    fn a_directory_with_other_files_is_refused() {
        let temp = tempfile::tempdir().unwrap();
        std::fs::write(temp.path().join("letter.txt"), "").unwrap();
        let error = data_dirs(Some(temp.path()), &["a", "b"]).unwrap_err().to_string();
        assert!(error.contains("no cluster's data"), "{error}");
    }
}
