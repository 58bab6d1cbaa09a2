//! The server-side assignors. They work on topic and member indexes, and are deterministic.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};

/// The most balancing passes over all topics. One is enough if all members have the same subscription.
const BALANCING_PASSES_MAX: usize = 64;

/// A strategy for the target assignment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Assignor {
    /// Gives all members about the same number of partitions, and moves as few as it can.
    Uniform,
    /// Gives each member one range of each topic, so that topics with equal partition counts are co-partitioned.
    Range,
}

/// A topic's index in [`Input::partition_counts`], and a partition index.
pub(crate) type Slot = (usize, i32);

/// A group as an assignor sees it.
pub(crate) struct Input {
    pub(crate) partition_counts: Vec<i32>,
    /// The distinct subscriptions, each a list of distinct topics.
    pub(crate) subscriptions: Vec<Vec<usize>>,
    /// Each member's subscription and previous target, in the order in which members get ranges.
    pub(crate) members: Vec<(usize, Vec<Slot>)>,
}

impl Assignor {
    /// The assignor with this name, or with the name of Kafka's class for it.
    pub fn named(name: &str) -> Option<Self> {
        match name {
            "uniform" | "org.apache.kafka.coordinator.group.assignor.UniformAssignor" => Some(Self::Uniform),
            "range" | "org.apache.kafka.coordinator.group.assignor.RangeAssignor" => Some(Self::Range),
            _ => None,
        }
    }

    /// The name in `group.remote.assignor`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Uniform => "uniform",
            Self::Range => "range",
        }
    }

    /// Each member's partitions. Every partition of a subscribed topic goes to exactly one of its subscribers.
    pub(crate) fn assign(self, input: &Input) -> Vec<Vec<Slot>> {
        let pools = pools(input);
        match self {
            Self::Uniform => uniform(input, &pools),
            Self::Range => range(input, &pools),
        }
    }
}

/// Topics that have the same subscribers, so that their partitions are interchangeable.
struct Pool {
    topics: Vec<usize>,
    /// Sorted, and not empty.
    members: Vec<usize>,
}

/// The pools, those with the fewest subscribers first.
fn pools(input: &Input) -> Vec<Pool> {
    let mut subscribers = vec![Vec::new(); input.subscriptions.len()];
    for (member, (subscription, _)) in input.members.iter().enumerate() {
        subscribers[*subscription].push(member);
    }

    let mut subscriptions_of = vec![Vec::new(); input.partition_counts.len()];
    for (subscription, topics) in input.subscriptions.iter().enumerate() {
        topics.iter().for_each(|topic| subscriptions_of[*topic].push(subscription));
    }

    let mut topics_of = BTreeMap::<Vec<usize>, Vec<usize>>::new();
    for (topic, subscriptions) in subscriptions_of.into_iter().enumerate() {
        topics_of.entry(subscriptions).or_default().push(topic);
    }

    let pools = topics_of.into_iter().map(|(subscriptions, topics)| {
        let mut members: Vec<usize> =
            subscriptions.iter().flat_map(|subscription| &subscribers[*subscription]).copied().collect();
        members.sort_unstable();
        Pool { topics, members }
    });
    let mut pools: Vec<Pool> = pools.filter(|pool| !pool.members.is_empty()).collect();
    pools.sort_by_key(|pool| pool.members.len());
    pools
}

fn range(input: &Input, pools: &[Pool]) -> Vec<Vec<Slot>> {
    let mut assigned = vec![Vec::new(); input.members.len()];
    for pool in pools {
        for &topic in &pool.topics {
            let mut indexes = 0..input.partition_counts[topic];
            let count = indexes.len();
            let quota = count / pool.members.len();
            let extra = count % pool.members.len();
            for (rank, member) in pool.members.iter().enumerate().take(count) {
                let share = indexes.by_ref().take(quota + usize::from(rank < extra));
                assigned[*member].extend(share.map(|index| (topic, index)));
            }
        }
    }
    assigned
}

/// The partitions of one pool, by member. The last ones of a member are the first to move.
type Shares = BTreeMap<usize, Vec<Slot>>;

fn uniform(input: &Input, pools: &[Pool]) -> Vec<Vec<Slot>> {
    let mut pool_of = vec![None; input.partition_counts.len()];
    for (index, pool) in pools.iter().enumerate() {
        pool.topics.iter().for_each(|topic| pool_of[*topic] = Some(index));
    }
    let mut is_taken: Vec<Vec<bool>> =
        input.partition_counts.iter().map(|count| vec![false; (0..*count).len()]).collect();
    let mut shares = vec![Shares::new(); pools.len()];
    let mut loads = vec![0; input.members.len()];

    // Members keep what they may still have.
    for (member, (_, previous)) in input.members.iter().enumerate() {
        let mut previous = previous.clone();
        // In this order, a member that must give up several partitions gives up some of each topic.
        previous.sort_unstable_by_key(|&(topic, index)| (index, topic));

        for (topic, index) in previous {
            let pool = pool_of[topic].filter(|pool| pools[*pool].members.binary_search(&member).is_ok());
            let taken = usize::try_from(index).ok().and_then(|index| is_taken[topic].get_mut(index));
            if let (Some(pool), Some(taken @ false)) = (pool, taken) {
                *taken = true;
                shares[pool].entry(member).or_default().push((topic, index));
                loads[member] += 1;
            }
        }
    }

    // Each remaining partition goes to the subscriber that has the fewest.
    for (pool, shares) in pools.iter().zip(&mut shares) {
        let mut lightest: BinaryHeap<_> =
            pool.members.iter().map(|member| Reverse((loads[*member], *member))).collect();
        for &topic in &pool.topics {
            for (index, _) in (0..).zip(&is_taken[topic]).filter(|(_, is_taken)| !**is_taken) {
                let Some(Reverse((_, member))) = lightest.pop() else { break };
                shares.entry(member).or_default().push((topic, index));
                loads[member] += 1;
                lightest.push(Reverse((loads[member], member)));
            }
        }
    }

    for _ in 0..BALANCING_PASSES_MAX {
        let moves = pools.iter().zip(&mut shares).map(|(pool, shares)| balance(pool, shares, &mut loads));
        if moves.sum::<usize>() == 0 {
            break;
        }
    }

    let mut assigned = vec![Vec::new(); input.members.len()];
    for (member, slots) in shares.into_iter().flatten() {
        assigned[member].extend(slots);
    }
    assigned
}

/// Moves a pool's partitions from its most loaded holder to its least loaded subscriber, while their loads differ by two
/// or more. Returns the number of moves.
fn balance(pool: &Pool, shares: &mut Shares, loads: &mut [usize]) -> usize {
    let least = pool.members.iter().map(|member| loads[*member]).min().unwrap_or(0);
    let mut givers: BinaryHeap<(usize, usize)> = (shares.iter())
        .filter(|(member, slots)| !slots.is_empty() && loads[**member] >= least + 2)
        .map(|(member, _)| (loads[*member], *member))
        .collect();
    if givers.is_empty() {
        return 0;
    }

    let mut takers: BTreeSet<(usize, usize)> =
        pool.members.iter().map(|member| (loads[*member], *member)).collect();
    let mut moves = 0;
    while let (Some((_, giver)), Some(&(least, taker))) = (givers.pop(), takers.first()) {
        if loads[giver] < least + 2 {
            break;
        }

        let Some(slot) = shares.get_mut(&giver).and_then(Vec::pop) else { continue };
        shares.entry(taker).or_default().push(slot);
        for (member, load) in [(giver, loads[giver] - 1), (taker, least + 1)] {
            takers.remove(&(loads[member], member));
            takers.insert((load, member));
            loads[member] = load;
        }

        givers.push((loads[giver], giver));
        moves += 1;
    }
    moves
}

#[cfg(test)]
mod tests {
    use super::*;

    fn same_subscription(partition_counts: &[i32], previous: Vec<Vec<Slot>>) -> Input {
        Input {
            partition_counts: partition_counts.to_vec(),
            subscriptions: vec![(0..partition_counts.len()).collect()],
            members: previous.into_iter().map(|slots| (0, slots)).collect(),
        }
    }

    fn assert_complete(input: &Input, assigned: &[Vec<Slot>]) {
        let topics_of = |member: usize| &input.subscriptions[input.members[member].0];
        let subscribed: BTreeSet<usize> = (0..input.members.len()).flat_map(topics_of).copied().collect();
        let slots_of = |topic: usize| (0..input.partition_counts[topic]).map(move |index| (topic, index));
        let mut all = assigned.concat();
        all.sort_unstable();
        assert_eq!(all, subscribed.into_iter().flat_map(slots_of).collect::<Vec<_>>());
        for (member, slots) in assigned.iter().enumerate() {
            assert!(slots.iter().all(|(topic, _)| topics_of(member).contains(topic)));
        }
    }

    fn moved(before: &[Vec<Slot>], after: &[Vec<Slot>]) -> usize {
        let lost =
            |(old, new): (&Vec<Slot>, &Vec<Slot>)| old.iter().filter(|slot| !new.contains(slot)).count();
        before.iter().zip(after).map(lost).sum()
    }

    #[test]
    fn range_co_partitions_topics() {
        let assigned = Assignor::Range.assign(&same_subscription(&[3, 3], vec![Vec::new(); 2]));
        assert_eq!(assigned, [vec![(0, 0), (0, 1), (1, 0), (1, 1)], vec![(0, 2), (1, 2)]]);
    }

    #[test]
    fn uniform_gives_a_new_member_some_of_each_topic() {
        let mut previous = Assignor::Uniform.assign(&same_subscription(&[2, 2], vec![Vec::new()]));
        previous.push(Vec::new());
        let assigned = Assignor::Uniform.assign(&same_subscription(&[2, 2], previous));
        assert_eq!(assigned, [vec![(0, 0), (1, 0)], vec![(1, 1), (0, 1)]]);
    }

    #[test]
    fn uniform_moves_only_what_it_must_in_a_large_group() {
        let counts = [100; 100];
        let mut before = Assignor::Uniform.assign(&same_subscription(&counts, vec![Vec::new(); 999]));
        before.push(Vec::new());
        let input = same_subscription(&counts, before.clone());
        let mut after = Assignor::Uniform.assign(&input);
        assert_complete(&input, &after);
        assert!(after.iter().all(|slots| slots.len() == 10));
        assert_eq!(moved(&before, &after), 10);

        after.remove(500);
        let last = Assignor::Uniform.assign(&same_subscription(&counts, after.clone()));
        assert_eq!(moved(&after, &last), 0);
    }

    /// Previous targets here overlap, and name partitions that do not exist or are not subscribed.
    #[test]
    fn mixed_subscriptions_are_assigned_completely_and_evenly() {
        for seed in 0..300 {
            let mut random = crate::tests::Random::new(seed);
            let mut below = |bound| random.below(bound) as usize;
            let partition_counts: Vec<i32> = (0..6).map(|_| below(12) as i32).collect();
            let subscriptions = (0..4).map(|_| (0..6).filter(|_| below(2) == 0).collect()).collect();
            let mut members = Vec::new();
            for _ in 0..=below(8) {
                let previous = (0..below(20)).map(|_| (below(6), below(14) as i32 - 1));
                let previous: Vec<Slot> = previous.collect();
                members.push((below(4), previous));
            }

            let mut input = Input { partition_counts, subscriptions, members };
            assert_complete(&input, &Assignor::Range.assign(&input));
            let assigned = Assignor::Uniform.assign(&input);
            assert_complete(&input, &assigned);

            for slots in &assigned {
                for ((subscription, _), other) in input.members.iter().zip(&assigned) {
                    let could_take =
                        slots.iter().any(|(topic, _)| input.subscriptions[*subscription].contains(topic));
                    assert!(!could_take || slots.len() <= other.len() + 1, "seed {seed}: {assigned:?}");
                }
            }

            input.members.iter_mut().zip(&assigned).for_each(|(member, slots)| member.1 = slots.clone());
            assert_eq!(moved(&assigned, &Assignor::Uniform.assign(&input)), 0, "seed {seed}");
        }
    }
}
