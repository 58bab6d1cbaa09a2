//! Prepares a worker's directory: its properties, Secrets and plugins.

use std::ffi::OsString;
use std::fs::{self, DirBuilder};
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;

use env::machine::Machine;
use plan::kinds::connect::{Settings, heap_options, properties};
use plan::kinds::connectors::{Workers, with_secrets_in};
use plan::rules::grants::Grants;
use serde_json::json;

use super::LocalConnect;
use crate::error::at_field;
use crate::security::{failed, write_private};
use crate::{UpError, UpOptions, users};

const MAIN_CLASS: &str = "org.apache.kafka.connect.cli.ConnectDistributed";
const DEFAULT_MEMORY_BYTES: u64 = 1 << 30;

pub(super) fn create_private(directory: &Path) -> Result<(), UpError> {
    DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(directory)
        .map_err(|error| failed("create", directory, &error))
}

impl LocalConnect<'_> {
    /// Returns the command line of a worker that listens on `address`, and what its connectors' plans need.
    pub(super) async fn prepare(
        self,
        env: &Machine,
        options: &UpOptions,
        address: SocketAddr,
        metrics: Option<SocketAddr>,
    ) -> Result<(Vec<OsString>, Workers), UpError> {
        let resource = &self.declared.resource;
        let directory = self.directory();
        // These characters end a path in a placeholder or in a list.
        let Some(path) = directory.to_str().filter(|path| !path.contains([':', ',', '}'])) else {
            let message = format!(
                "Kafka Connect cannot use {}: name a --data-dir without ':', ',' and '}}'",
                directory.display()
            );
            return Err(UpError::other(message, ""));
        };
        let [secrets, plugins, config, logging] =
            ["secrets", "plugins", "worker.properties", "log4j2.properties"]
                .map(|name| format!("{path}/{name}"));
        let connection = self.connection()?;
        self.check_rights(env, options).await?;
        self.write_secrets(secrets.as_ref())?;
        create_private(plugins.as_ref())?;
        let installed = plugins::install_all(&resource.spec.plugins, plugins.as_ref()).await;
        installed.map_err(|error| self.declared.place.error_at("spec.plugins", error.to_string()))?;

        let broker_count = Grants::from(&self.cluster.resources.cluster.spec).broker_count;
        let mut settings = resource.settings(&connection, broker_count, &secrets);
        settings.values_mut().for_each(|value| *value = with_secrets_in(&secrets, value));
        let of_home =
            options.connect.kafka_home.iter().map(|home| home.join("plugins")).filter(|it| it.is_dir());
        let plugin_path: Vec<_> = of_home.map(|it| it.display().to_string()).chain([plugins]).collect();
        settings.insert("plugin.path".to_owned(), plugin_path.join(","));
        settings.insert("listeners".to_owned(), format!("http://{address}"));
        write_private(config.as_ref(), properties(&settings))?;
        write_private(logging.as_ref(), resource.spec.logging.clone().unwrap_or_default().log4j_2())?;

        let java = options.connect.java(self.declared)?;
        let mut command = vec![java.program.into(), "-cp".into(), java.class_path];
        if let Some(address) = metrics {
            command.extend(self.install_exporter(address).await?.map(OsString::from));
        }
        command.extend(
            heap_options(self.memory_bytes().unwrap_or(DEFAULT_MEMORY_BYTES)).split(' ').map(OsString::from),
        );
        command.extend(
            [&format!("-Dlog4j2.configurationFile={logging}"), MAIN_CLASS, &config].map(OsString::from),
        );
        let mut workers = Workers {
            ready: [address.to_string()].into(),
            secrets_directory: secrets,
            ..self.declared.workers()
        };
        workers.redactor.add_config(&settings, &[]);
        Ok((command, workers))
    }

    /// Returns the JVM's option.
    async fn install_exporter(self, address: SocketAddr) -> Result<Option<String>, UpError> {
        let directory = self.directory().join("exporter");
        let failed = |message| self.declared.place.error_at("spec.metrics", message);

        let exporter = self.declared.resource.spec.exporter();
        plugins::install_all(exporter.as_slice(), &directory)
            .await
            .map_err(|error| failed(error.to_string()))?;
        Ok(plugins::exporter_option(&directory, &address.to_string()).map_err(failed)?)
    }

    fn memory_bytes(self) -> Option<u64> {
        let resources = json!(self.declared.resource.spec.resources);
        let amount = ["limits", "requests"].into_iter().find_map(|kind| resources[kind].get("memory"))?;
        u64::try_from(api::thousandths(amount.to_string().trim_matches('"'))? / 1000).ok()
    }

    fn connection(self) -> Result<Settings, UpError> {
        let resource = &self.declared.resource;
        let connection = match &self.declared.user {
            Some(id) => resource.user_connection(&users::secret(&self.cluster.path, id)?.unwrap_or_default()),
            None => resource.anonymous_connection(&self.cluster.facts_for_users()),
        };
        connection.map_err(|verdict| at_field(&self.declared.place, &verdict).into())
    }

    async fn check_rights(self, env: &Machine, options: &UpOptions) -> Result<(), UpError> {
        let resources = &self.cluster.resources;
        let name = self
            .declared
            .user
            .as_ref()
            .map_or_else(|| "ANONYMOUS".to_owned(), |id| resources.users[id].resource.principal_name());

        if !self.cluster.facts_for_users().enforces_acls
            || Grants::from(&resources.cluster.spec).super_users.contains(&name)
        {
            return Ok(());
        }

        let client = self.cluster.admin(env, options.ready_timeout)?;
        match accounts::missing_connect_rights(&client, &self.declared.resource, &name).await? {
            Some(verdict) => Err(self.declared.place.error_at("spec.user", verdict.message).into()),
            None => Ok(()),
        }
    }

    /// Replaces the directory, so that a Secret that is no longer listed cannot be read.
    fn write_secrets(self, directory: &Path) -> Result<(), UpError> {
        match fs::remove_dir_all(directory) {
            Err(error) if error.kind() != ErrorKind::NotFound => {
                return Err(failed("delete", directory, &error));
            }
            _ => create_private(directory)?,
        }
        for (name, secret) in &self.declared.secrets {
            create_private(&directory.join(name))?;
            secret
                .data
                .iter()
                .try_for_each(|(key, value)| write_private(&directory.join(name).join(key), value))?;
        }
        Ok(())
    }
}
