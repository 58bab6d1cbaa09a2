//! The stage `share-groups`: Kafka's Java share consumer and tools. `--broker kafka` runs the checks that hold for both.

mod dead_letters;
mod delivery;
mod recovery;
mod tools;

use anyhow::Result;

use crate::harness::broker::{Broker, Kind};
use crate::harness::clients::share::{Queue, SETTINGS};
use crate::harness::context::Context;
use crate::harness::tally::{Checks, Tally};

/// Each has a topic and a group of its own.
type Scenario = (&'static str, fn(&Context, &mut Queue) -> Result<()>);

const STANDARD: &[Scenario] = &[
    ("two members accept, release and reject records of one partition", delivery::two_members),
    ("a rejected record reaches the dead-letter queue", dead_letters::rejected),
];

const FULL: &[Scenario] = &[
    ("batch_optimized acquires a whole batch, and record_limit a part", delivery::acquire_modes),
    ("a closed consumer's records are delivered again", delivery::closing),
    ("an expired lock goes to another member", delivery::lock_timeout),
    ("a renewed lock outlasts its duration", delivery::renewal),
    ("a record is archived at the delivery limit", delivery::delivery_limit),
    ("read_committed hides aborted records", delivery::read_committed),
    ("the start offset passes compacted records", delivery::compaction),
    ("the start offset follows the log start offset", delivery::deleted_records),
    ("VerifiableShareConsumer and kafka-share-groups", tools::run),
];

/// All but the first start their own clusters.
const OTTLA_ONLY: &[Scenario] = &[
    ("an added partition starts at its first record", delivery::added_partition),
    ("the state survives leader changes and SIGKILL of all nodes", recovery::leader_changes),
    ("records are delivered from the bucket", recovery::tiered),
    ("a restored cluster has the backlog", recovery::restore),
    ("a standby has the backlog after a failover", recovery::failover),
];

pub fn run(context: &Context) -> Result<Tally> {
    let mut scenarios = STANDARD.to_vec();
    if context.full() {
        scenarios.extend(FULL);
        if context.broker_kind() == Kind::Ottla {
            scenarios.extend(OTTLA_ONLY);
        }
    }

    let mut checks = Checks::new();
    let mut queue = Queue::start(context, None)?;
    let settings = [&SETTINGS[..], &[("log.cleaner.backoff.ms", "100")]].concat();
    let broker = Broker::start(context, context.broker_kind(), &settings)?;
    for (index, (what, scenario)) in scenarios.into_iter().enumerate() {
        queue.bootstrap = broker.bootstrap();
        queue.name = format!("jobs-{index}");
        checks.check(what, scenario(context, &mut queue).and(queue.leave()));
    }

    checks.check("the broker's log", broker.stop(&[]).map(drop));
    Ok(checks.tally())
}
