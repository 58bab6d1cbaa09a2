//! Apache Kafka from Maven Central: its class path, and its main classes as commands.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};

use crate::harness::context::Context;
use crate::harness::toolchains::require;
use crate::harness::{cache, process};

/// The version that everything is compared with.
pub const VERSION: &str = "4.4.0";

/// A release of Apache Kafka. A cluster of either broker is formatted with its default feature levels.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Release {
    /// [`VERSION`].
    Oracle,
    /// The one before, whose levels are Ottla's defaults.
    Previous,
}

impl Release {
    /// The value of `--release-version`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Oracle => "4.4",
            Self::Previous => "4.3",
        }
    }

    /// A `java` command with its class path.
    pub fn java(self, context: &Context, heap_mib: u32) -> Result<Command> {
        if self == Self::Oracle {
            return Ok(context.kafka()?.java(heap_mib));
        }
        let pom = context.root().join("e2e/oracle/previous/pom.xml");
        Ok(Kafka::fetch("previous-kafka-jars", &pom)?.java(heap_mib))
    }
}

/// Apache Kafka's jars.
#[derive(Debug)]
pub struct Kafka {
    jars: PathBuf,
}

impl Kafka {
    /// The jars that `e2e/oracle/pom.xml` names, fetched when they are not in the cache.
    pub fn prepare(context: &Context) -> Result<Kafka> {
        Kafka::fetch("kafka-jars", &context.root().join("e2e/oracle/pom.xml"))
    }

    /// The jars that `pom` names, cached as the product `name`. They may be of another release than [`VERSION`].
    pub fn fetch(name: &str, pom: &Path) -> Result<Kafka> {
        require::java()?;
        let text = std::fs::read_to_string(pom).with_context(|| pom.display().to_string())?;
        let dir = cache::product(name, &[&text], |dir| {
            require::maven()?;
            std::fs::copy(pom, dir.join("pom.xml"))?;
            let mut maven = Command::new("mvn");
            maven.current_dir(dir).args([
                "-q",
                "-B",
                "dependency:copy-dependencies",
                "-DoutputDirectory=jars",
            ]);
            process::run("mvn", &mut maven, Duration::from_secs(900))?.success("mvn")?;
            Ok(())
        })?;
        Ok(Kafka { jars: dir.join("jars") })
    }

    /// A `java` command with the class path and `heap_mib` of heap. The caller adds the main class and arguments.
    pub fn java(&self, heap_mib: u32) -> Command {
        Kafka::java_with(heap_mib, &self.class_path())
    }

    /// The command that runs `main_class` of the Java files in `dir`, which are compiled unless they are in the cache.
    pub fn program(&self, main_class: &str, dir: &Path) -> Result<Command> {
        let mut sources = Vec::new();
        for entry in std::fs::read_dir(dir).with_context(|| dir.display().to_string())? {
            sources.push(entry?.path());
        }

        sources.retain(|path| path.extension().is_some_and(|extension| extension == "java"));
        sources.sort();
        let texts: Vec<String> = sources.iter().map(std::fs::read_to_string).collect::<Result<_, _>>()?;
        let jars = self.class_path();
        let inputs: Vec<&str> = texts.iter().chain([&jars]).map(String::as_str).collect();
        let classes = cache::product(&format!("{main_class}-classes"), &inputs, |classes| {
            let mut javac = Command::new("javac");
            javac.args(["-proc:none", "-encoding", "UTF-8", "-cp", &jars, "-d"]).arg(classes).args(&sources);
            process::run("javac", &mut javac, Duration::from_secs(300))?.success("javac").map(drop)
        })?;
        let mut java = Kafka::java_with(256, &format!("{}:{jars}", classes.display()));
        java.args(["-XX:TieredStopAtLevel=1", main_class]);
        Ok(java)
    }

    fn java_with(heap_mib: u32, class_path: &str) -> Command {
        let mut java = Command::new("java");
        java.arg(format!("-Xmx{heap_mib}m"))
            .arg("-XX:+UseSerialGC")
            // Kafka's codecs and its indexes need these, and the JVM would warn about them in the tools' output.
            .args(["--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow"])
            .arg("-Dorg.slf4j.simpleLogger.defaultLogLevel=warn")
            .arg("-cp")
            .arg(class_path);
        java
    }

    /// Runs a command line tool, given by its main class, to completion.
    pub fn tool(&self, main_class: &str, arguments: &[&str]) -> Result<process::Output> {
        let mut java = self.java(512);
        // For short programs the C2 compiler costs more than it gains.
        java.arg("-XX:TieredStopAtLevel=1").arg(main_class).args(arguments);
        process::run(main_class, &mut java, Duration::from_secs(120))
    }

    /// The directory of the fetched files.
    pub fn directory(&self) -> &Path {
        &self.jars
    }

    /// All jars, as `java -cp` takes them.
    pub fn class_path(&self) -> String {
        format!("{}/*", self.jars.display())
    }
}
