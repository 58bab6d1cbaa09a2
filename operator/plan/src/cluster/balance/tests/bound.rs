//! A lower bound on the bytes to copy. If replicas were divisible, the best plan would be a minimum-cost flow from
//! partitions through racks to brokers, where a byte costs one on a broker that does not have it yet.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use model::NodeId;

use super::{Brokers, Partitions};

const SOURCE: usize = 0;
const SINK: usize = 1;
/// The reward for a byte that counts towards a broker's minimum. It exceeds the cost of any path.
const GAIN: i64 = 1_000;

/// The fewest bytes to copy so that each broker is within its `shares` and partitions are spread over racks.
pub(super) fn bytes_min(partitions: &Partitions, brokers: &Brokers, shares: &[(u64, u64)]) -> u64 {
    // Partitions with the same replica set are merged.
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
        let partition = network.add_successor(SOURCE, bytes * replicas.len() as u64);
        for rack in &racks {
            let in_rack =
                network.add_successor(partition, bytes * replicas.len().div_ceil(racks.len()) as u64);
            for (broker, (id, _)) in (2..).zip(brokers).filter(|(_, (_, own))| own == rack) {
                let is_copy = !replicas.contains(id);
                copies.extend(is_copy.then_some(network.arcs.len()));
                network.connect(in_rack, broker, bytes, is_copy.into());
            }
        }
    }

    while network.augment() {}
    assert!(
        network.from[SOURCE].iter().all(|arc| network.arcs[*arc].capacity == 0),
        "the shares are too small"
    );

    copies.into_iter().map(|arc| network.arcs[arc ^ 1].capacity).sum()
}

struct Network {
    /// Each arc is followed by its residual arc.
    arcs: Vec<Arc>,
    /// The arcs that begin at each vertex.
    from: Vec<Vec<usize>>,
}

struct Arc {
    to: usize,
    capacity: u64,
    cost: i64,
}

impl Network {
    fn connect(&mut self, from: usize, to: usize, capacity: u64, cost: i64) {
        for (from, to, capacity, cost) in [(from, to, capacity, cost), (to, from, 0, -cost)] {
            self.from[from].push(self.arcs.len());
            self.arcs.push(Arc { to, capacity, cost });
        }
    }

    /// Adds a vertex that is reachable from `from` with this capacity at no cost.
    fn add_successor(&mut self, from: usize, capacity: u64) -> usize {
        self.from.push(Vec::new());
        self.connect(from, self.from.len() - 1, capacity, 0);
        self.from.len() - 1
    }

    /// Saturates the cheapest augmenting path. Returns whether there was one.
    fn augment(&mut self) -> bool {
        let mut costs = vec![i64::MAX; self.from.len()];
        let mut by = vec![None; self.from.len()];
        costs[SOURCE] = 0;

        let mut open = VecDeque::from([SOURCE]);
        while let Some(vertex) = open.pop_front() {
            for arc in &self.from[vertex] {
                let Arc { to, capacity, cost } = self.arcs[*arc];
                if capacity > 0 && costs[vertex] + cost < costs[to] {
                    costs[to] = costs[vertex] + cost;
                    by[to] = Some(*arc);
                    open.push_back(to);
                }
            }
        }

        let path: Vec<usize> = std::iter::successors(by[SINK], |arc| by[self.arcs[arc ^ 1].to]).collect();
        let Some(flow) = path.iter().map(|arc| self.arcs[*arc].capacity).min() else { return false };
        for arc in path {
            self.arcs[arc].capacity -= flow;
            self.arcs[arc ^ 1].capacity += flow;
        }
        true
    }
}
