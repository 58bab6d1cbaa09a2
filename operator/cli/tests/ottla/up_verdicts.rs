//! `ottla up` exits where the operator would stall, and has then changed nothing.

use std::fs;

use crate::home::{Home, Up};

const UP: &str = "ottla up -f shop.yaml --free-ports";

/// Writes the manifest: the cluster `shop` with these further fields, and resources given by kind, name and fields.
fn declare(home: &Home, cluster_fields: &str, resources: &[(&str, &str, &str)]) {
    let resource = |kind: &str, name: &str, spec: String| {
        format!(
            "{{apiVersion: ottla.dev/v1alpha1, kind: {kind}, metadata: {{name: {name}}}, spec: {{{spec}}}}}\n---\n"
        )
    };
    let nodes = "pools: [{name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 1Gi}}], \
                 listeners: [{name: internal, port: 9092, type: internal}]";

    let mut manifest = resource("KafkaCluster", "shop", format!("{nodes}, {cluster_fields}"));
    for (kind, name, fields) in resources {
        manifest += &resource(kind, name, format!("cluster: shop, {fields}"));
    }
    fs::write(home.path("shop.yaml"), manifest).unwrap();
}

fn backup(home: &Home) -> String {
    format!("remoteStorage: {{url: 'file://{}', backup: true}}", home.path("bucket").display())
}

fn run(home: &Home, up: &Up, command: &str, input: &str) -> String {
    home.run(&format!("ottla {command} -b {}", up.text("/bootstrap")), input)
}

#[test]
fn no_change_is_made_unless_all_are_possible() {
    let home = Home::new();
    declare(&home, "", &[("KafkaTopic", "orders", "config: {retention.ms: -1}")]);
    let up = home.start(home.command(UP));
    run(&home, &up, "topics create prices --config cleanup.policy=compact", "");
    up.stop();

    let shortened = ("KafkaTopic", "orders", "config: {retention.ms: 1234}");
    for (impossible, error) in [
        (("KafkaTopic", "prices", ""), "set spec.adopt to true"),
        (("KafkaTopic", "wrong", "config: {retention.ms: soon}"), "spec.config.retention.ms"),
        (("KafkaGroup", "wrong", "config: {share.auto.offset.reset: soon}"), "spec.config"),
        (("KafkaUser", "wrong", "authentication: {type: tls}"), "accepts no client certificates"),
    ] {
        declare(&home, "", &[shortened, ("KafkaTopic", "added", ""), impossible]);
        let errors = home.errors(UP, 1);
        assert!(errors.contains(error), "{errors}");
    }

    declare(&home, "", &[]);
    let up = home.start(home.command(UP));
    assert!(!run(&home, &up, "topics list", "").contains("added"));
    assert!(!run(&home, &up, "configs describe topic orders", "").contains("1234"));
    assert!(run(&home, &up, "configs describe topic prices", "").contains("compact"));
    up.stop();

    declare(&home, "", &[("KafkaTopic", "orders", "")]);
    let errors = home.errors(UP, 1);
    assert!(errors.contains("retention.ms changes from -1 to its default"), "{errors}");
}

#[test]
fn a_deleted_topic_is_not_created_empty_while_the_backup_has_it() {
    let home = Home::new();
    let topics = |orders, scratch| [("KafkaTopic", "orders", orders), ("KafkaTopic", "scratch", scratch)];
    declare(&home, &backup(&home), &topics("", ""));
    let up = home.start(home.command(UP));
    run(&home, &up, "produce orders", "a\nb\n");
    run(&home, &up, "produce scratch", "c\n");
    run(&home, &up, "backups create", "");
    run(&home, &up, "topics delete orders scratch --yes", "");
    up.stop();

    let errors = home.errors(UP, 1);
    let error = errors
        .lines()
        .find(|line| line.contains("'scratch' was deleted, and the backup has it"))
        .expect(&errors);
    let (_, topic_id) = error.split_once("spec.replaces to ").unwrap();
    let replaces = format!("replaces: {}", &topic_id[..24]);

    declare(&home, &backup(&home), &topics("restore: {}", &replaces));
    let up = home.start(home.command(UP));
    assert_eq!(run(&home, &up, "consume orders -B -e", ""), "a\nb\n");
    assert_eq!(run(&home, &up, "consume scratch -B -e", ""), "");
    up.stop();

    declare(&home, &backup(&home), &topics("", ""));
    home.start(home.command(UP)).stop();
}

#[test]
fn a_new_cluster_is_not_ready_on_the_bucket_of_another() {
    let home = Home::new();
    declare(&home, &backup(&home), &[]);
    home.start(home.command(UP)).stop();

    // The second attempt finds a data directory, which has never been ready either.
    for _ in 0..2 {
        let errors = home.errors(&format!("{UP} --data-dir new"), 1);
        assert!(errors.contains("ifBackupExists"), "{errors}");
    }
}
