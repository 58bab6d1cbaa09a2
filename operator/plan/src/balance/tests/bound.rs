//! What must be copied at least. If replicas could be cut into bytes, the best plan would be a flow of minimum cost: from the
//! partitions through the racks to the brokers, where a byte costs one on a broker that does not have it.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use model::NodeId;

use super::{Brokers, Partitions};

const SOURCE: usize = 0;
const SINK: usize = 1;
/// What is gained by a byte that a broker must have: more than any way to it costs.
const GAIN: i64 = 1_000;

/// The fewest bytes that give each broker between the least and the most of `shares`, with partitions spread over racks.
pub(super) fn bytes_min(partitions: &Partitions, brokers: &Brokers, shares: &[(u64, u64)]) -> u64 {
    // Partitions on the same brokers are one.
    let mut sizes: BTreeMap<BTreeSet<NodeId>, u64> = BTreeMap::new();
    for placed in partitions.values() {
        *sizes.entry(placed.replicas.iter().copied().collect()).or_default() += placed.bytes;
    }
    let racks: BTreeSet<&Option<String>> = brokers.values().collect();
    let mut network = Network { arcs: Vec::new(), from: vec![Vec::new(); 2 + brokers.len()] };
    let mut copies = Vec::new();
    for (broker, (least, most)) in (2..).zip(shares) {
        network.connect(broker, SINK, *least, -GAIN);
        network.connect(broker, SINK, most - least, 0);
    }
    for (replicas, bytes) in sizes {
        let partition = network.follow(SOURCE, bytes * replicas.len() as u64);
        for rack in &racks {
            let in_rack = network.follow(partition, bytes * replicas.len().div_ceil(racks.len()) as u64);
            for (broker, (id, _)) in (2..).zip(brokers).filter(|(_, (_, own))| own == rack) {
                let is_copy = !replicas.contains(id);
                copies.extend(is_copy.then_some(network.arcs.len()));
                network.connect(in_rack, broker, bytes, is_copy.into());
            }
        }
    }
    while network.augment() {}
    assert!(network.from[SOURCE].iter().all(|arc| network.arcs[*arc].room == 0), "the shares are too small");
    copies.into_iter().map(|arc| network.arcs[arc ^ 1].room).sum()
}

struct Network {
    /// Each is followed by the one that takes its flow back.
    arcs: Vec<Arc>,
    /// The arcs that begin at each vertex.
    from: Vec<Vec<usize>>,
}

struct Arc {
    to: usize,
    room: u64,
    cost: i64,
}

impl Network {
    fn connect(&mut self, from: usize, to: usize, room: u64, cost: i64) {
        for (from, to, room, cost) in [(from, to, room, cost), (to, from, 0, -cost)] {
            self.from[from].push(self.arcs.len());
            self.arcs.push(Arc { to, room, cost });
        }
    }

    /// A new vertex that so much can get to for nothing.
    fn follow(&mut self, from: usize, room: u64) -> usize {
        self.from.push(Vec::new());
        self.connect(from, self.from.len() - 1, room, 0);
        self.from.len() - 1
    }

    /// Fills the cheapest way that has room, if there is one.
    fn augment(&mut self) -> bool {
        let (mut costs, mut by) = (vec![i64::MAX; self.from.len()], vec![None; self.from.len()]);
        costs[SOURCE] = 0;
        let mut open = VecDeque::from([SOURCE]);
        while let Some(vertex) = open.pop_front() {
            for arc in &self.from[vertex] {
                let Arc { to, room, cost } = self.arcs[*arc];
                if room > 0 && costs[vertex] + cost < costs[to] {
                    (costs[to], by[to]) = (costs[vertex] + cost, Some(*arc));
                    open.push_back(to);
                }
            }
        }
        let way: Vec<usize> = std::iter::successors(by[SINK], |arc| by[self.arcs[arc ^ 1].to]).collect();
        let Some(flow) = way.iter().map(|arc| self.arcs[*arc].room).min() else { return false };
        for arc in way {
            self.arcs[arc].room -= flow;
            self.arcs[arc ^ 1].room += flow;
        }
        true
    }
}
