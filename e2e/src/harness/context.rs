//! The context of every stage: the workspace, a scratch directory, and the built programs.

use std::fs::{File, TryLockError};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;
use std::time::Duration;

use anyhow::{Context as _, Result};
use serde::{Deserialize, Serialize};
use tempfile::TempDir;

use super::broker::Kind;
use super::process;
use super::programs::{Build, PROGRAMS};
use crate::harness::broker::kafka::Kafka;

/// How thoroughly stages check.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Depth {
    #[default]
    Standard,
    /// `--full`: all scenarios and larger counts, within about 20 minutes a stage.
    Full,
    /// `--soak`: counts that take hours.
    Soak,
}

/// The environment of a run. Dropping it deletes the scratch directory.
#[derive(Debug)]
pub struct Context {
    root: PathBuf,
    scratch: TempDir,
    depth: Depth,
    /// More options for the JVMs of Apache Kafka's brokers.
    pub kafka_options: &'static [&'static str],
    build: Build,
    broker_kind: Kind,
    /// A directory of prebuilt programs, if one was given.
    programs: Option<PathBuf>,
    /// Our programs, copied here so that a later build does not replace them under a running test.
    bin: PathBuf,
    kafka: OnceLock<Kafka>,
}

/// What another process needs to run a stage of the same run, with the same programs.
#[derive(Serialize, Deserialize)]
pub struct RunSettings {
    depth: Depth,
    build: Build,
    broker_kind: Kind,
    programs: Option<PathBuf>,
    bin: PathBuf,
}

impl Context {
    /// `programs` is a directory from which our programs are taken instead of being built.
    pub fn new(build: Build, programs: Option<PathBuf>) -> Result<Context> {
        let root = workspace()?;
        let scratch = tempfile::Builder::new().prefix("ottla-e2e-").tempdir()?;
        process::remove_on_signal(scratch.path());

        let bin = scratch.path().join("bin");
        std::fs::create_dir(&bin)?;
        let depth = Depth::Standard;
        let broker_kind = Kind::Ottla;
        Ok(Context {
            root,
            scratch,
            depth,
            kafka_options: &[],
            build,
            broker_kind,
            programs,
            bin,
            kafka: OnceLock::new(),
        })
    }

    pub fn from_settings(settings: RunSettings) -> Result<Context> {
        let RunSettings { depth, build, broker_kind, programs, bin } = settings;
        Ok(Context { depth, broker_kind, bin, ..Context::new(build, programs)? })
    }

    pub fn settings(&self) -> RunSettings {
        RunSettings {
            depth: self.depth,
            build: self.build,
            broker_kind: self.broker_kind,
            programs: self.programs.clone(),
            bin: self.bin.clone(),
        }
    }

    pub fn with_kafka_options(self, kafka_options: &'static [&'static str]) -> Context {
        Context { kafka_options, ..self }
    }

    pub fn with_depth(self, depth: Depth) -> Context {
        Context { depth, ..self }
    }

    /// Selects the broker under test.
    pub fn with_broker(self, broker_kind: Kind) -> Context {
        Context { broker_kind, ..self }
    }

    /// The workspace's directory.
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// A new, empty directory named after `purpose`, removed at the end of the run.
    pub fn scratch(&self, purpose: &str) -> Result<PathBuf> {
        Ok(tempfile::Builder::new().prefix(&format!("{purpose}-")).tempdir_in(self.scratch.path())?.keep())
    }

    /// Whether the run has `--full` or `--soak`.
    pub fn full(&self) -> bool {
        self.depth >= Depth::Full
    }

    /// The value for this run's depth.
    pub fn by_depth<T>(&self, standard: T, full: T, soak: T) -> T {
        match self.depth {
            Depth::Standard => standard,
            Depth::Full => full,
            Depth::Soak => soak,
        }
    }

    /// How our programs are built.
    pub fn build(&self) -> Build {
        self.build
    }

    /// Whether our programs are taken from a directory instead of being built.
    pub fn has_prebuilt_programs(&self) -> bool {
        self.programs.is_some()
    }

    /// The broker under test: Ottla, or Apache Kafka to validate a check.
    pub fn broker_kind(&self) -> Kind {
        self.broker_kind
    }

    /// `cargo` in the workspace.
    pub fn cargo(&self, arguments: &[&str]) -> Command {
        let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
        cargo.current_dir(&self.root).args(arguments);
        // `cargo run` set these for us. Build scripts that watch them would rerun whenever builds alternate between this
        // program and a shell.
        for (name, _) in std::env::vars_os() {
            if ["CARGO_PKG_", "CARGO_MANIFEST_"]
                .iter()
                .any(|prefix| name.to_string_lossy().starts_with(prefix))
            {
                cargo.env_remove(name);
            }
        }
        cargo
    }

    /// The output of `cargo metadata --no-deps`.
    pub fn metadata(&self) -> Result<serde_json::Value> {
        let mut cargo = self.cargo(&["metadata", "--format-version", "1", "--no-deps", "--offline"]);
        let output =
            process::run("cargo metadata", &mut cargo, Duration::from_secs(60))?.success("cargo metadata")?;
        Ok(serde_json::from_str(&output.stdout)?)
    }

    /// `ottla-broker`, built at the first call.
    pub fn broker(&self) -> Result<PathBuf> {
        self.program("ottla-broker")
    }

    /// `ottla`, built at the first call.
    pub fn cli(&self) -> Result<PathBuf> {
        self.program("ottla")
    }

    /// `ottla-agent`, built at the first call.
    pub fn agent(&self) -> Result<PathBuf> {
        self.program("ottla-agent")
    }

    /// `ottla-mirror`, built at the first call.
    pub fn mirror(&self) -> Result<PathBuf> {
        self.program("ottla-mirror")
    }

    /// `ottla-registry`, built at the first call.
    pub fn registry(&self) -> Result<PathBuf> {
        self.program("ottla-registry")
    }

    /// `ottla-operator`, built at the first call.
    pub fn operator(&self) -> Result<PathBuf> {
        self.program("ottla-operator")
    }

    /// All released programs.
    pub fn programs(&self) -> Result<Vec<PathBuf>> {
        self.programs_named(&PROGRAMS.map(|(name, _)| name))
    }

    /// The directory of [`Context::programs`].
    pub fn programs_dir(&self) -> Result<&Path> {
        self.programs()?;
        Ok(&self.bin)
    }

    /// Apache Kafka, fetched at the first call.
    pub fn kafka(&self) -> Result<&Kafka> {
        if let Some(kafka) = self.kafka.get() {
            return Ok(kafka);
        }
        let kafka = Kafka::prepare(self)?;
        Ok(self.kafka.get_or_init(|| kafka))
    }

    /// Locks the target directory for the rest of this run. Clones that share it would otherwise test each other's
    /// programs, which have the same paths.
    pub fn hold_target_directory(&self) -> Result<()> {
        if std::env::var_os("OTTLA_TARGET_HELD").is_some() {
            return Ok(()); // .ci/run holds the lock
        }

        let target = self.target_directory()?;
        std::fs::create_dir_all(&target)?;
        let lock = File::create(target.join(".ottla-run.lock"))?;
        if let Err(TryLockError::WouldBlock) = lock.try_lock() {
            println!("waiting: another run uses {}", target.display());
        }

        lock.lock().with_context(|| format!("cannot lock {}", target.display()))?;
        // This run invalidates the modification times of the copy that .ci/copy-sources made.
        match std::fs::remove_file(target.join(".ottla-sources")) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => return Err(error.into()),
            _ => {}
        }

        // Hold the lock until this process exits.
        std::mem::forget(lock);
        Ok(())
    }

    /// Cargo's target directory.
    pub fn target_directory(&self) -> Result<PathBuf> {
        Ok(self.metadata()?["target_directory"].as_str().context("no target directory")?.into())
    }

    /// The named programs, side by side. Those that this run has not used yet are built together.
    pub fn programs_named(&self, names: &[&str]) -> Result<Vec<PathBuf>> {
        self.programs_of(self.build, names)
    }

    /// Like [`Context::programs_named`], from another build. The rest of the run uses these programs too.
    pub fn programs_of(&self, build: Build, names: &[&str]) -> Result<Vec<PathBuf>> {
        // A stage in another process may be copying one of them.
        let lock = File::open(&self.bin)?;
        lock.lock().with_context(|| format!("cannot lock {}", self.bin.display()))?;

        let missing: Vec<&str> = names.iter().copied().filter(|name| !self.bin.join(name).exists()).collect();
        if !missing.is_empty() {
            let from = match &self.programs {
                Some(dir) => dir.clone(),
                None => build.run(self, &missing)?,
            };
            for name in missing {
                let source = from.join(name);
                std::fs::copy(&source, self.bin.join(name)).with_context(|| source.display().to_string())?;
            }
        }
        Ok(names.iter().map(|name| self.bin.join(name)).collect())
    }

    fn program(&self, name: &str) -> Result<PathBuf> {
        self.programs_named(&[name])?;
        Ok(self.bin.join(name))
    }
}

/// The workspace in which cargo runs this program, or else the one around the current directory. The build-time path is
/// of no use, because clones may share a target directory.
fn workspace() -> Result<PathBuf> {
    let start = match std::env::var_os("CARGO_MANIFEST_DIR") {
        Some(crate_dir) => PathBuf::from(crate_dir),
        None => std::env::current_dir()?,
    };
    let is_ours = |dir: &&Path| dir.join("e2e/Cargo.toml").exists() && dir.join("Cargo.toml").exists();
    let root = start.ancestors().find(is_ours);
    Ok(root.with_context(|| format!("{} is not in a workspace of Ottla", start.display()))?.to_owned())
}
