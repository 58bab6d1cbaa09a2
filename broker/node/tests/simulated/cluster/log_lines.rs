//! What nodes log about the state changes of a partition.

use std::fmt::Write;

use tracing::{Dispatch, Event, Metadata, Subscriber, field::Field, span};

use super::*;

/// Collects the lines of level INFO and above that a module and its children log.
#[derive(Clone)]
pub(crate) struct LogLines {
    module: &'static str,
    lines: Arc<Mutex<Vec<String>>>,
}

impl LogLines {
    /// Collects on this thread until the guard is dropped.
    pub(crate) fn capture(module: &'static str) -> (Self, impl Sized) {
        let log = Self { module, lines: Arc::default() };
        // With a single subscriber, `tracing` lets the thread of another test disable a call site for all threads.
        let second = Dispatch::new(log.clone());
        (log.clone(), (tracing::subscriber::set_default(log), second))
    }

    pub(crate) fn take(&self) -> Vec<String> {
        std::mem::take(&mut *self.lines.lock().unwrap())
    }
}

impl Subscriber for LogLines {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        metadata.target().starts_with(self.module) && *metadata.level() <= tracing::Level::INFO
    }

    fn event(&self, event: &Event<'_>) {
        let mut line = event.metadata().level().to_string();
        event.record(&mut |field: &Field, value: &dyn std::fmt::Debug| {
            write!(line, " {field}={value:?}").unwrap();
        });
        self.lines.lock().unwrap().push(line);
    }

    fn new_span(&self, _: &span::Attributes<'_>) -> span::Id {
        span::Id::from_u64(1)
    }

    fn record(&self, _: &span::Id, _: &span::Record<'_>) {}

    fn record_follows_from(&self, _: &span::Id, _: &span::Id) {}

    fn enter(&self, _: &span::Id) {}

    fn exit(&self, _: &span::Id) {}
}

/// Goal: after a leader was isolated with records that no follower has, the logs tell the whole story.
#[test]
fn leader_changes_isr_changes_and_truncations_are_logged() {
    let (log, _guard) = LogLines::capture("ottla_node::replicas");
    let (world, hosts) = new_world(1, 300);
    world.block_on(async {
        let client = start_all(&world, &hosts).await;
        create(&client, TOPIC, 3).await;
        write(&client, TOPIC, 0..60).await;
        assert_eq!(log.take(), [""; 0], "a new topic is no change");
        let partition = TopicPartition::new(TOPIC, PartitionIndex(0));
        let leader = partitions(&client).await[0].leader.0;
        let assert_logged = |messages: &[&str]| {
            let lines = log.take();
            for message in messages {
                let prefix = format!("INFO message={message} partition={partition} ");
                assert!(lines.iter().any(|line| line.starts_with(&prefix)), "{prefix}: {lines:#?}");
            }
        };

        write_to_isolated_leader(&world, &hosts, leader, &partition).await;
        world.sleep(Duration::from_secs(30)).await;
        assert_logged(&["partition leader changed", "ISR shrank"]);

        world.heal();
        world.sleep(Duration::from_secs(20)).await;
        assert_logged(&["truncating the log to match the leader's", "ISR expanded"]);

        reassign(&world, &client, &partition, &[1]).await;
        world.sleep(Duration::from_secs(1)).await;
        log.take();
        reassign(&world, &client, &partition, &[1, 2]).await;
        world.sleep(Duration::from_secs(1)).await;
        assert_logged(&["partition reassignment started", "partition reassignment ended"]);
    });
}
