//! Removes an instance, however far its boot got, and verifies that nothing is left.
//!
//! All processes are killed first, after which the kernel releases the nodes' namespaces, mounts and loop devices. That
//! leaves the host's bridge, veth pairs, routes, cgroups and files.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::os::fd::AsRawFd;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};

use super::cgroup::Cgroup;
use super::instance::Instance;
use super::{Kubernetes, network};
use crate::harness::{process, wait};

const LIMIT: Duration = Duration::from_secs(30);

/// Removes everything of `instance`, its directory last.
pub fn remove(instance: &Instance) -> Result<()> {
    let mut traces = Traces::left_by(instance);
    traces.note_namespaces()?;
    let cgroup = Cgroup::named(instance.record.slot.cgroup());
    cgroup.kill()?;
    cgroup.wait_empty()?;
    network::remove(instance.record.slot)?;
    cgroup.remove()?;
    unmount(instance.dir())?;

    let mut left = Vec::new();
    wait::until("the instance's resources to be released", LIMIT, || {
        left = traces.find()?;
        Ok(left.is_empty().then_some(()))
    })
    .with_context(|| format!("Kubernetes {} left: {}", instance.name(), left.join(", ")))?;
    fs::remove_dir_all(instance.dir()).with_context(|| instance.dir().display().to_string())
}

/// Waits until no loop device has a file below `dir`.
pub fn wait_no_loops(dir: &Path) -> Result<()> {
    wait::until("the loop devices to be detached", LIMIT, || Ok(loops(dir)?.is_empty().then_some(())))
}

/// Finds the kernel resources of an instance.
#[derive(Debug)]
pub struct Traces {
    instance: Instance,
    /// Network namespaces of its nodes and pods by their names, known only while its processes run. Each is kept open,
    /// because the kernel gives the name of a released namespace to the next new one, such as a pod's of another stage.
    namespaces: BTreeMap<PathBuf, File>,
}

impl Traces {
    pub fn left_by(instance: &Instance) -> Traces {
        Traces { instance: instance.clone(), namespaces: BTreeMap::new() }
    }

    /// Records the current network namespaces of its processes.
    pub fn note_namespaces(&mut self) -> Result<()> {
        let own = fs::read_link("/proc/self/ns/net")?;
        for id in self.processes() {
            // The process may have exited since it was listed.
            let Ok(namespace) = File::open(format!("/proc/{id}/ns/net")) else { continue };

            let name = fs::read_link(format!("/proc/self/fd/{}", namespace.as_raw_fd()))?;
            if name != own {
                self.namespaces.insert(name, namespace);
            }
        }
        Ok(())
    }

    /// The resources that exist now, each as its kind and name.
    pub fn find(&self) -> Result<Vec<String>> {
        let slot = self.instance.record.slot;
        let mut found = Vec::new();
        found.extend(self.processes().iter().map(|id| format!("process {id}")));
        found.extend(self.mounts().iter().map(|target| format!("mount {target}")));
        found.extend(loops(self.instance.dir())?.iter().map(|device| format!("loop {}", device.display())));
        found.extend(network::links(slot)?.iter().map(|link| format!("link {link}")));
        found.extend(network::routes(slot)?.iter().map(|route| format!("route {route}")));

        let cgroups = Cgroup::named(slot.cgroup()).dirs()?;
        found.extend(cgroups.iter().map(|dir| format!("cgroup {}", dir.display())));
        let is_known = |namespace: &PathBuf| self.namespaces.contains_key(namespace);
        let namespaces: BTreeSet<PathBuf> = all_processes()
            .filter_map(|id| fs::read_link(format!("/proc/{id}/ns/net")).ok())
            .filter(is_known)
            .collect();
        found.extend(namespaces.iter().map(|namespace| format!("namespace {}", namespace.display())));
        Ok(found)
    }

    /// The processes in its cgroups, in any hierarchy.
    fn processes(&self) -> Vec<u32> {
        let below = format!("/{}/", self.instance.record.slot.cgroup());
        let is_ours = |id: &u32| {
            fs::read_to_string(format!("/proc/{id}/cgroup")).is_ok_and(|text| text.contains(&below))
        };
        all_processes().filter(is_ours).collect()
    }

    /// Mounts below its directory or of files there, in any namespace.
    fn mounts(&self) -> BTreeSet<String> {
        let below = format!("{}/", self.instance.dir().display());
        let mut seen = BTreeSet::new();
        let mut found = BTreeSet::new();
        for id in all_processes() {
            let Ok(namespace) = fs::read_link(format!("/proc/{id}/ns/mnt")) else { continue };
            if !seen.insert(namespace) {
                continue;
            }
            let Ok(mounts) = fs::read_to_string(format!("/proc/{id}/mountinfo")) else { continue };
            let ours = mounts.lines().filter(|line| line.contains(&below));
            found.extend(ours.filter_map(|line| line.split(' ').nth(4)).map(str::to_owned));
        }
        found
    }
}

/// Loop devices with a file below `dir`.
fn loops(dir: &Path) -> Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for entry in fs::read_dir("/sys/block")? {
        let path = entry?.path();
        let Ok(file) = fs::read_to_string(path.join("loop/backing_file")) else { continue };
        if Path::new(file.trim_end()).starts_with(dir) {
            found.push(path);
        }
    }
    Ok(found)
}

/// Lazily unmounts the host's mounts below `dir`, innermost first.
fn unmount(dir: &Path) -> Result<()> {
    let mounts = fs::read_to_string("/proc/self/mounts")?;
    let targets = mounts.lines().filter_map(|line| line.split(' ').nth(1));
    let ours: Vec<&str> = targets.filter(|target| Path::new(target).starts_with(dir)).collect();
    for target in ours.iter().rev() {
        let mut umount = Command::new("umount");
        umount.args(["--lazy", target]);
        process::run("umount", &mut umount, LIMIT)?.success("umount")?;
    }
    Ok(())
}

fn all_processes() -> impl Iterator<Item = u32> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok())
}

/// Removes an instance and checks that nothing is left. It must have had a resource of each of these kinds.
pub fn down(kubernetes: Kubernetes, kinds: &[&str]) -> Result<()> {
    let traces = traces_of(&kubernetes.instance, kinds)?;
    let instance = kubernetes.instance.clone();
    let started = Instant::now();
    kubernetes.down()?;
    println!("  removed in {:.1} s", started.elapsed().as_secs_f64());
    ensure!(!instance.dir().exists() && !instance.log().exists(), "files are left");
    check_gone(&traces)
}

/// The resources of an instance. Fails unless there is one of each of these kinds.
pub fn traces_of(instance: &Instance, kinds: &[&str]) -> Result<Traces> {
    let mut traces = Traces::left_by(instance);
    traces.note_namespaces()?;
    let found = traces.find()?;
    for kind in kinds {
        ensure!(found.iter().any(|trace| trace.starts_with(kind)), "no {kind} among {found:?}");
    }
    Ok(traces)
}

pub fn check_gone(traces: &Traces) -> Result<()> {
    let left = traces.find()?;
    ensure!(left.is_empty(), "left: {}", left.join(", "));
    Ok(())
}
