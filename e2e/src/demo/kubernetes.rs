//! `cargo demo --kubernetes`: installs the chart and the quickstart, then produces and consumes records. It uses the
//! cluster of the current kubeconfig, or boots one if there is none, and prints the commands that it runs.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};

use crate::harness::context::Context;
use crate::harness::kubernetes::{self, Kubernetes, Options};
use crate::harness::need::Need;
use crate::harness::packaging::image;
use crate::harness::process::{self, Output};
use crate::harness::toolchains::require;

const NAMESPACE: &str = "ottla-demo";
/// The names of Ottla's CRDs.
const CLUSTERS: &str = "kafkaclusters.ottla.dev";
const EXTERNAL_CLUSTERS: &str = "kafkaexternalclusters.ottla.dev";
const TOPICS: &str = "kafkatopics.ottla.dev";
const USERS: &str = "kafkausers.ottla.dev";
const GROUPS: &str = "kafkagroups.ottla.dev";
const SCHEMAS: &str = "kafkaschemas.ottla.dev";
const CONNECTS: &str = "kafkaconnects.ottla.dev";
const CONNECTORS: &str = "kafkaconnectors.ottla.dev";
const LINKS: &str = "kafkamirrorlinks.ottla.dev";
const RECORDS: usize = 100_000;
const LIMIT: Duration = Duration::from_secs(300);

/// Where the demo runs, and with which programs.
struct Cluster {
    kubectl: PathBuf,
    helm: PathBuf,
    /// `None` uses the environment's kubeconfig.
    kubeconfig: Option<PathBuf>,
}

/// Runs the demo. An existing Kubernetes cluster pulls Ottla from `image`.
pub fn run(context: &Context, image: Option<&str>, keep: bool) -> Result<()> {
    if let Some(cluster) = Cluster::current(context)? {
        let image = image.context(
            "the cluster of your kubeconfig needs Ottla's image in a registry: write it with `cargo dist`, push \
             it, and pass --image REGISTRY/ottla:TAG; or set KUBECONFIG=/dev/null to boot a cluster for the demo",
        )?;

        // Two operators would work on the same resources.
        let installed = cluster.kubectl(&[
            "get",
            "crd",
            "--ignore-not-found",
            "-o",
            "name",
            CLUSTERS,
            TOPICS,
            USERS,
            LINKS,
            EXTERNAL_CLUSTERS,
            GROUPS,
            SCHEMAS,
            CONNECTS,
            CONNECTORS,
        ])?;
        ensure!(
            installed.stdout.is_empty(),
            "Ottla is already installed in this cluster: try `kubectl apply -f examples/quickstart.yaml`, or remove it as \
             charts/ottla/README.md says"
        );

        let done = cluster.demo(context, image);
        let removed = if keep { Ok(()) } else { cluster.remove() };
        return done.and(removed);
    }

    ensure!(
        image.is_none(),
        "--image needs an existing Kubernetes cluster, but no kubeconfig names a reachable one"
    );

    println!("no kubeconfig names a reachable cluster; booting one on this machine");
    // Before the build, which takes minutes.
    let missing = Need::Kubernetes.missing();
    ensure!(
        missing.is_empty(),
        "cannot boot Kubernetes on this machine: {}. To use your own cluster instead, set KUBECONFIG and pass --image",
        missing.join("; ")
    );
    run_on_own(context, keep)
}

/// Runs the demo on a Kubernetes cluster that it boots and removes. With `keep` it runs until interrupted.
pub fn run_on_own(context: &Context, keep: bool) -> Result<()> {
    let tar = context.scratch("demo")?.join("ottla.tar");
    let reference = image::reference();
    image::write(context, &reference, &tar)?;

    let kubernetes = Kubernetes::up(context, Options { nodes: 1, ..Options::default() })?;
    kubernetes.load_image(&tar)?;
    let cluster = Cluster {
        kubectl: kubernetes.kubectl_path(),
        helm: kubernetes::helm(context)?,
        kubeconfig: Some(kubernetes.kubeconfig()),
    };
    cluster.demo(context, &reference)?;

    if keep {
        println!("export KUBECONFIG={}", kubernetes.kubeconfig().display());
        println!("kubectl is {}; serving until Ctrl-C", cluster.kubectl.display());
        process::expect_interruption();
        loop {
            std::thread::park();
        }
    }
    kubernetes.down()
}

impl Cluster {
    /// The cluster of the environment's kubeconfig, if it is reachable.
    fn current(context: &Context) -> Result<Option<Cluster>> {
        let default = || Some(PathBuf::from(std::env::var_os("HOME")?).join(".kube/config"));
        let named = std::env::var_os("KUBECONFIG").filter(|value| !value.is_empty());
        if named.is_none() && !default().is_some_and(|file| file.exists()) {
            return Ok(None);
        }

        let program = |name: &str, build: fn(&Context) -> Result<PathBuf>| match require::find(name) {
            Some(path) => Ok(path),
            None => build(context),
        };
        let kubectl = program("kubectl", kubernetes::kubectl_program)?;
        let mut version = Command::new(&kubectl);
        version.args(["version", "--request-timeout=5s"]);
        if !process::run("kubectl", &mut version, LIMIT)?.status.success() {
            return Ok(None);
        }

        Ok(Some(Cluster { kubectl, helm: program("helm", kubernetes::helm)?, kubeconfig: None }))
    }

    fn demo(&self, context: &Context, image: &str) -> Result<()> {
        let (repository, tag) = image
            .rsplit_once(':')
            .filter(|(_, tag)| !tag.contains('/'))
            .with_context(|| format!("--image {image} has no tag"))?;
        let path = |path: &str| -> String { Path::new(context.root()).join(path).display().to_string() };
        self.run(
            "helm",
            &[
                &["upgrade", "--install", "ottla", &path("charts/ottla"), "--create-namespace"][..],
                &["--wait", "--timeout", "2m"],
                &["--set", &format!("image.repository={repository},image.tag={tag}")],
            ]
            .concat(),
        )?;
        let started = Instant::now();
        self.run("kubectl", &["apply", "-f", &path("examples/quickstart.yaml")])?;
        for resource in ["kafkacluster/quickstart", "kafkatopic/greetings"] {
            self.run("kubectl", &["wait", resource, "--for=condition=Ready", "--timeout=120s"])?;
        }
        let ready = started.elapsed();
        println!("{}", self.run("kubectl", &["get", "ottla"])?.stdout);

        let lines: String = (0..RECORDS).map(|number| format!("{number}\n")).collect();
        let ottla = |arguments: &[&str], input: &str| {
            let exec = ["exec", "-i", "quickstart-nodes-0", "--", "ottla"];
            self.run_with_input("kubectl", &[&exec[..], arguments].concat(), input)
        };
        let started = Instant::now();
        ottla(&["produce", "greetings"], &lines)?;
        let written = started.elapsed();
        let read = ottla(&["consume", "greetings", "--from-beginning", "--exit-at-end"], "")?;
        let took = started.elapsed();
        let count = read.stdout.lines().count();
        ensure!(count >= RECORDS, "consumed only {count} of {RECORDS} records");

        println!();
        println!("time to ready      {:.1} s (cluster and topic)", ready.as_secs_f64());
        println!("written            {RECORDS} records in {:.1} s", written.as_secs_f64());
        println!("read back          {count} records in {:.1} s", (took - written).as_secs_f64());
        println!("bootstrap address  quickstart-bootstrap.{NAMESPACE}:9092, inside Kubernetes");
        Ok(())
    }

    /// Removes what the demo created. Resources with finalizers go before the operator.
    fn remove(&self) -> Result<()> {
        self.run("kubectl", &["delete", "kafkatopics.ottla.dev,kafkaclusters.ottla.dev", "--all"])?;
        self.run("helm", &["uninstall", "ottla", "--wait"])?;
        self.run("kubectl", &["delete", "namespace", NAMESPACE])?;
        self.run(
            "kubectl",
            &[
                "delete",
                "crd",
                CLUSTERS,
                TOPICS,
                USERS,
                LINKS,
                EXTERNAL_CLUSTERS,
                GROUPS,
                SCHEMAS,
                CONNECTS,
                CONNECTORS,
            ],
        )
        .map(drop)
    }

    fn run(&self, program: &str, arguments: &[&str]) -> Result<Output> {
        self.run_with_input(program, arguments, "")
    }

    /// Runs `kubectl` without printing the command.
    fn kubectl(&self, arguments: &[&str]) -> Result<Output> {
        process::run("kubectl", Command::new(&self.kubectl).args(arguments), LIMIT)?.success("kubectl")
    }

    /// Prints the command and runs it in the demo's namespace.
    fn run_with_input(&self, program: &str, arguments: &[&str], input: &str) -> Result<Output> {
        println!("{program} -n {NAMESPACE} {}", arguments.join(" "));
        let mut command = match program {
            "kubectl" => Command::new(&self.kubectl),
            "helm" => Command::new(&self.helm),
            _ => bail!("no program {program}"),
        };
        command.args(["-n", NAMESPACE]).args(arguments);
        if let Some(kubeconfig) = &self.kubeconfig {
            command.env("KUBECONFIG", kubeconfig);
        }
        process::run_with_input(program, &mut command, process::input(input)?, LIMIT)?.success(program)
    }
}
