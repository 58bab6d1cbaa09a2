//! The stage `mixed-coordinators`: Apache Kafka and Ottla hand the transaction coordinator and the group coordinator back
//! and forth, while transactions and their offsets are open and a group uses the consumer protocol (KIP-848).
//!
//! Node 1 is Apache Kafka. Every transaction writes to partitions that each node leads, so markers and the verification of
//! partitions cross between the two in both directions. [`share_and_streams`] hands over the other types of groups.

mod group;
mod placement;
mod share_and_streams;
mod transactions;

use std::fmt;
use std::time::Instant;

use anyhow::{Result, ensure};

use self::group::Group;
use self::placement::{Coordinators, KAFKA, OTTLA};
use self::transactions::Transactions;
use crate::harness::broker::Kind;
use crate::harness::clients::share::Queue;
use crate::harness::cluster::exactly_once::Testbed;
use crate::harness::context::Context;
use crate::harness::tally::{Checks, Tally};

const SETTINGS: &str = "offsets.topic.num.partitions=1
transaction.state.log.num.partitions=1
auto.leader.rebalance.enable=false
group.consumer.heartbeat.interval.ms=500
group.consumer.min.heartbeat.interval.ms=500
group.share.heartbeat.interval.ms=500
group.share.min.heartbeat.interval.ms=500
share.coordinator.state.topic.num.partitions=1
log.cleaner.dedupe.buffer.size=4194304
";

/// How the coordinators get to their next nodes.
#[derive(Clone, Copy)]
enum Move {
    /// A preferred leader election.
    Elect(Coordinators),
    /// Both coordinators are on node `from`, which is killed, and node `to` takes over.
    Kill { from: u8, to: u8 },
}

impl fmt::Display for Move {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = |node: u8| if node == KAFKA { "Kafka" } else { "Ottla" };
        match *self {
            Move::Elect(Coordinators { transactions, groups }) => {
                write!(f, "transactions on {} and groups on {}", name(transactions), name(groups))
            }
            Move::Kill { from, to } => write!(f, "{} takes over after kill -9 of {}", name(to), name(from)),
        }
    }
}

const fn elect(transactions: u8, groups: u8) -> Move {
    Move::Elect(Coordinators { transactions, groups })
}

/// Each coordinator moves to Kafka and back, and every pairing of the two occurs. Both start and end on Ottla.
const ONE_WAY_ROUND: [Move; 4] =
    [elect(KAFKA, OTTLA), elect(KAFKA, KAFKA), elect(OTTLA, KAFKA), elect(OTTLA, OTTLA)];
const OTHER_WAY_ROUND: [Move; 4] =
    [elect(OTTLA, KAFKA), elect(KAFKA, KAFKA), elect(KAFKA, OTTLA), elect(OTTLA, OTTLA)];
const KILLS: [Move; 2] = [Move::Kill { from: OTTLA, to: KAFKA }, Move::Kill { from: KAFKA, to: OTTLA }];

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let mut testbed = Testbed::start(context, SETTINGS)?;
    let result = run_moves(context, &mut testbed, &mut checks);
    if result.is_err() || checks.tally().failed > 0 {
        testbed.print_logs()?;
    }
    result.map(|()| checks.tally())
}

/// Makes one check for each move, up to the first failure.
fn run_moves(context: &Context, testbed: &mut Testbed, checks: &mut Checks) -> Result<()> {
    // The levels differ in the format of the coordinator's records, and in who adds a partition to a transaction.
    let mut levels = vec![(2, [&ONE_WAY_ROUND[..], &KILLS].concat()), (0, OTHER_WAY_ROUND.to_vec())];
    if context.full() {
        levels[0].1.extend(OTHER_WAY_ROUND);
        levels.insert(1, (1, ONE_WAY_ROUND.to_vec()));
    }

    testbed.cluster.replace(&[KAFKA], Kind::Kafka, context)?;
    let mut queue = Queue::start(context, Some(&testbed.cluster.network))?;
    queue.bootstrap = testbed.cluster.bootstrap();
    checks.check("the three roles of a share group", share_and_streams::share_group(&mut queue));
    checks.check(
        "the coordinator of a streams group",
        share_and_streams::streams_group(context, testbed, &mut queue),
    );

    drop(queue);
    let mut transactions = Transactions::new(testbed)?;
    let mut group = Group::join(testbed)?;
    for (level, moves) in levels {
        transactions.use_version(testbed, level)?;
        placement::elect(testbed, Coordinators { transactions: OTTLA, groups: OTTLA })?;
        for step in moves {
            let name = format!("transaction.version {level}, {step}");
            let started = Instant::now();
            if !checks.check(&name, hand_over(context, testbed, &mut transactions, &mut group, step)) {
                return Ok(());
            }
            println!("  {name}: {:.0} s", started.elapsed().as_secs_f64());
        }
    }
    Ok(())
}

/// Opens transactions, moves the coordinators, and checks that their successors continue where they stopped.
fn hand_over(
    context: &Context,
    testbed: &mut Testbed,
    transactions: &mut Transactions,
    group: &mut Group,
    step: Move,
) -> Result<()> {
    if let Move::Kill { from, to } = step {
        placement::elect_with_successor(testbed, from, to)?;
    }

    let members = group.wait_until_stable(testbed)?;
    let open = transactions.begin(testbed)?;
    let coordinators = match step {
        Move::Elect(coordinators) => {
            placement::elect(testbed, coordinators)?;
            coordinators
        }
        Move::Kill { from, to } => {
            testbed.cluster.member(from).kill()?;
            Coordinators { transactions: to, groups: to }
        }
    };
    placement::wait_for(testbed, coordinators)?;
    group.check_unchanged(testbed, &members, coordinators.groups)?;
    transactions.check_open(testbed, &open, coordinators.transactions)?;
    transactions.end(testbed, &open)?;
    group.rebalance(testbed, &members)?;

    let found = placement::coordinators(testbed)?;
    ensure!(found == coordinators, "the coordinators have moved again, to {found:?}");
    if let Move::Kill { from, .. } = step {
        testbed.cluster.member(from).start(context)?;
    }
    testbed.cluster.wait_until_in_sync()
}
