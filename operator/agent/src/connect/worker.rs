//! The files and the command line of a worker.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

use api::{ConnectLogging, ConnectMetrics};
use model::properties::escape_value;

use super::{EXPORTER, PLUGINS, WORKER};

const PROPERTIES: &str = "worker.properties";
/// The last file to be written.
const DNS_FILE: &str = "java.security";
/// A restarted broker or worker keeps its name, but not its address.
const DNS_SETTINGS: &str = "networkaddress.cache.ttl=5\nnetworkaddress.cache.negative.ttl=1\n";

pub(super) struct Paths<'a> {
    /// The pod's writable volume.
    pub shared: &'a Path,
    /// The workers' Secret.
    pub secret: &'a Path,
    /// The image's Apache Kafka.
    pub kafka: &'a Path,
}

impl Paths<'_> {
    /// Writes the worker's files, and returns the command that starts it. `variable` reads the environment.
    pub(super) fn command(
        &self,
        host: &str,
        variable: impl Fn(&str) -> Option<String>,
    ) -> Result<Command, String> {
        let script = self.kafka.join("bin/connect-distributed.sh");
        let dir = self.shared.join(WORKER);
        if script.try_exists().is_ok_and(|exists| !exists) {
            return Err(format!(
                "the image has no {}: set spec.image to one that is based on apache/kafka or on Strimzi's Kafka image",
                script.display()
            ));
        }
        let write = |name: &str, content: &[u8]| {
            let path = dir.join(name);
            match fs::create_dir_all(&dir).and_then(|()| fs::write(&path, content)) {
                Ok(()) => Ok(path.display().to_string()),
                Err(error) => {
                    Err(format!("cannot write {}: {error}; check the node's free disk space", path.display()))
                }
            }
        };
        let files = self.secret_files().map_err(|error| {
            format!(
                "cannot read the workers' Secret in {}: {error}; mount nothing else there",
                self.secret.display()
            )
        })?;
        // A restarted container keeps its pod's configuration, so that a bad change reaches only the pods that were
        // replaced for it.
        let is_restart = dir.join(DNS_FILE).exists();
        for (name, mut content) in files.into_iter().filter(|_| !is_restart) {
            if name == PROPERTIES {
                let host = escape_value(host);
                let path = escape_value(&self.plugin_path());
                content.extend(format!("\nrest.advertised.host.name={host}\nplugin.path={path}\n").bytes());
            }
            write(&name, &content)?;
        }

        let (option, name, default) = if self.has_log4j_1() {
            ("-Dlog4j.configuration=file:", ConnectLogging::LOG4J_1_FILE, ConnectLogging::default().log4j_1())
        } else {
            ("-Dlog4j2.configurationFile=", ConnectLogging::LOG4J_2_FILE, ConnectLogging::default().log4j_2())
        };
        // Log4j follows the mounted file, which an operator before 0.4.0 does not write.
        let mounted = self.secret.join(name);
        let file =
            if mounted.exists() { mounted.display().to_string() } else { write(name, default.as_bytes())? };
        let logging = format!("{option}{file}");

        let mut options =
            vec![format!("-Djava.security.properties={}", write(DNS_FILE, DNS_SETTINGS.as_bytes())?)];
        options.extend(plugins::exporter_option(
            &self.shared.join(EXPORTER),
            &ConnectMetrics::PORT.to_string(),
        )?);
        // The JVM takes the last value of a property, which is the user's.
        options.extend(variable("KAFKA_OPTS"));

        let mut command = Command::new(script);
        command.arg(dir.join(PROPERTIES));
        command.env("LOG_DIR", variable("LOG_DIR").unwrap_or_else(|| "/tmp".to_owned()));
        command.env("KAFKA_LOG4J_OPTS", variable("KAFKA_LOG4J_OPTS").unwrap_or(logging));
        command.env("KAFKA_OPTS", options.join(" "));
        Ok(command)
    }

    fn has_log4j_1(&self) -> bool {
        let binding = self.jar("slf4j-reload4j-").or_else(|| self.jar("slf4j-log4j12-"));
        binding.is_some() && self.jar("log4j-slf4j").is_none()
    }

    /// The kubelet updates a Secret by pointing `..data` to a new directory, so these files are of one version.
    fn secret_files(&self) -> io::Result<Vec<(String, Vec<u8>)>> {
        let dir = self.secret.join("..data").canonicalize().unwrap_or_else(|_| self.secret.to_owned());
        fs::metadata(dir.join(PROPERTIES))?;
        let read = |entry: fs::DirEntry| {
            Ok((entry.file_name().to_string_lossy().into_owned(), fs::read(entry.path())?))
        };
        fs::read_dir(dir)?.map(|entry| read(entry?)).collect()
    }

    /// Kafka's scripts leave the file connectors out of the class path.
    fn plugin_path(&self) -> String {
        let of_image = Some(self.kafka.join("plugins")).filter(|dir| dir.is_dir());
        let paths = [Some(self.shared.join(PLUGINS)), of_image, self.jar("connect-file-")];
        paths.iter().flatten().map(|path| path.display().to_string()).collect::<Vec<_>>().join(",")
    }

    fn jar(&self, prefix: &str) -> Option<PathBuf> {
        let is_desired = |name: &str| name.starts_with(prefix) && name.ends_with(".jar");
        let entries = fs::read_dir(self.kafka.join("libs")).ok()?.flatten();
        entries
            .filter(|entry| entry.file_name().to_str().is_some_and(is_desired))
            .map(|entry| entry.path())
            .max()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SCRIPT: &str = "kafka/bin/connect-distributed.sh";
    const SETTINGS: &str = "secret/..data/worker.properties";

    /// The command, as text.
    fn start(root: &Path, files: &[&str], variable: fn(&str) -> Option<String>) -> Result<String, String> {
        for file in files.iter().map(|file| root.join(file)) {
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(file, "a=b").unwrap();
        }
        let paths =
            Paths { shared: &root.join("run"), secret: &root.join("secret"), kafka: &root.join("kafka") };
        paths.command("w-0.w.ns.svc", variable).map(|command| format!("{command:?}"))
    }

    #[test]
    fn a_restarted_container_gets_the_same_files() {
        let dir = tempfile::tempdir().unwrap();
        let files = [
            SCRIPT,
            SETTINGS,
            "secret/..data/tls.key",
            "kafka/plugins/a.jar",
            "kafka/libs/connect-file-4.3.1.jar",
        ];
        for files in [&files[..], &[]] {
            assert!(start(dir.path(), files, |_| None).unwrap().contains("-Dlog4j2.configurationFile="));
            let written = fs::read_to_string(dir.path().join("run/worker/worker.properties")).unwrap();
            assert_eq!(
                written.replace(dir.path().to_str().unwrap(), ""),
                "a=b\nrest.advertised.host.name=w-0.w.ns.svc\n\
                 plugin.path=/run/plugins,/kafka/plugins,/kafka/libs/connect-file-4.3.1.jar\n"
            );
            assert!(dir.path().join("run/worker/tls.key").is_file());
            fs::write(dir.path().join(SETTINGS), "a=changed").unwrap();
        }
    }

    #[test]
    fn logging_follows_the_image_unless_the_user_sets_it() {
        let dir = tempfile::tempdir().unwrap();
        let files = [SCRIPT, SETTINGS, "kafka/libs/slf4j-reload4j-1.7.36.jar"];
        assert!(start(dir.path(), &files, |_| None).unwrap().contains("-Dlog4j.configuration=file:"));
        let own = start(dir.path(), &files, |_| Some("own".to_owned())).unwrap();
        assert!(own.contains("KAFKA_LOG4J_OPTS=\"own\"") && own.contains("java.security own\""), "{own}");
    }

    #[test]
    fn what_is_missing_is_named() {
        let dir = tempfile::tempdir().unwrap();
        assert!(
            start(dir.path(), &[], |_| None).unwrap_err().contains("connect-distributed.sh: set spec.image")
        );
        assert!(start(dir.path(), &[SCRIPT], |_| None).unwrap_err().contains("the workers' Secret"));
    }
}
