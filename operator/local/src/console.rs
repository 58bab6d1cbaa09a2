//! The web console of all clusters of a manifest. `up` holds its port, and starts `ottla console` when the first browser
//! connects, so that a console that is not used costs nothing.

use std::convert::Infallible;
use std::io;
use std::net::{IpAddr, TcpListener};
use std::os::fd::OwnedFd;
use std::path::PathBuf;
use std::time::Duration;

use env::{Env, machine::Machine};
use serde::Serialize;
use serde_json::{Value, json};
use tokio::net::TcpStream;
use tokio::process::Command;

use crate::child::ChildProcess;
use crate::cluster::LocalCluster;
use crate::links::Link;
use crate::security::write_private;
use crate::{UpError, UpOptions, data_dir};

const PORT: u16 = 8092;
const OBJECTS_FILE: &str = "console.json";
const LOG_FILE: &str = "console.log";
const RESTART_DELAY: Duration = Duration::from_secs(1);

/// The web console.
#[derive(Clone, Debug, Serialize)]
pub struct ReadyConsole {
    /// Its URL.
    pub url: String,
    /// Its log file, which exists from the first visit on.
    pub log: PathBuf,
}

/// Listens on the console's usual port of `address` or, if that is in use or `use_free_port` is set, on any. The socket
/// does not block.
///
/// # Errors
/// No port is free.
pub fn bind_console(address: IpAddr, use_free_port: bool) -> io::Result<TcpListener> {
    let bind = |port| TcpListener::bind((address, port));
    let listener = bind(if use_free_port { 0 } else { PORT }).or_else(|_| bind(0))?;
    listener.set_nonblocking(true).map(|()| listener)
}

pub(crate) struct Console {
    pub(crate) ready: ReadyConsole,
    listener: TcpListener,
    objects: PathBuf,
    cli: PathBuf,
    flags: Vec<String>,
}

impl Console {
    /// Takes a port, and writes the console's file into the first cluster's data directory.
    pub(crate) fn prepare(
        clusters: &[LocalCluster],
        links: &[Link],
        options: &UpOptions,
    ) -> Result<Self, UpError> {
        let bound = bind_console(options.network.bind, options.free_ports)
            .and_then(|listener| Ok((listener.local_addr()?, listener)));
        let (address, listener) =
            bound.map_err(|error| UpError::other(format!("no free port: {error}"), ""))?;
        let [objects, log] = [OBJECTS_FILE, LOG_FILE].map(|name| clusters[0].path.join(name));
        write_private(&objects, describe(clusters, links).to_string())?;

        let address = render::Address::new(&options.network.host, address.port());
        let mut flags = vec![format!("--allowed-host={}", address.host)];
        flags.extend(options.console_allows_anonymous.then(|| "--allow-anonymous".to_owned()));
        flags.extend(options.console_allows_writes.then(|| "--allow-writes".to_owned()));
        Ok(Self {
            flags,
            ready: ReadyConsole { url: format!("http://{address}"), log },
            listener,
            objects,
            cli: clusters[0].binaries.cli.clone(),
        })
    }

    /// Runs the console whenever a connection waits. Dropping the future kills it; it has nothing to save.
    pub(crate) async fn run(self, env: &Machine, note: impl Fn(String)) -> Infallible {
        loop {
            match self.start_when_needed().await {
                Ok(mut process) => {
                    process.wait_for_exit().await;
                    note(format!(
                        "the console exited, and starts again when it is used; see {}",
                        self.ready.log.display()
                    ));
                }
                Err(error) => {
                    note(format!("cannot start the console: {error}"));
                    break;
                }
            }
            env.sleep(RESTART_DELAY).await;
        }

        drop(self);
        std::future::pending().await
    }

    async fn start_when_needed(&self) -> Result<ChildProcess, UpError> {
        let wait = async {
            // A listening socket is readable while a connection waits. Tokio's listener would accept that.
            let socket = TcpStream::from_std(OwnedFd::from(self.listener.try_clone()?).into())?;
            socket.readable().await?;
            socket.into_std().map(OwnedFd::from)
        };
        let socket = wait.await.map_err(|error| UpError::other(error.to_string(), ""))?;
        let mut command = Command::new(&self.cli);
        command.args(["console", "--listen-on-stdout", "--objects"]).arg(&self.objects).args(&self.flags);
        ChildProcess::spawn_command(command, &[], Some(socket), data_dir::new_log(self.ready.log.clone())?)
    }
}

/// The manifest as the objects that Kubernetes would have, as far as the console reads them. They hold no secret.
fn describe(clusters: &[LocalCluster], links: &[Link]) -> Value {
    // Clusters have distinct names in a manifest, so namespaces are left out.
    let object =
        |name: &str, spec, status| json!({"metadata": {"name": name}, "spec": spec, "status": status});
    let [mut described, mut topics, mut users, mut groups, mut schemas] = [const { Vec::new() }; 5];
    for cluster in clusters {
        let resources = &cluster.resources;
        let name = cluster.name();
        let registry = cluster
            .facts_for_users()
            .registry
            .map(|it| json!({"url": it.url, "certificates": [it.certificates]}));
        let status = json!({"listeners": cluster.listener_statuses(), "schemaRegistry": registry});
        described.push(object(name, json!({"listeners": resources.cluster.spec.listeners}), status));

        for (topic_name, topic) in &resources.topics {
            topics.push(object(
                &topic.resource.name,
                json!({"cluster": name, "topicName": topic_name}),
                Value::Null,
            ));
        }

        for (group, _) in &resources.groups {
            groups.push(object(&group.name, json!({"cluster": name}), json!({"groupId": group.group_id()})));
        }

        for (schema, _) in &resources.schemas {
            schemas.push(object(
                &schema.name,
                json!({"cluster": name}),
                json!({"subject": schema.subject()}),
            ));
        }

        for user in resources.users.values().map(|user| &user.resource) {
            users.push(object(
                &user.name,
                json!({"cluster": name}),
                json!({"username": user.principal_name()}),
            ));
        }
    }

    let link = |Link { resource, .. }: &Link| {
        let spec = &resource.spec;
        let [source, target] = [&spec.source, &spec.target]
            .map(|it| json!({"cluster": it.cluster, "bootstrapServers": it.bootstrap_servers}));
        let spec = json!({"source": source, "target": target, "mode": spec.settings.mode, "state": spec.settings.state, "mirrorMaker2": spec.settings.mirror_maker2});
        object(&resource.name, spec, json!({"id": resource.id()}))
    };

    let links: Vec<Value> = links.iter().map(link).collect();
    json!({
        "kafkaclusters": described,
        "kafkatopics": topics,
        "kafkausers": users,
        "kafkagroups": groups,
        "kafkaschemas": schemas,
        "kafkamirrorlinks": links,
        "statusFiles": crate::connect::all(clusters).map(|it| it.status_file().display().to_string()).collect::<Vec<_>>(),
    })
}
