//! The files of each image, and their precedence.

use super::*;
use crate::compat::images::merged_file;
use crate::compat::images::merged_file::Author;

const HOURS: &str = "log.retention.hours";
const KEEP: &str = "log.retention.hours=-1\nnum.partitions=2";
const BITNAMI: &str = "bitnami/kafka/config/server.properties";

#[test]
fn each_file_has_the_precedence_of_its_image() {
    for (path, variable, partitions) in [
        ("mnt/shared/config/server.properties", "", "3"),
        ("opt/kafka/config/server.properties", "", "3"),
        ("opt/bitnami/kafka/config/server.properties", "", "3"),
        ("kafka/config/server.properties", "", "3"),
        ("kafka/config/kraft/server.properties", "", "3"),
        ("kafka/config/kraft/broker.properties", "NODE_ROLE=broker", "3"),
        ("etc/kafka/server.properties", "OTTLA_CONFIG_FILE=/etc/kafka/server.properties", "3"),
        (BITNAMI, "", "2"),
        ("opt/bitnami/kafka/conf/server.properties", "", "2"),
        ("own/server.properties", "KAFKA_MOUNTED_CONF_DIR=/own", "2"),
        (BITNAMI, "KAFKA_EXTRA_FLAGS=--override num.partitions=4", "4"),
    ] {
        let configuration =
            with_files(&format!("KAFKA_NUM_PARTITIONS=3|{variable}"), &[(path, KEEP)]).unwrap();
        assert_eq!(configuration.get(HOURS), Some("-1"), "{path}");
        assert_eq!(configuration.get("num.partitions"), Some(partitions), "{path}");
    }

    assert_eq!(configured("", &[("etc/kafka/docker/server.properties", KEEP)]).get(HOURS), Some("-1"));
    assert_eq!(configured("OTTLA_CONFIG_FILE=none", &[(BITNAMI, KEEP)]).get(HOURS), None);
}

#[test]
fn a_file_that_is_not_applied_is_named() {
    for path in [
        "etc/kafka/docker/server.properties",
        "etc/kafka/kafka.properties",
        "etc/confluent/docker/kafka.properties.template",
        "opt/bitnami/kafka/config/kraft/server.properties",
        "docker-entrypoint-initdb.d/retention.sh",
    ] {
        assert_refused("KAFKA_NODE_ID=1", &[(path, KEEP)], path);
    }

    assert_refused("", &[("mnt/shared/config/server.properties", "broker.rack=a"), (BITNAMI, KEEP)], BITNAMI);
    let other_mode = "bitnami/kafka/config/kraft/server.properties";
    assert_refused("", &[(BITNAMI, "log.retention.hours=168"), (other_mode, KEEP)], other_mode);
    // Docker mounts a directory if the host's file is missing.
    assert_refused("", &[(&format!("{BITNAMI}/inner"), "")], BITNAMI);

    let sample = with_files("", &[("etc/kafka/server.properties", "log.retention.hours=168")]).unwrap();
    assert!(sample.warnings[0].contains("server.properties is not read"));
}

#[test]
fn a_variable_that_bitnami_ignored_does_not_change_retention() {
    for variable in
        ["KAFKA_CFG_LOG_RETENTION_HOURS", "KAFKA_CFG_LOG_RETENTION_MS", "KAFKA_LOG_RETENTION_BYTES"]
    {
        assert_refused(&format!("{variable}=1"), &[(BITNAMI, KEEP)], variable);
    }
    with_files("KAFKA_CFG_LOG_RETENTION_HOURS=-1", &[(BITNAMI, KEEP)]).unwrap();
}

#[test]
fn the_file_of_an_earlier_start_is_replaced_unless_it_was_edited() {
    let path = "opt/kafka/config/server.properties";
    let in_image = include_str!("../../../../../../examples/containers/images/server.properties");
    assert_eq!(with_files("", &[(path, in_image)]).unwrap().file, None);
    assert_refused("", &[(path, &format!("{in_image}{KEEP}"))], "has been edited");
    let mounted = [(path, in_image), ("proc/self/mounts", "a /opt/kafka/config/server.properties b")];
    assert!(configured("", &mounted).file.is_some());

    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("server.properties");
    let properties = valid(r"KAFKA_BROKER_RACK=a\\:é").properties;
    merged_file::write_to(&file, &properties).unwrap();
    assert_eq!(merged_file::author(&file), Author::Ottla);
    let read = model::properties::parse(&std::fs::read(&file).unwrap()).unwrap();
    assert_eq!(read["broker.rack"].value, r"a\:é");

    std::fs::write(&file, KEEP).unwrap();
    merged_file::write_to(&file, &properties).unwrap_err();
}

#[test]
fn a_variable_may_be_in_a_file() {
    let variables = "KAFKA_CFG_LOG_RETENTION_HOURS=1|KAFKA_CFG_LOG_RETENTION_HOURS_FILE=/run/hours";
    assert_eq!(configured(variables, &[("run/hours", "-1\r\n")]).get(HOURS), Some("-1"));
    assert_refused(variables, &[], "/run/hours");
    assert_eq!(valid("KAFKA_OTTLA_AUDIT_FILE=/audit").get("ottla.audit.file"), Some("/audit"));
}

#[test]
fn jaas_files_and_stores_are_found() {
    let jaas = "bitnami/kafka/config/kafka_jaas.conf";
    assert!(configured("", &[(jaas, "")]).jvm_options.ends_with(jaas));
    assert!(valid("EXTRA_ARGS=-Djava.security.auth.login.config=/a").jvm_options.ends_with("=/a"));

    let store = "bitnami/kafka/config/certs/kafka.keystore.jks";
    let tls = format!("KAFKA_CFG_LISTENERS=SSL://:9092|KAFKA_CFG_SSL_KEYSTORE_LOCATION=/opt/{store}");
    assert_refused(&tls, &[(store, "")], "requires client certificates");
    let decided = with_files(&format!("{tls}|KAFKA_CFG_SSL_CLIENT_AUTH=none"), &[(store, "")]).unwrap();
    assert!(!decided.get("ssl.keystore.location").unwrap().contains("/opt/bitnami"));
}

#[test]
fn a_sample_file_does_not_take_a_node_away_from_its_volume() {
    let file = (BITNAMI, "log.dirs=/tmp/sample-kafka-logs");
    assert_refused("", &[file, ("bitnami/kafka/data/meta.properties", "")], "has a node's data");

    let new_volume = configured("", &[file, ("proc/self/mounts", "a /bitnami b")]);
    assert!(new_volume.get("log.dirs").unwrap().ends_with("/bitnami/kafka/data"));
}

#[test]
fn a_file_does_not_shorten_a_variables_retention_by_another_key() {
    let file = [("opt/kafka/config/server.properties", "log.retention.ms=1000")];

    assert_refused("KAFKA_LOG_RETENTION_HOURS=-1", &file, "log.retention.ms in ");
    assert_eq!(with_files("KAFKA_LOG_RETENTION_MS=-1", &file).unwrap().get("log.retention.ms"), Some("-1"));
}
