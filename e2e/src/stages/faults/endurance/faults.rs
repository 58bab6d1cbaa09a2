//! The faults of the stage, and their order.

use std::time::Duration;

use anyhow::{Result, ensure};
use fastrand::Rng;
use rustix::process::Signal;

use super::readings::{Container, MIRROR, OPERATOR, REGISTRY, STANDBY_BROKER};
use crate::harness::lab::{LIMIT, Lab, status, text};
use crate::harness::shop::Shop;
use crate::harness::wait::eventually_within;

/// How long a fault lasts. That is longer than a broker's session, and shorter than the clients' timeouts.
const OUTAGE: Duration = Duration::from_secs(15);
/// The kubelet delays a repeated restart, and on busy cores a Connect worker then needs minutes to start.
const RESTART_LIMIT: Duration = Duration::from_secs(360);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    KillOperator,
    KillMirrorWorker,
    KillRegistry,
    KillStandby,
    /// Kills every process of a Kubernetes node.
    StopNode,
    KillBroker,
    KillAgent,
    KillConnectWorker,
    FreezeBroker,
    DeletePod,
    LoseVolume,
    DisconnectNode,
    StopBucket,
}

/// These restart processes that are measured later.
const ONLY_IN_WARM_UP: [Fault; 5] =
    [Fault::KillOperator, Fault::KillMirrorWorker, Fault::KillRegistry, Fault::KillStandby, Fault::StopNode];
const AT_ANY_TIME: [Fault; 8] = [
    Fault::KillBroker,
    Fault::KillAgent,
    Fault::KillConnectWorker,
    Fault::FreezeBroker,
    Fault::DeletePod,
    Fault::LoseVolume,
    Fault::DisconnectNode,
    Fault::StopBucket,
];

/// One fault for each minute. They are shuffled instead of drawn, so that every run has each kind.
pub fn schedule(random: &mut Rng, warm_up_count: usize, minute_count: usize) -> Vec<Fault> {
    let mut faults = ONLY_IN_WARM_UP.to_vec();
    while faults.len() < minute_count {
        let mut round = AT_ANY_TIME;
        random.shuffle(&mut round);
        faults.extend(round);
    }

    faults.truncate(minute_count);
    random.shuffle(&mut faults[..warm_up_count]);
    faults
}

/// Returns when the fault is over.
pub fn inject(shop: &mut Shop, fault: Fault, random: &mut Rng) -> Result<()> {
    let lab = shop.lab;

    // Node 0 is measured.
    let pod_name = format!("main-nodes-{}", random.u8(1..=2));
    let pods = format!("statefulset.kubernetes.io/pod-name={pod_name}");
    let broker = Container { pods: &pods, name: "broker" };

    match fault {
        Fault::KillOperator => kill(lab, OPERATOR),
        Fault::KillMirrorWorker => kill(lab, MIRROR),
        Fault::KillRegistry => kill(lab, REGISTRY),
        Fault::KillStandby => kill(lab, STANDBY_BROKER),
        Fault::StopNode => stop_node(lab, broker),
        Fault::KillBroker => kill(lab, broker),
        Fault::KillAgent => kill(lab, Container { name: "agent", ..broker }),
        Fault::KillConnectWorker => {
            kill(lab, Container { pods: "ottla.dev/connect=workers", name: "connect" })
        }
        Fault::FreezeBroker => freeze(lab, broker),
        Fault::DeletePod => {
            until_restarted(lab, broker, || lab.kubectl(&["delete", "pod", &pod_name]).map(drop))
        }
        Fault::LoseVolume => shop.lose_volume(&pod_name),
        Fault::DisconnectNode => disconnect_node(lab, random),
        Fault::StopBucket => {
            shop.minio.stop()?;
            std::thread::sleep(OUTAGE);
            shop.minio.restart()
        }
    }
}

fn kill(lab: &Lab, container: Container) -> Result<()> {
    until_restarted(lab, container, || lab.kill(&container.pod(lab)?, container.name))
}

fn stop_node(lab: &Lab, broker: Container) -> Result<()> {
    let node = lab.kubernetes.node(text(&broker.pod(lab)?, "/spec/nodeName"));
    until_restarted(lab, broker, || {
        node.stop()?;
        node.start()?;
        node.wait_ready(/* ready */ true, LIMIT)
    })
}

fn freeze(lab: &Lab, container: Container) -> Result<()> {
    let process = container.process(lab)?;
    process.signal(Signal::STOP)?;
    std::thread::sleep(OUTAGE);
    process.signal(Signal::CONT)
}

/// Spares the operator's node, because the operator exits when it cannot renew its lease.
fn disconnect_node(lab: &Lab, random: &mut Rng) -> Result<()> {
    let operator = lab.operator()?;
    let mut nodes = vec!["node-1", "node-2", "node-3"];
    nodes.retain(|node| *node != text(&operator, "/spec/nodeName"));

    let node = lab.kubernetes.node(nodes[random.usize(..nodes.len())]);
    node.disconnect()?;
    std::thread::sleep(OUTAGE);
    node.reconnect()
}

/// Runs `terminate`, and waits until another container is ready in the place of this one.
fn until_restarted(lab: &Lab, container: Container, terminate: impl FnOnce() -> Result<()>) -> Result<()> {
    let current = || status(&container.pod(lab)?, container.name).cloned();
    let before = current()?;
    terminate()?;

    eventually_within(&format!("{} to restart", container.name), RESTART_LIMIT, || {
        let now = current()?;
        ensure!(now["containerID"] != before["containerID"] && now["ready"] == true, "its status is {now}");
        Ok(())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_run_has_each_fault_and_spares_the_measured_processes_after_the_warm_up() {
        for seed in 0..100 {
            let faults = schedule(&mut Rng::with_seed(seed), 10, 30);
            let (warm_up, measured) = faults.split_at(10);

            assert_eq!(measured.len(), 20);
            assert!(ONLY_IN_WARM_UP.iter().all(|fault| warm_up.contains(fault) && !measured.contains(fault)));
            assert!(AT_ANY_TIME.iter().all(|fault| measured.contains(fault)));
        }
    }
}
