//! A quorum whose nodes restart at other addresses. All nodes share one host and differ in their ports, as with `ottla up`.

use std::collections::BTreeMap;

use ottla_node::ControllerAddress;

use super::log_lines::LogLines;
use super::*;

const HOST: &str = "machine";
/// Node 4 is only a broker; the others have both roles.
const ALL: [i32; 4] = [1, 2, 3, 4];
const FIRST_PORTS: [u16; 3] = [9001, 9002, 9003];
const NEW_PORTS: [u16; 3] = [9011, 9012, 9013];

/// The controller port of each voter, by the committed voter set of each node.
type RecordedPorts = Arc<Mutex<BTreeMap<i32, Vec<u16>>>>;

/// One cluster on the shared host.
struct Cluster {
    host: Host,
    /// Distinguishes the cluster's ID and directories from those of others.
    number: u8,
}

impl Cluster {
    fn new(world: &World, number: u8) -> Self {
        Self { host: world.host(HOST), number }
    }

    fn dir(&self, node: i32) -> String {
        format!("/cluster-{}/node-{node}", self.number)
    }

    /// Formats `node` for a quorum whose voters 1, 2, … listen at `ports` of `host`.
    async fn format(&self, node: i32, host: &str, ports: &[u16]) {
        let voter = |(node, port): (u8, &u16)| InitialController {
            node_id: NodeId(node.into()),
            directory_id: Uuid([node; 16]),
            endpoint: ControllerEndpoint {
                listener: "CONTROLLER".to_owned(),
                host: host.to_owned(),
                port: *port,
            },
        };
        let format = Format {
            cluster_id: Uuid([self.number; 16]).to_string(),
            node_id: NodeId(node),
            log_dirs: vec![self.dir(node).into()],
            metadata_log_dir: self.dir(node).into(),
            feature_levels: [("metadata.version".to_owned(), 30)].into(),
            controllers: if node as usize <= ports.len() {
                InitialControllers::Listed((1..).zip(ports).map(voter).collect())
            } else {
                InitialControllers::External
            },
            ignore_formatted: false,
        };
        format.run(&self.host.boot()).await.unwrap();
    }

    /// The configuration of `node` when the voters listen at `ports`. Clients connect at `client_ports + node`.
    fn config(&self, node: i32, ports: &[u16], client_ports: u16) -> NodeConfig {
        let mut config = NodeConfig { log_dirs: vec![self.dir(node).into()], ..config(node) };
        let own = [Some(client_ports + node as u16), ports.get(node as usize - 1).copied()];
        let listeners = config.listeners.into_iter().zip(own).filter_map(|(listener, port)| {
            let port = port?;
            let advertised_host = HOST.to_owned();
            Some(ListenerConfig { port, advertised_port: port, advertised_host, ..listener })
        });
        config.listeners = listeners.collect();
        config.static_voters.clear();
        config.bootstrap_controllers =
            ports.iter().map(|port| ControllerAddress { host: HOST.to_owned(), port: *port }).collect();
        config
    }

    /// Starts `nodes` and returns a client once all of them are ready.
    async fn start(&self, world: &World, nodes: &[i32], ports: &[u16], client_ports: u16) -> Client<SimEnv> {
        let started = Nodes::default();
        for node in nodes {
            start_with_into(&self.host, self.config(*node, ports, client_ports), &started);
        }
        while started.lock().unwrap().len() < nodes.len() {
            world.sleep(Duration::from_millis(50)).await;
        }
        let bootstrap = vec![format!("{HOST}:{}", client_ports + nodes[0] as u16)];
        let config = ClientConfig { bootstrap, ..ClientConfig::default() };
        Client::new(world.host("client").boot(), config).unwrap()
    }

    /// Runs the cluster at [`FIRST_PORTS`], writes records, and kills all nodes.
    async fn run_once(&self, world: &World) {
        for node in ALL {
            self.format(node, HOST, &FIRST_PORTS).await;
        }
        let client = self.start(world, &ALL, &FIRST_PORTS, 8000).await;
        create(&client, TOPIC, 3).await;
        write(&client, TOPIC, 0..60).await;
        self.host.kill();
    }

    fn recorded_ports(&self) -> RecordedPorts {
        let recorded = RecordedPorts::default();
        let seen = Arc::clone(&recorded);
        self.host.watch(move |_, state| {
            if let Some(quorum) = state.downcast_ref::<::quorum::Quorum>() {
                let ports = quorum.committed_voters().iter().map(|voter| voter.endpoints[0].port);
                seen.lock().unwrap().insert(quorum.replica().id.0, ports.collect());
            }
        });
        recorded
    }
}

/// Goal: the quorum forms again at new ports, and at its old ports in another order. It keeps its data, an observer finds
/// it, and the voter set records the new endpoints.
#[test]
fn a_quorum_forms_again_at_new_addresses() {
    let layouts = [NEW_PORTS, [9002, 9003, 9001], [9002, 9001, 9003], [9003, 9012, 9002]];
    for (seed, ports) in (0..8).zip(layouts.into_iter().cycle()) {
        let (world, _) = new_world(seed, 60);
        world.block_on(async {
            let cluster = Cluster::new(&world, 1);
            cluster.run_once(&world).await;
            let recorded = cluster.recorded_ports();
            let client = cluster.start(&world, &ALL, &ports, 8100).await;
            write(&client, TOPIC, 60..120).await;
            read(&client, TOPIC, 0..120).await;
            let expected: BTreeMap<i32, Vec<u16>> = ALL.map(|node| (node, ports.to_vec())).into();
            while *recorded.lock().unwrap() != expected {
                world.sleep(Duration::from_millis(100)).await;
            }
        });
    }
}

/// Goal: a majority suffices, recorded addresses that never respond delay nothing, and the last voter joins later although
/// it has a single bootstrap server.
#[test]
fn a_majority_finds_itself_when_the_old_host_is_gone() {
    for seed in 0..3 {
        let (world, _) = new_world(seed, 60);
        world.block_on(async {
            world.host("old").lose_power();
            let cluster = Cluster::new(&world, 1);
            for node in NODES {
                cluster.format(node, "old", &FIRST_PORTS).await;
            }
            let started_at = world.now();
            let client = cluster.start(&world, &[1, 2], &NEW_PORTS, 8000).await;
            let took = world.now().saturating_since(started_at);
            assert!(took < Duration::from_secs(8), "seed {seed}: {took:?}");

            let recorded = cluster.recorded_ports();
            let mut last = cluster.config(3, &NEW_PORTS, 8000);
            last.bootstrap_controllers.truncate(1);
            start_with(&cluster.host, last);
            while recorded.lock().unwrap().get(&3) != Some(&NEW_PORTS.to_vec()) {
                world.sleep(Duration::from_millis(100)).await;
            }
            create(&client, TOPIC, 2).await;
        });
    }
}

/// Goal: when another cluster with the same node IDs has taken the old addresses, neither cluster affects the other.
#[test]
fn another_cluster_at_the_old_addresses_is_not_joined() {
    for seed in 0..3 {
        let (world, _) = new_world(seed, 60);
        world.block_on(async {
            let ours = Cluster::new(&world, 1);
            let other = Cluster::new(&world, 2);
            ours.run_once(&world).await;
            for node in NODES {
                other.format(node, HOST, &FIRST_PORTS).await;
            }
            let other_client = other.start(&world, &NODES, &FIRST_PORTS, 8000).await;
            let before = other_client.describe_quorum().await.unwrap();

            let client = ours.start(&world, &ALL, &NEW_PORTS, 8100).await;
            create(&client, "later", 3).await;
            read(&client, TOPIC, 0..60).await;

            let after = other_client.describe_quorum().await.unwrap();
            assert_eq!((after.leader_epoch, after.observers.len()), (before.leader_epoch, 0), "seed {seed}");
            let metadata = other_client.all_topics().await.unwrap();
            assert_eq!((metadata.topics.len(), metadata.brokers.len()), (0, 3), "seed {seed}");
        });
    }
}

/// Goal: a voter and a broker that wait for a quorum name each address and what is wrong with it, repeat that at a low rate,
/// and log the end of the wait.
#[test]
fn a_node_logs_what_it_waits_for() {
    for (node, voters) in [
        (
            1,
            "1 (this node), 2 at machine:9002 (belongs to another cluster), 3 at machine:9003 (cannot connect",
        ),
        (4, "not known yet"),
    ] {
        let (log, _guard) = LogLines::capture("ottla_node::raft::log::waiting");
        let (world, _) = new_world(1, 120);
        world.block_on(async {
            let ours = Cluster::new(&world, 1);
            let other = Cluster::new(&world, 2);
            other.format(1, HOST, &[9002]).await;
            other.start(&world, &[1], &[9002], 8100).await;
            for node in ALL {
                ours.format(node, HOST, &FIRST_PORTS).await;
            }
            start_with(&ours.host, ours.config(node, &FIRST_PORTS, 8000));
            world.sleep(Duration::from_secs(30)).await;
            let warnings = log.take();
            assert_eq!(warnings.len(), 3, "{warnings:#?}");
            for warning in warnings {
                assert!(
                    warning.starts_with("WARN message=waiting for a leader of the metadata"),
                    "{warning}"
                );
                assert!(warning.contains(&format!("voters=\"{voters}")), "{warning}");
                let servers = "bootstrap_servers=\"machine:9001 (";
                let failures = "machine:9002 (belongs to another cluster), machine:9003 (cannot connect";
                assert!(warning.contains(servers) && warning.contains(failures), "{warning}");
            }

            let missing: Vec<i32> = [1, 3].into_iter().filter(|other| *other != node).collect();
            ours.start(&world, &missing, &FIRST_PORTS, 8000).await;
            world.sleep(Duration::from_secs(1)).await;
            let lines = log.take();
            let is_end = |line: &String| line.starts_with("INFO message=the metadata quorum has a leader");
            assert!(lines.iter().any(is_end), "{lines:#?}");
        });
    }
}
