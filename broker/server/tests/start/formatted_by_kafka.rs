//! Empty directories as `kafka-storage format` leaves them.

use super::*;

/// The defaults of Apache Kafka 4.4.0.
const KAFKA_LEVELS: [(&str, i16); 6] = [
    ("eligible.leader.replicas.version", 1),
    ("group.version", 1),
    ("metadata.version", 33),
    ("share.version", 2),
    ("streams.version", 1),
    ("transaction.version", 2),
];

/// A node whose directory names no voters, with these lines added to its configuration.
fn node(id: i32, cluster_id: &str, levels: &[(&str, i16)], lines: &str) -> Place {
    let place = Place::unformatted();
    let properties = fs::read_to_string(place.properties()).unwrap();
    fs::write(place.properties(), format!("{properties}node.id={id}\n{lines}")).unwrap();

    let format = Format {
        cluster_id: cluster_id.to_owned(),
        node_id: NodeId(id),
        log_dirs: vec![place.data()],
        metadata_log_dir: place.data(),
        feature_levels: levels.iter().map(|(name, level)| ((*name).to_owned(), *level)).collect(),
        controllers: InitialControllers::External,
        ignore_formatted: false,
    };
    machine::run(1, |env| async move { format.run(&env).await.map(drop) }).unwrap().unwrap();
    place
}

#[test]
fn a_new_cluster_starts_with_kafkas_features_and_a_broker_joins_at_its_levels() {
    const TYPED_ID: &str = "shop: Zürich ";
    let first = node(1, TYPED_ID, &KAFKA_LEVELS, "");
    let controller = first.start(&[]);
    let lines = format!(
        "process.roles=broker\nlisteners=PLAINTEXT://127.0.0.1:0\ncontroller.quorum.voters=1@127.0.0.1:{}\n",
        controller.ports["CONTROLLER"]
    );
    let second =
        node(2, TYPED_ID, &[("metadata.version", 99), ("group.version", 1), ("future.version", 1)], &lines);
    let broker = second.start(&[]);
    let cluster = broker.with_client(Duration::from_secs(60), |client| async move {
        client.describe_cluster().await.unwrap()
    });
    assert_eq!(cluster.cluster_id, TYPED_ID);
}
