//! The commands of `ottla-e2e`, and their options.

use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Result;
use clap::{Parser, Subcommand};

use crate::benchmarks::{self, fleet};
use crate::harness::broker::Kind;
use crate::harness::context::{Context, Depth};
use crate::harness::packaging::{dist, image, index, schemas};
use crate::harness::programs::Build;
use crate::harness::{compat, kubernetes, process, timing};
use crate::{demo, stages};

#[derive(Debug, Parser)]
#[command(name = "ottla-e2e", about = "End-to-end checks of Ottla", version)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
    /// Take `ottla` and `ottla-broker` from this directory instead of building them
    #[arg(long, global = true, value_name = "DIR")]
    programs: Option<PathBuf>,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run the checks; the last line says how many passed and failed
    Verify {
        /// Stages to run; the gate when none is named
        stages: Vec<String>,
        /// Run every stage, not only the gate
        #[arg(long, conflicts_with = "stages")]
        all: bool,
        /// Leave out this stage; may be repeated
        #[arg(long, value_name = "STAGE")]
        skip: Vec<String>,
        /// All scenarios and larger counts, up to about 20 minutes a stage; every stage when none is named
        #[arg(long)]
        full: bool,
        /// Like --full, with counts that take hours
        #[arg(long)]
        soak: bool,
        /// Test the fully optimised programs that are released
        #[arg(long)]
        release: bool,
        /// How many stages run at once, each in its own network namespace [default: 2 as root, otherwise 1]
        #[arg(long, short, value_name = "COUNT")]
        jobs: Option<NonZeroUsize>,
        /// Only list the stages
        #[arg(long)]
        list: bool,
        /// The broker to test; `kafka` validates the checks themselves
        #[arg(long, value_enum, default_value_t = Kind::Ottla)]
        broker: Kind,
    },
    /// Start the quickstart, produce and consume a million records, and report the timings
    Demo {
        /// Keep the cluster running until Ctrl-C
        #[arg(long)]
        keep: bool,
        /// Run on the Kubernetes cluster of the current kubeconfig, or boot one
        #[arg(long)]
        kubernetes: bool,
        /// Ottla's image, in a registry that the cluster can reach
        #[arg(long, requires = "kubernetes", value_name = "REGISTRY/NAME:TAG")]
        image: Option<String>,
    },
    /// Measure Ottla and Apache Kafka side by side
    Bench {
        /// Names or numbers of cases, or names of parts; all when none is named
        cases: Vec<String>,
        /// How often each case runs on each broker [default: 3 for `recovery`, otherwise 1]
        #[arg(long)]
        rounds: Option<usize>,
        /// Measure only this broker
        #[arg(long, value_enum, conflicts_with_all = ["write", "stage"])]
        only: Option<Kind>,
        /// Divide the load by this, for a quick run
        #[arg(long, default_value_t = 1)]
        divisor: u64,
        /// Write the results to `docs/reference/benchmarks.md`, and to the README and its chart
        #[arg(long)]
        write: bool,
        /// Measure the broker of `cargo profiling`, which is quick to build again after an edit
        #[arg(long, conflicts_with_all = ["write", "stage"])]
        profiling: bool,
        /// Instead of cases, run this stage of `verify` with the released programs and print its timings
        #[arg(long, value_name = "STAGE", conflicts_with_all = ["cases", "rounds", "divisor", "write"])]
        stage: Vec<String>,
    },
    /// Measure one operator with many clusters and topics
    Fleet(fleet::Size),
    /// Run other projects' test suites
    Compat {
        /// Suites to run; all when none is named
        suites: Vec<String>,
        /// The broker to test; `kafka` validates the suites and their lists
        #[arg(long, value_enum, default_value_t = Kind::Ottla)]
        broker: Kind,
        /// Write the results to `e2e/compat/SCORES.md`
        #[arg(long)]
        write_scores: bool,
        /// Run the complete suites, with both group protocols, SASL and TLS
        #[arg(long, visible_alias = "full")]
        soak: bool,
        #[command(flatten)]
        selection: compat::Selection,
    },
    /// Write the container image with all of Ottla's programs, for `docker load`, `skopeo copy` and `ctr images import`
    Image {
        #[arg(long, value_name = "FILE", default_value = "ottla-image.tar")]
        output: PathBuf,
        /// Its name in a registry; docker.io/library/ottla:VERSION by default
        #[arg(long)]
        reference: Option<String>,
        /// Build nothing, and merge these archives of different architectures into one multi-platform image
        #[arg(long, value_name = "ARCHIVE", num_args = 1..)]
        merge: Vec<PathBuf>,
        /// Write an image for tests, as the stages do: the dev build with its shared libraries, and no size limit
        #[arg(long, conflicts_with = "merge")]
        dev: bool,
    },
    /// Write a release: a tarball of the static programs, the image, the packaged chart, JSON Schemas, and their checksums
    Dist {
        /// The directory to write to
        #[arg(long, value_name = "DIR", default_value = "dist")]
        output: PathBuf,
    },
    /// Write the JSON Schemas of the resources, for editors and kubeconform
    Schemas {
        /// The directory to write to
        #[arg(long, value_name = "DIR", default_value = "dist/schemas")]
        output: PathBuf,
    },
    /// Manage a Kubernetes cluster on this machine
    Kubernetes {
        #[command(subcommand)]
        command: kubernetes::Command,
    },
    /// Run one stage beside others; started by `verify`
    #[command(hide = true)]
    IsolatedStage { name: String, dir: PathBuf },
    /// Clean up after a run when it exits; started by every run
    #[command(hide = true)]
    Guard,
}

pub fn main() -> ExitCode {
    match run(Arguments::parse()) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn run(Arguments { command, programs }: Arguments) -> Result<bool> {
    if !matches!(command, Command::Guard) {
        process::start_guard()?;
        // A Kubernetes supervisor handles signals itself, because it has more than processes to remove.
        if !matches!(command, Command::Kubernetes { command: kubernetes::Command::Supervise { .. } }) {
            process::terminate_all_on_signals()?;
        }
    }
    match command {
        Command::Guard => {
            process::guard();
            Ok(true)
        }
        Command::Demo { keep, kubernetes, image } => {
            let context = Context::new(Build::Dev, programs)?;
            if kubernetes {
                demo::kubernetes::run(&context, image.as_deref(), keep)?
            } else {
                demo::run(&context, keep)?
            }
            Ok(true)
        }
        Command::Kubernetes { command } => {
            kubernetes::command(command, || Context::new(Build::Dev, programs))?;
            Ok(true)
        }
        Command::Verify { list: true, .. } => {
            stages::list();
            Ok(true)
        }
        Command::Verify { stages, all, skip, full, soak, release, jobs, broker, .. } => {
            let stages = stages::select(&stages, all || full || soak, &skip)?;
            let depth = match (soak, full) {
                (true, _) => Depth::Soak,
                (false, true) => Depth::Full,
                (false, false) => Depth::Standard,
            };
            let build = if release { Build::Release } else { Build::Dev };
            let context = Context::new(build, programs)?.with_depth(depth).with_broker(broker);
            context.hold_target_directory()?;
            stages::verify(&context, &stages, jobs)
        }
        Command::IsolatedStage { name, dir } => {
            stages::run_isolated(name, &dir)?;
            Ok(true)
        }
        Command::Bench { stage, .. } if !stage.is_empty() => {
            let stages = stages::select(&stage, false, &[])?;
            let context = Context::new(Build::Release, programs)?.with_depth(Depth::Full);
            let passed = stages::verify(&context, &stages, NonZeroUsize::new(1))?;
            println!("\n{}", timing::table());
            Ok(passed)
        }
        Command::Bench { cases, rounds, only, divisor, write, profiling, .. } => {
            let scale =
                benchmarks::Scale { rounds: rounds.map(|rounds| rounds.max(1)), divisor: divisor.max(1) };
            let build = if profiling { Build::Profiling } else { Build::Release };
            benchmarks::run(
                &Context::new(build, programs)?
                    .with_depth(Depth::Full)
                    .with_kafka_options(&benchmarks::KAFKA_HEAP),
                &cases,
                only,
                scale,
                write,
            )?;
            Ok(true)
        }
        Command::Fleet(size) => {
            fleet::run(&Context::new(Build::Release, programs)?.with_depth(Depth::Full), size)?;
            Ok(true)
        }
        Command::Image { output, reference, merge, .. } if !merge.is_empty() => {
            index::command(&merge, reference, &output)?;
            Ok(true)
        }
        Command::Image { output, reference, dev, .. } => {
            let build = if dev { Build::Dev } else { Build::Release };
            image::command(&Context::new(build, programs)?, reference, &output)?;
            Ok(true)
        }
        Command::Dist { output } => {
            dist::command(&Context::new(Build::Release, programs)?, &output)?;
            Ok(true)
        }
        Command::Schemas { output } => {
            schemas::command(Context::new(Build::Dev, programs)?.root(), &output)?;
            Ok(true)
        }
        Command::Compat { suites, broker, write_scores, soak, selection } => {
            let depth = if soak { Depth::Soak } else { Depth::Standard };
            let context = Context::new(Build::Dev, programs)?.with_broker(broker).with_depth(depth);
            compat::run(&context, &suites, &selection, write_scores)
        }
    }
}
