//! librdkafka's own tests. Its whole source is inside the crate `rdkafka-sys`, which cargo fetches; it is built with
//! cmake into the cache: optimised for `rdkafka_performance`, which the benchmarks use, and with all features for the
//! tests.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::Result;

use super::{Case, List, Suite, Target, distinct};
use crate::harness::context::Context;
use crate::harness::toolchains::require;
use crate::harness::{cache, process};

/// The crate that carries librdkafka 2.12.1.
const CRATE: &str = "4.10.0+2.12.1";
/// A later one, which has the share consumer.
const SHARE_CRATE: &str = "4.11.1+2.16.0";
/// The time limit for one test. Each runs in its own process, so that a hang affects no other.
const LIMIT: Duration = Duration::from_secs(180);
const COMPLETE_LIMIT: Duration = Duration::from_secs(3600);

pub(super) const SUITE: Suite = Suite {
    name: "librdkafka",
    is_replicated: true,
    settings: &[("num.partitions", "4")],
    run: |context, target, list| run(CRATE, context, target, list),
};

pub(super) const SHARE_SUITE: Suite = Suite {
    name: "librdkafka-share",
    is_replicated: true,
    settings: &[("num.partitions", "4"), ("group.share.min.record.lock.duration.ms", "1000")],
    run: |context, target, list| run(SHARE_CRATE, context, target, list),
};

/// The optimised build.
#[derive(Debug)]
pub struct Librdkafka {
    dir: PathBuf,
}

impl Librdkafka {
    /// Fetches and builds it when it is not in the cache.
    pub fn prepare() -> Result<Librdkafka> {
        let dir = cache::product("librdkafka", &[CRATE, OPTIONS.join(" ").as_str()], build_performance)?;
        Ok(Librdkafka { dir })
    }

    /// The load generator.
    pub fn performance(&self) -> PathBuf {
        self.dir.join("build/examples/rdkafka_performance")
    }
}

const OPTIONS: [&str; 7] = [
    "-DCMAKE_BUILD_TYPE=RelWithDebInfo",
    "-DRDKAFKA_BUILD_TESTS=ON",
    "-DRDKAFKA_BUILD_EXAMPLES=ON",
    "-DWITH_SASL=OFF",
    "-DWITH_CURL=OFF",
    "-DENABLE_LZ4_EXT=OFF",
    "-DCMAKE_CXX_FLAGS=-w",
];

/// Without optimisation, the build takes a fraction of the time.
const TEST_OPTIONS: [&str; 6] = [
    "-DCMAKE_BUILD_TYPE=None",
    "-DRDKAFKA_BUILD_TESTS=ON",
    "-DRDKAFKA_BUILD_EXAMPLES=OFF",
    "-DWITH_SASL=ON",
    "-DWITH_CURL=ON",
    "-DENABLE_LZ4_EXT=OFF",
];

fn source(dir: &Path, version: &str) -> PathBuf {
    dir.join("vendor").join(format!("rdkafka-sys-{version}")).join("librdkafka")
}

fn build_performance(dir: &Path) -> Result<()> {
    // Without curl, the build still includes the header but uses nothing from it.
    let include = dir.join("include");
    std::fs::create_dir_all(include.join("curl"))?;
    std::fs::write(include.join("curl/curl.h"), "")?;
    let flags = format!("-DCMAKE_C_FLAGS=-w -I{}", include.display());
    build(dir, CRATE, &[&OPTIONS[..], &[flags.as_str()]].concat(), "rdkafka_performance")
}

fn build_tests(dir: &Path, version: &str) -> Result<()> {
    require::debian_packages(&[
        ("libsasl2-dev", "/usr/include/sasl/sasl.h"),
        ("libcurl4-openssl-dev", "/usr/bin/curl-config"),
        ("rapidjson-dev", "/usr/include/rapidjson/document.h"),
    ])?;

    // Some tests name their topics after `__FILE__`, and some need RapidJSON.
    let flags =
        format!("-w -DWITH_RAPIDJSON=1 -fmacro-prefix-map={}/tests/=", source(dir, version).display());
    let c = format!("-DCMAKE_C_FLAGS={flags}");
    // Debian's RapidJSON has an error in a template that nothing uses, which GCC reports since release 15.
    let cxx = format!("-DCMAKE_CXX_FLAGS={flags} -Wno-template-body");
    build(dir, version, &[&TEST_OPTIONS[..], &[c.as_str(), cxx.as_str()]].concat(), "test-runner")?;

    // The tests call `make java`, which would need librdkafka's other build system. `kafka_home` compiles their classes.
    Ok(std::fs::remove_file(source(dir, version).join("tests/Makefile"))?)
}

fn build(dir: &Path, version: &str, options: &[&str], program: &str) -> Result<()> {
    require::cmake()?;
    require::librdkafka_headers()?;
    let manifest = format!(
        "[package]\nname = \"fetch\"\nversion = \"0.0.0\"\nedition = \"2024\"\n\n[workspace]\n\n\
         [dependencies]\nrdkafka-sys = {{ version = \"={}\", default-features = false }}\n",
        version.split('+').next().unwrap_or(version)
    );
    std::fs::create_dir_all(dir.join("src"))?;
    std::fs::write(dir.join("Cargo.toml"), manifest)?;
    std::fs::write(dir.join("src/lib.rs"), "")?;
    let mut vendor = Command::new("cargo");
    vendor.current_dir(dir).args(["vendor", "--quiet", "--versioned-dirs", "vendor"]);
    process::run("cargo vendor", &mut vendor, Duration::from_secs(600))?.success("cargo vendor")?;

    let mut configure = Command::new("cmake");
    configure.arg("-S").arg(source(dir, version)).arg("-B").arg(dir.join("build")).args(options);
    process::run("cmake", &mut configure, Duration::from_secs(300))?.success("cmake")?;
    let mut make = Command::new("cmake");
    make.arg("--build").arg(dir.join("build")).args(["-j2", "--target", program]);
    process::run("cmake --build", &mut make, Duration::from_secs(1800))?.success("cmake --build")?;
    Ok(())
}

/// A directory with the scripts of a Kafka distribution that the tests call, and with the tests' own Java classes.
fn kafka_home(context: &Context, version: &str, tests: &Path) -> Result<PathBuf> {
    let jars = context.kafka()?.class_path();
    let run_class = format!(
        "exec java -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dorg.slf4j.simpleLogger.defaultLogLevel=warn \
         -cp \"$(dirname \"$0\")/../classes:{jars}\""
    );
    cache::product("librdkafka-java", &[version, &run_class], |dir| {
        std::fs::create_dir(dir.join("bin"))?;
        for (script, class) in [
            ("kafka-run-class.sh", ""),
            ("kafka-topics.sh", "org.apache.kafka.tools.TopicCommand"),
            ("kafka-acls.sh", "org.apache.kafka.tools.AclCommand"),
        ] {
            let script = dir.join("bin").join(script);
            std::fs::write(&script, format!("#!/bin/sh\n{run_class} {class} \"$@\"\n"))?;
            std::fs::set_permissions(&script, Permissions::from_mode(0o755))?;
        }

        let mut javac = Command::new("javac");
        javac
            .current_dir(tests.join("java"))
            .args(["-proc:none", "-cp", &jars, "-d"])
            .arg(dir.join("classes"));
        javac.args(["IncrementalRebalanceCli.java", "TransactionProducerCli.java"]);
        process::run("javac", &mut javac, Duration::from_secs(300))?.success("javac").map(drop)
    })
}

fn run(version: &str, context: &Context, target: &Target<'_>, list: &List) -> Result<Vec<Case>> {
    distinct(&list.tests)?;
    let built = cache::product("librdkafka-tests", &[version, &TEST_OPTIONS.join(" ")], |dir| {
        build_tests(dir, version)
    })?;
    let tests = source(&built, version).join("tests");
    let is_complete = context.by_depth(false, false, true);
    let dir = context.scratch("librdkafka")?;
    let config = dir.join("test.conf");
    std::fs::write(
        &config,
        format!(
            "metadata.broker.list={}\ntest.topic.random=true\ntest.timeout.multiplier=3\n{}",
            target.bootstrap,
            target.client_config()
        ),
    )?;

    let mut cases = Vec::new();
    for test in &list.tests {
        let mut runner = target.command(built.join("build/tests/test-runner"));
        runner
            .current_dir(&tests)
            .arg("-p1")
            .env("TESTS", test)
            .env("RDKAFKA_TEST_CONF", &config)
            .env("TEST_KAFKA_VERSION", crate::harness::broker::kafka::VERSION);
        if is_complete {
            runner.env("KAFKA_PATH", kafka_home(context, version, &tests)?).env("BROKERS", &target.bootstrap);
        }

        let (output, success) =
            target.run(test, &mut runner, if is_complete { COMPLETE_LIMIT } else { LIMIT })?;
        cases.extend(parse(&output, success));
    }
    Ok(cases)
}

/// Parses the tests' verdicts, and the subtests that logged `PASS` or `SKIP`.
fn parse(output: &str, success: bool) -> Vec<Case> {
    let plain = without_colours(output);
    let mut cases = verdicts(&plain);
    for line in plain.lines() {
        if let Some((name, outcome, detail)) = summary(line) {
            if cases.iter().any(|case| case.name == name) {
                continue;
            }

            // Tests with the same number, but for another scenario or without a broker, are filtered out.
            let is_filtered =
                outcome == "SKIPPED" && (detail.is_empty() || detail.starts_with("Filtered due to"));
            if name == "<MAIN>" || is_filtered {
                continue;
            }

            cases.push(match outcome {
                "PASSED" => Case::passed(name),
                "SKIPPED" => Case::skipped(name, detail),
                _ => Case::failed(name, process::tail(&plain, 15)),
            });
        } else if let Some((test, name, skipped)) = subtest(line) {
            let name = format!("{test}/{name}");
            cases.push(match skipped {
                None => Case::passed(name),
                Some(why) => Case::skipped(name, why),
            });
        }
    }

    if !success && !cases.iter().any(Case::is_failed) {
        cases.push(Case::failed("test-runner", process::tail(&plain, 15)));
    }
    cases
}

/// The tests that failed or passed, from the lines that they log themselves. After a failure the runner often aborts
/// without a summary.
fn verdicts(output: &str) -> Vec<Case> {
    let failed = output.split("### Test \"").skip(1).filter_map(|report| {
        let name = report.split([' ', '"']).next()?;
        Some(Case::failed(name, report.lines().take(2).collect::<Vec<_>>().join("\n")))
    });
    let passed = output
        .split("= Test ")
        .skip(1)
        .filter_map(|banner| Some(Case::passed(banner.lines().next()?.split_once(" PASSED =")?.0)));

    let mut cases: Vec<Case> = Vec::new();
    for case in failed.chain(passed) {
        if case.name != "<MAIN>" && !cases.iter().any(|known| known.name == case.name) {
            cases.push(case);
        }
    }
    cases
}

/// `| 0001_multiobj    |     PASSED |   1.169s | detail`
fn summary(line: &str) -> Option<(&str, &str, &str)> {
    let mut cells = line.strip_prefix('|')?.split('|').map(str::trim);
    let name = cells.next()?;
    let outcome = cells.next()?;
    let _took = cells.next()?;
    Some((name, outcome, cells.next().unwrap_or_default()))
}

/// `[0030_offset_commit  /  0.872s] [ do_empty_commit:414: PASS (0.76s) ]`: test, subtest, and why it was skipped.
fn subtest(line: &str) -> Option<(&str, String, Option<&str>)> {
    let (test, message) = line.strip_prefix('[')?.split_once("] [ ")?;
    let test = test.split('/').next()?.trim();
    let message = message.strip_suffix(" ]")?;
    let (name, skipped) = match message.split_once(": PASS (") {
        Some((name, _)) => (name, None),
        None => message.split_once(": SKIP: ").map(|(name, why)| (name, Some(why)))?,
    };

    // function:line[: description]; the line number is dropped.
    let mut parts = name.splitn(3, ':').map(str::trim);
    let function = parts.next()?;
    let name = match parts.nth(1) {
        Some(description) => format!("{function} {description}"),
        None => function.to_owned(),
    };
    Some((test, name, skipped))
}

fn without_colours(text: &str) -> String {
    let mut plain = String::with_capacity(text.len());
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('\u{1b}') {
        plain.push_str(before);
        rest = after.split_once('m').map_or("", |(_, after)| after);
    }
    plain.push_str(rest);
    plain
}

#[cfg(test)]
mod tests {
    use super::super::TestOutcome;
    use super::*;

    #[test]
    fn tests_and_subtests_are_read() {
        let output = "\u{1b}[36m[0030_offset_commit / 0.8s] \u{1b}[32m[ do_empty_commit:414: PASS (0.76s) ]\n\
                      \u{1b}[0m[0030_offset_commit / 0.9s] [ do_test:1: no: SKIP: not here ]\n\
                      |\u{1b}[32m <MAIN>  |   PASSED |  1.0s \u{1b}[0m|\n\
                      |\u{1b}[32m 0030_offset_commit  |   PASSED |  1.0s \u{1b}[0m|\n\
                      | 0022_local  |   SKIPPED |  0.0s | no broker\n\
                      | 0031_x  |   FAILED |  0.0s | broken\n";

        let cases = parse(output, false);
        let outcomes: Vec<(&str, bool)> =
            cases.iter().map(|case| (case.name.as_str(), case.outcome == TestOutcome::Passed)).collect();
        assert_eq!(
            outcomes,
            [
                ("0030_offset_commit/do_empty_commit", true),
                ("0030_offset_commit/do_test no", false),
                ("0030_offset_commit", true),
                ("0022_local", false),
                ("0031_x", false)
            ]
        );
    }

    #[test]
    fn verdicts_are_read_without_a_summary() {
        let output = "[0045_a / 1s] ==== Test 0045_a PASSED ====\n\
                      ### Test \"0045_b (do_test:3: x)\" failed at b.c:4: ###\nwrong count\n\
                      ### Test \"<MAIN>\" failed at test.c:1: ###\n";
        let cases = parse(output, false);
        let outcomes: Vec<(&str, bool)> = cases.iter().map(|case| (&*case.name, case.is_failed())).collect();
        assert_eq!(outcomes, [("0045_b", true), ("0045_a", false)]);
    }

    #[test]
    fn a_crash_without_a_summary_is_a_failure() {
        assert_eq!(parse("segmentation fault", false).len(), 1);
    }
}
