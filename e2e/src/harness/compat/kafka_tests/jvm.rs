//! The JVMs that run the tests. Each has a network namespace of its own, with only a loopback interface.

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hasher};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Result, ensure};
use serde_json::json;

use super::list::Class;
use crate::harness::broker::Kind;
use crate::harness::broker::kafka::Kafka;
use crate::harness::cache;
use crate::harness::compat::Selection;
use crate::harness::context::Context;
use crate::harness::process::{self, Process};
use crate::harness::toolchains::require;

/// The tests mostly wait, so many more classes run at a time than there are cores.
const LANE_COUNT_DEFAULT: usize = 12;
/// An exclusive class needs a whole JVM, which costs as much as several lanes of a shared one.
const LANES_PER_EXCLUSIVE_JVM: usize = 3;
const BUILD_LIMIT: Duration = Duration::from_secs(300);
const RUN_LIMIT: Duration = Duration::from_secs(4 * 3_600);

/// What the JVMs of one run have in common.
pub struct Jvms<'a> {
    context: &'a Context,
    selection: &'a Selection,
    results_dir: &'a Path,
    class_path: String,
    /// `ottla-broker`, unless Kafka's own broker runs.
    program: Option<PathBuf>,
    build: String,
}

impl<'a> Jvms<'a> {
    /// Fetches Kafka's tests, and compiles the runner in `sources`.
    pub fn prepare(
        context: &'a Context,
        sources: &Path,
        results_dir: &'a Path,
        selection: &'a Selection,
    ) -> Result<Self> {
        require::root()?;
        require::namespace_tools()?;
        let jars = Kafka::fetch("kafka-tests-jars", &sources.join("pom.xml"))?.class_path();
        let compiled = compile(&sources.join("src"), &jars)?;

        let mut dirs = vec![compiled.join("harness"), compiled.join("runner"), sources.join("resources")];
        let mut program = None;
        let mut hasher = DefaultHasher::new();
        if context.broker_kind() == Kind::Ottla {
            let broker = context.broker()?;
            hasher.write(&std::fs::read(&broker)?);
            program = Some(broker);
            dirs.push(compiled.join("servers"));
        }

        let class_path = format!("{}:{jars}", std::env::join_paths(dirs)?.display());
        let build = format!("{:016x}", hasher.finish());
        Ok(Self { context, selection, results_dir, class_path, program, build })
    }

    /// A hash of the broker under test.
    pub fn build(&self) -> &str {
        &self.build
    }

    /// Runs the tests of `classes`, except the `settled` ones.
    pub fn run(&self, classes: &[Class], settled: &BTreeSet<&str>) -> Result<()> {
        let (exclusive, concurrent): (Vec<&Class>, Vec<&Class>) =
            classes.iter().partition(|class| class.is_exclusive);
        let lane_count = self.selection.lanes.map_or(LANE_COUNT_DEFAULT, usize::from);

        let mut jvms = Vec::new();
        if !concurrent.is_empty() {
            jvms.push(self.start(&concurrent, lane_count, settled)?);
        }
        let jvm_count = lane_count.div_ceil(LANES_PER_EXCLUSIVE_JVM).min(exclusive.len());
        for index in 0..jvm_count {
            let share: Vec<&Class> = exclusive.iter().copied().skip(index).step_by(jvm_count).collect();
            jvms.push(self.start(&share, 1, settled)?);
        }

        for mut jvm in jvms {
            let status = jvm.wait(RUN_LIMIT)?;
            let log = std::fs::read(jvm.log())?;
            let tail = process::tail(&String::from_utf8_lossy(&log), 30);
            ensure!(status.success(), "a JVM of Kafka's tests ended with {status}:\n{tail}");
        }
        Ok(())
    }

    fn start(&self, classes: &[&Class], lane_count: usize, settled: &BTreeSet<&str>) -> Result<Process> {
        let dir = self.context.scratch("jvm")?;
        let job = json!({
            "selectors": classes.iter().map(|class| class.selector()).collect::<Vec<_>>(),
            "laneCount": lane_count,
            "settled": settled,
            "program": self.program,
            "build": self.build,
            "directory": self.results_dir,
            "keepsGoing": self.selection.keep_going,
        });
        std::fs::write(dir.join("job.json"), job.to_string())?;

        // With this file, the JVM makes no DNS queries.
        let host_name = std::fs::read_to_string("/proc/sys/kernel/hostname")?;
        std::fs::write(dir.join("hosts"), format!("127.0.0.1 localhost {host_name}"))?;

        let mut command = Command::new("unshare");
        command.current_dir(&dir);
        command.args(["--net", "sh", "-c", r#"ip link set lo up && exec "$@""#, "sh", "java"]);
        command.args(["-XX:TieredStopAtLevel=1", "-XX:ReservedCodeCacheSize=200m", "-XX:+UseSerialGC"]);
        command.arg(format!("-Xmx{}m", 700 + 150 * lane_count));
        // A signal ends the JVM at once, before it can report the interrupted tests as failed.
        command.arg("-Xrs");
        command.arg("--add-opens=java.security.jgss/sun.security.krb5=ALL-UNNAMED");
        command.args(["-Djdk.net.hosts.file=hosts", "-Dlog4j2.configurationFile=log4j2.properties"]);
        command.arg(format!("-Djava.io.tmpdir={}", dir.display()));
        command.args(["-cp", &self.class_path, "kafkatests.Runner", "job.json"]);
        Process::spawn("Kafka's tests", &mut command, &dir.join("log"))
    }
}

/// Returns a directory with the runner's classes in `runner`, and Kafka's patched ones in `harness` and `servers`.
fn compile(source_dir: &Path, jars: &str) -> Result<PathBuf> {
    let mut sources = BTreeSet::new();
    for entry in std::fs::read_dir(source_dir)? {
        sources.insert(entry?.path());
    }
    let text: String = sources.iter().map(std::fs::read_to_string).collect::<Result<_, _>>()?;

    cache::product("kafka-tests-classes", &[&text, jars], |dir| {
        let mut javac = Command::new("javac");
        javac.current_dir(dir).args(["-proc:none", "-cp", jars, "-d", "runner"]).args(&sources);
        process::run("javac", &mut javac, BUILD_LIMIT)?.success("javac")?;

        let mut java = Command::new("java");
        java.current_dir(dir).args(["-cp", &format!("runner:{jars}")]);
        java.args(["kafkatests.Patches", "harness", "servers"]);
        process::run("Patches", &mut java, BUILD_LIMIT)?.success("Patches").map(drop)
    })
}
