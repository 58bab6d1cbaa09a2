//! `--successor`: a cluster that runs beside Strimzi's, and keeps its clients.

use super::*;

fn successor(text: &str, name: &str) -> Result<Import, Vec<FileError>> {
    let file = ManifestFile { name: "strimzi.yaml".to_owned(), bytes: text.into() };
    ottla_import::strimzi_successor(&[file], name, &Lenient)
}

fn cluster(listener: &str) -> String {
    kafka(listener, "", "") + &pool("nodes", 1, "broker, controller", "")
}

#[test]
fn a_successor_prepares_the_service_imports_the_cas_and_names_the_safeguards() {
    let input = cluster("authentication: {type: tls}")
        + &document("KafkaUser", "app", "authentication: {type: tls-external}");
    let result = successor(&input, "main").unwrap();
    let [cluster, user] = &resources(&result)[..] else { panic!("{}", result.manifest) };

    assert_eq!([&cluster["metadata"]["name"], &user["spec"]["cluster"]], ["main"; 2]);
    assert_eq!(
        cluster["spec"]["bootstrapServices"],
        json!([{"name": "shop-kafka-bootstrap", "state": "Prepared"}])
    );
    let authorities = &cluster["spec"]["certificateAuthorities"];
    assert_eq!(authorities["listener"]["ca"]["secretName"], "shop-cluster-ca-cert");
    assert_eq!(authorities["clients"]["privateKey"]["secretName"], "shop-clients-ca");

    assert_eq!(fields(&result, FieldOutcome::NeedsEdit), [""; 0]);
    for safeguard in ["pause Strimzi", "shop-entity-operator", "owner references"] {
        assert!(result.manifest.contains(safeguard), "{safeguard}");
    }
}

#[test]
fn a_successor_claims_no_address_that_strimzi_still_has() {
    let with = |configuration: &str| {
        let input = cluster(&format!("configuration: {{{configuration}}}")).replace("internal", "nodeport");
        successor(&input, "main").unwrap()
    };

    let bootstrap = with("bootstrap: {nodePort: 31000}");
    assert!(!bootstrap.manifest.contains("31000") && bootstrap.manifest.contains("shop-kafka-a-bootstrap"));
    assert_eq!(fields(&bootstrap, FieldOutcome::NeedsEdit), [""; 0]);

    let broker = with("brokers: [{broker: 0, nodePort: 31001}]");
    assert_eq!(fields(&broker, FieldOutcome::NeedsEdit), ["spec.kafka.listeners[0].name"]);
}

#[test]
fn a_successor_follows_one_cluster_of_another_name() {
    let error = |text: &str, name| successor(text, name).unwrap_err().remove(0).message;
    let other_topic = document("KafkaTopic", "orders", "").replace("shop", "other");

    assert!(error(&cluster(""), "shop").contains("would collide"));
    assert!(error(&(cluster("") + &other_topic), "main").contains("shop and other"));
    assert!(error(&mirror_maker("", ""), "main").contains("add its Kafka"));
}

#[test]
fn a_pause_needs_an_edit_unless_it_prepares_the_succession() {
    let paused =
        cluster("").replacen("labels:", "annotations: {strimzi.io/pause-reconciliation: 'true'}, labels:", 1);

    assert_eq!(fields(&import(&paused), FieldOutcome::NeedsEdit).len(), 1);
    assert!(resources(&successor(&paused, "main").unwrap())[0]["spec"]["paused"].is_null());
}
