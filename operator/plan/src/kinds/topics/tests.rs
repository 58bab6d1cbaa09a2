use super::*;

fn topic(partition_count: i32, replication_factor: i16, configs: &[(&str, &str)]) -> Topic {
    let configs = configs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
    Topic { partition_count, replication_factor: Some(replication_factor), configs }
}

#[test]
fn a_topic_that_matches_its_spec_is_not_changed() {
    let desired = topic(3, 1, &[("retention.ms", "5")]);
    assert_eq!(changes(&desired, &desired), Ok(Vec::new()));
    let moving = topic(3, 1, &[("retention.ms", "5"), ("leader.replication.throttled.replicas", "0:1")]);
    assert_eq!(changes(&desired, &moving), Ok(Vec::new()));
}

#[test]
fn partitions_are_added_and_configs_are_set_and_reset() {
    let desired = topic(3, 1, &[("retention.ms", "5"), ("segment.ms", "7")]);
    let live = topic(1, 1, &[("retention.ms", "6"), ("cleanup.policy", "compact")]);
    let changes = changes(&desired, &live).unwrap();
    let texts: Vec<String> = changes.iter().map(|change| change.describe("the file")).collect();
    let expected = [
        "grown from 1 partition to 3",
        "retention.ms set to 5 (was 6)",
        "segment.ms set to 7",
        "cleanup.policy=compact is not in the file, and reset to the default",
    ];
    assert_eq!(texts, expected);
}

#[test]
fn an_impossible_change_is_rejected_with_its_field() {
    let refused = changes(&topic(3, 1, &[("a", "b")]), &topic(4, 2, &[])).unwrap_err().to_string();
    assert!(refused.starts_with("spec.partitions: the topic has 4 partitions"), "{refused}");
}

#[test]
fn the_replication_factor_changes_until_every_partition_has_it() {
    let desired = topic(3, 2, &[]);
    let changes_from =
        |from| changes(&desired, &Topic { replication_factor: from, ..desired.clone() }).unwrap();
    assert_eq!(changes_from(Some(2)), []);
    assert_eq!(changes_from(Some(3)), [Change::Resize { from: Some(3), to: 2 }]);
    assert_eq!(changes_from(None), [Change::Resize { from: None, to: 2 }]);
    let any = Topic { replication_factor: None, ..desired.clone() };
    assert_eq!(changes(&any, &topic(3, 1, &[])), Ok(Vec::new()));
}

#[test]
fn a_value_that_the_broker_normalised_is_no_change() {
    let same =
        [("05", "5"), ("0.50", "0.5"), ("TRUE", "true"), ("delete, compact", "delete,compact"), ("", "")];
    for (desired, live) in same {
        assert!(is_same_value(desired, live), "{desired} and {live}");
    }

    let other = [
        ("9223372036854775807", "9223372036854775806"),
        ("true", "false"),
        ("delete", "delete,compact"),
        ("LZ4", "lz4"),
        ("", "1"),
    ];
    for (desired, live) in other {
        assert!(!is_same_value(desired, live), "{desired} and {live}");
    }
}

#[test]
fn a_broker_error_is_attributed_to_a_field() {
    let desired = topic(1, 1, &[("retention.ms", "5"), ("local.retention.ms", "x")]);
    let violation = |code, message| refused_by_kafka(&desired, code, message).to_string();
    let invalid = |message| violation(ErrorCode::InvalidConfig, Some(message));
    assert_eq!(invalid("bad local.retention.ms"), "spec.config.local.retention.ms: bad local.retention.ms");
    assert_eq!(invalid("bad retention.ms"), "spec.config.retention.ms: bad retention.ms");
    assert_eq!(invalid("bad"), "spec.config: bad");
    assert_eq!(violation(ErrorCode::InvalidPartitions, Some("x")), "spec.partitions: x");
    assert_eq!(violation(ErrorCode::InvalidTopicException, Some("x")), "spec.topicName: x");
    assert_eq!(violation(ErrorCode::PolicyViolation, None), format!("spec: {}", ErrorCode::PolicyViolation));
}
