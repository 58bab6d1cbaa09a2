//! What the command line says and refuses before records are deleted, against a real broker.

use crate::home::Home;

#[test]
fn the_queue_of_a_share_group_is_in_use() {
    let home = Home::new();
    let _up = home.quickstart();
    home.run("ottla topics create dlq.workers -c errors.deadletterqueue.group.enable=true", "");
    home.run("ottla configs set group workers share.auto.offset.reset=earliest errors.deadletterqueue.topic.name=dlq.workers", "");
    home.run("ottla produce greetings", "job\n");
    home.run("ottla consume greetings --share-group workers -n 1", "");

    let errors = home.errors("ottla topics delete dlq.workers --if-unused", 1);
    assert!(errors.contains("the dead-letter queue of 1 share group: workers"), "{errors}");

    home.run("ottla configs delete group workers errors.deadletterqueue.topic.name", "");
    home.run("ottla topics delete dlq.workers --if-unused", "");
}

#[test]
fn a_change_of_configs_that_deletes_records_has_a_warning() {
    let home = Home::new();
    let _up = home.quickstart();
    for (change, warning) in [
        ("configs set topic greetings retention.ms=-1", None),
        ("configs set broker default log.retention.ms=5000", Some("retention.ms 604800000 -> 5000")),
        ("configs delete topic greetings retention.ms --validate-only", Some("retention.ms -1 -> 5000")),
        (
            "topics alter greetings --config cleanup.policy=compact",
            Some("all but the last record of each key"),
        ),
    ] {
        let errors = home.errors(&format!("ottla {change}"), 0);
        assert_eq!(errors.contains("warning"), warning.is_some(), "{change}: {errors}");
        assert!(errors.contains(warning.unwrap_or_default()), "{change}: {errors}");
    }
}
