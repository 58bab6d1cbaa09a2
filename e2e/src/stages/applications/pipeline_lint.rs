//! The stage `pipeline-lint`: the example pipeline compiles without a warning, and passes Checkstyle and ShellCheck,
//! as the scripts of CI do.

use std::process::Command;

use anyhow::Result;

use crate::harness::broker::kafka::Kafka;
use crate::harness::clients::pipeline::{self, LIMIT};
use crate::harness::context::Context;
use crate::harness::process;
use crate::harness::tally::{Checks, Tally};
use crate::harness::toolchains::checkstyle;

pub fn run(context: &Context) -> Result<Tally> {
    let example = pipeline::example(context);
    let sources = |dir| -> Result<Vec<_>> {
        Ok(pipeline::files(dir)?
            .into_iter()
            .filter(|file| file.extension().is_some_and(|it| it == "java"))
            .collect())
    };

    let finish =
        |name: &str, command: &mut Command| process::run(name, command, LIMIT)?.success(name).map(drop);
    let mut checks = Checks::new();
    let [main, node, flink] = ["src", "opensearch", "flink"].map(|dir| example.join(dir));
    for (name, pom, dir) in [
        ("pipeline-jars", &example, &main),
        ("opensearch-jars", &node, &node),
        ("flink-jars", &flink, &flink),
    ] {
        let mut javac = Command::new("javac");
        // The libraries' own manifests and annotations are not ours to fix.
        javac.args(["-Xlint:all,-path,-classfile", "-Werror", "-proc:none", "-encoding", "UTF-8", "-cp"]);
        javac
            .arg(Kafka::fetch(name, &pom.join("pom.xml"))?.class_path())
            .arg("-d")
            .arg(context.scratch("classes")?);
        checks.check(format_args!("javac {}", dir.display()), finish("javac", javac.args(sources(dir)?)));
    }

    let mut checkstyle = checkstyle::command(context)?;
    checkstyle.args(sources(&example)?);
    checkstyle.args(
        [
            "programs/benchmarks/EventLoad.java",
            "programs/benchmarks/SteadyLoad.java",
            "programs/all-features/Clicks.java",
            "programs/all-features/Shop.java",
            "compat/kafka-tests/src",
        ]
        .map(|it| context.root().join("e2e").join(it)),
    );
    checks.check("Checkstyle", finish("checkstyle", &mut checkstyle));

    let scripts =
        [example.join("run.sh"), context.root().join(".ci/run"), context.root().join(".ci/copy-sources")];
    checks.check("ShellCheck", finish("shellcheck", Command::new("shellcheck").args(scripts)));
    Ok(checks.tally())
}
