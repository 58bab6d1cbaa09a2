//! Every stage of `cargo verify`, in the order in which they run in turn: cheap and informative ones first.

use self::Group::*;
use super::Stage;
use crate::harness::need::Need::{
    Browser, Clippy, Cmake, Curl, Cxx, Git, Go, Java, Kerberos, Kubernetes, Lua, Micromamba, Node, Openssl,
    Podman, Prometheus, Python, Root, Rustfmt, Samba, ShellCheck,
};

/// A heading of `cargo verify --list`, and the folder of its stages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Group {
    Sources,
    Simulation,
    Programs,
    Packages,
    Compatibility,
    Security,
    Faults,
    Recovery,
    Applications,
    Operator,
    Platforms,
    Guides,
}

impl Group {
    pub fn title(self) -> &'static str {
        match self {
            Sources => "Lints and unit tests",
            Simulation => "Simulation and fuzzing",
            Programs => "The programs on one machine",
            Packages => "Packages and other systems",
            Compatibility => "Compatibility with Apache Kafka and its clients",
            Security => "Security",
            Faults => "Brokers under faults",
            Recovery => "Mirror links, tiered storage and backup",
            Applications => "Kafka Connect and Kafka Streams",
            Operator => "The operator",
            Platforms => "Platforms, GitOps and monitoring",
            Guides => "The manual's commands",
        }
    }
}

/// The stages that never run beside another.
pub const ALONE: &[&str] = &[
    // These compile, which takes all cores and holds cargo's lock.
    "fmt",
    "clippy",
    "test",
    "build",
    "fuzz",
    "install",
    "macos",
    "arm",
    "demo",
    "endurance",
    // It leaves a killed Kubernetes cluster on purpose, which another stage would remove.
    "kubernetes",
    // The example's own script downloads, and then starts servers.
    "pipeline",
    // It requires five of six pods to stay ready. While one controller is down, a neighbour that stalls another for a
    // second causes an election, and a controller without a leader is not ready.
    "rolling-restart",
];

// Name, group, seconds on two cores, description, needs, function. The gate's seconds are with two stages at once, the
// tests compiled and little else cached.
#[rustfmt::skip]
pub const STAGES: &[Stage] = &[
    Stage::gate("fmt", Sources, 8, "formatting; the generated messages are up to date", &[Rustfmt], super::sources::fmt::run),
    Stage::gate("layering", Sources, 1, "dependencies between crates match docs/ARCHITECTURE.md", &[], super::sources::layering::run),
    Stage::gate("licences", Sources, 3, "cargo deny: the licences, sources and duplicates of dependencies", &[Micromamba], super::sources::licences::run),
    Stage::gate("docs", Sources, 3, "links, anchors and the pages that code names exist", &[], super::sources::docs::run),
    Stage::gate("site", Sources, 35, "the manual as a site in Chromium: diagrams, search, no other host; its hooks under ruff and mypy", &[Browser, Python], super::sources::site::run),
    Stage::gate("clippy", Sources, 246, "lints on all targets and the fuzz targets, without warnings", &[Clippy], super::sources::clippy::run),
    Stage::gate("test", Sources, 474, "cargo test: unit and property tests, and the real programs once", &[], super::sources::test::run),
    Stage::gate("build", Sources, 44, "the programs that the following stages test; no library is compiled twice", &[], super::sources::build::run),
    Stage::gate("sim", Simulation, 104, "simulated clusters under faults", &[], super::simulation::sim::run),
    Stage::extra("sim-mutations", Simulation, 55, "tests and the simulator detect every injected bug", &[], super::simulation::sim_mutations::run),
    Stage::extra("sim-links", Simulation, 300, "simulated mirror links under faults: copying, promotion, failover", &[], super::simulation::sim_links::run),
    Stage::extra("fuzz", Simulation, 650, "every decoder under libFuzzer", &[Cxx], super::simulation::fuzz::run),
    Stage::gate("node", Programs, 1, "one broker: start, bad configuration, stop, kill, HTTP endpoint", &[], super::programs::node::run),
    Stage::gate("cli", Programs, 39, "the ottla command", &[], super::programs::cli::run),
    Stage::gate("up", Programs, 46, "ottla up: restarts, a killed node, mirror links, bad manifests", &[], super::programs::up::run),
    Stage::gate("diagnostics", Programs, 21, "ottla clients, whoami and report; the resource that a change of ottla up names", &[], super::programs::diagnostics::run),
    Stage::gate("balancing", Programs, 6, "ottla reassign evens out the traffic of a busy topic on three brokers", &[], super::programs::balancing::run),
    Stage::gate("quickstart", Programs, 1, "ottla demo; what cargo demo builds stays small", &[], super::programs::quickstart::run),
    Stage::gate("agent", Programs, 9, "the sidecar of broker pods: volumes, configuration, probes", &[], super::programs::agent::run),
    Stage::gate("released-data", Programs, 218, "data stored by released versions is read back", &[], super::programs::released_data::run),
    Stage::gate("dist", Packages, 42, "the release's checksums; installation from its tarball; with --full also its notices and SBOM", &[], super::packages::dist::run),
    Stage::gate("wheel", Packages, 26, "the Python wheel: its pytest fixtures, also under xdist and SIGKILL; ruff and mypy; with --full also Python 3.9 (micromamba)", &[Python], super::packages::wheel::run),
    Stage::extra("install", Packages, 1150, "installation from the tarball, and by the README's cargo install in a new clone", &[Git], super::packages::install::run),
    Stage::gate("containers-lint", Packages, 3, "the release workflow and the container examples under actionlint, ShellCheck, Checkstyle and gofmt", &[Java, Go, ShellCheck, Micromamba], super::packages::containers_lint::run),
    Stage::extra("containers", Packages, 240, "the images in Podman: Kafka's variables, compose files, restarts, Testcontainers for Java, Go, Python and Node.js", &[Podman, Java, Go, Python, Curl, Micromamba], super::packages::containers::run),
    Stage::extra("macos", Packages, 360, "a type check of all programs and tests for macOS", &[Micromamba], super::packages::macos::run),
    Stage::extra("arm", Packages, 600, "the broker and the command line for Arm Linux, under QEMU", &[Micromamba], super::packages::arm::run),
    Stage::extra("hostile", Faults, 60, "malformed requests and greedy clients", &[], super::faults::hostile::run),
    Stage::gate("codec-oracle", Compatibility, 21, "every message version against Apache Kafka's classes", &[Java], super::compatibility::codec_oracle::run),
    Stage::gate("storage-oracle", Compatibility, 42, "Apache Kafka reads our files, and we read its files; with --full also its volumes, moved logs and mirror topics", &[Java], super::compatibility::storage_oracle::run),
    Stage::gate("answers-oracle", Compatibility, 20, "responses to admin requests against Apache Kafka's", &[Java], super::compatibility::answers_oracle::run),
    Stage::gate("acl-oracle", Compatibility, 44, "authorization, SASL errors and the security admin APIs against Apache Kafka's", &[Java], super::compatibility::acl_oracle::run),
    Stage::gate("audit", Security, 34, "the audit log: Kafka's tools, the metadata log, OCSF's schemas, the registry and a blocked pipe", &[Java, Python], super::security::audit::run),
    Stage::gate("topic-policies", Security, 11, "topic policies with the Java and Python clients, against Apache Kafka's; with --full also Streams, Connect and Debezium", &[Java, Python], super::security::topic_policies::run),
    Stage::gate("scripts", Compatibility, 10, "ottla, called as Kafka's scripts, against Apache Kafka's tools", &[Java], super::compatibility::scripts::run),
    Stage::extra("tools-oracle", Compatibility, 80, "the output of Kafka's tools for three nodes of each broker, and of Ottla's scripts", &[Java, Root], super::compatibility::tools_oracle::run),
    Stage::gate("compat-kafka-python", Compatibility, 57, "kafka-python's own tests", &[Python], super::compatibility::compat_kafka_python::run),
    Stage::gate("clients", Compatibility, 76, "the newest kafka-clients, franz-go and sarama, and sarama 1.38: produce, consume, offsets", &[Java, Go], super::compatibility::clients::run),
    Stage::gate("share-groups", Compatibility, 4, "the Java share consumer; with --full also locks, limits, Kafka's tools, leader changes, a restore and a failover", &[Java], super::compatibility::share_groups::run),
    Stage::gate("security", Security, 25, "clients and tools over TLS and every SASL mechanism; key and certificate rotation; quotas", &[Java, Go, Python, Openssl], super::security::security::run),
    Stage::gate("kerberos", Security, 5, "GSSAPI logins with MIT's KDC, and delegation tokens; with --full also against Apache Kafka", &[Java, Go, Kerberos], super::security::kerberos::run),
    Stage::gate("service-accounts", Security, 20, "logins with the tokens of ServiceAccounts under ottla up: renewal, audiences, reserved names", &[], super::security::service_accounts::run),
    Stage::gate("registry", Programs, 58, "the schema registry: serializers, franz-go, the API; logins, killed replicas and a standby", &[Python, Go], super::programs::registry::run),
    Stage::gate("console", Programs, 133, "the web console in Chromium: pages, actions, problems, ESLint and tsc; with --full also records, schemas, Connect, logins, 10,000 topics and outages", &[Browser, Java], super::programs::console::run),
    Stage::gate("mirror", Recovery, 23, "mirror links from Apache Kafka: offsets, promotion, MirrorMaker 2's formats", &[Java], super::recovery::mirror::run),
    Stage::extra("mirror-drill", Recovery, 100, "promotion, failover and both ways back under a Kafka Streams application", &[Java], super::recovery::mirror_drill::run),
    Stage::extra("own-logs", Recovery, 55, "nine client libraries read copied, failed-back, tiered, restored and repaired logs", &[Java, Go, Python, Node], super::recovery::own_logs::run),
    Stage::extra("kerberos-migration", Security, 120, "a link migrates from a Kerberised Apache Kafka: expiring tickets, a KDC outage, a new keytab", &[Java, Kerberos], super::security::kerberos_migration::run),
    Stage::extra("keycloak", Security, 220, "people sign in at Keycloak, to the console in Chromium and with ottla login: groups, refreshes, an outage", &[Browser, Java, Openssl], super::security::keycloak::run),
    Stage::extra("aws-iam", Security, 15, "the command line and a link log in with AWS IAM, and AWS's signer library checks each signature", &[Python], super::security::aws_iam::run),
    Stage::extra("active-directory", Security, 40, "Samba as a domain controller: a keytab that names the account; a link to another realm", &[Kerberos, Samba, Root], super::security::active_directory::run),
    Stage::extra("mirror-peers", Recovery, 240, "mirror links with MirrorMaker 2, Kafka 2.8, Apache Kafka as the target, TLS and killed workers", &[Java], super::recovery::mirror_peers::run),
    Stage::extra("compat-librdkafka", Compatibility, 100, "librdkafka's own tests; with --full also those of its share consumer", &[Cmake, Root], super::compatibility::compat_librdkafka::run),
    Stage::extra("compat-franz-go", Compatibility, 90, "franz-go's own tests", &[Go, Root], super::compatibility::compat_franz_go::run),
    Stage::extra("compat-transport", Compatibility, 220, "librdkafka's and franz-go's own tests on the bucket transport", &[Cmake, Go, Root], super::compatibility::compat_transport::run),
    Stage::extra("compat-kafka-tools", Compatibility, 45, "Apache Kafka's command line tools", &[Java], super::compatibility::compat_kafka_tools::run),
    Stage::extra("compat-kafka-tests", Compatibility, 90, "Apache Kafka's own integration tests; with --full all classes, in about an hour", &[Java, Root], super::compatibility::compat_kafka_tests::run),
    Stage::gate("failover", Faults, 12, "kill -9 of a leader among three nodes, under Kafka's Java clients", &[Java, Root], super::faults::failover::run),
    Stage::gate("tiered", Recovery, 13, "tiered storage on MinIO: reads, a new replica, an outage; with --full also a directory and Azurite (Node.js)", &[Java, Curl, Micromamba], super::recovery::tiered::run),
    Stage::gate("backup", Recovery, 100, "a cluster is restored from its bucket alone, a transfer application continues, and a versioned MinIO expires and erases; with --full also SeaweedFS, kills, a takeover and corrupt objects", &[Java, Curl, Micromamba], super::recovery::backup::run),
    Stage::gate("slow-disks", Faults, 17, "stalled writes delay only their partitions, and cause no election", &[Root], super::faults::slow_disks::run),
    Stage::gate("wan", Faults, 18, "three nodes and two mirror links across delay and packet loss; with --full also kills, an outage and 300 kB/s", &[Root], super::faults::wan::run),
    Stage::extra("cluster", Faults, 380, "three nodes under kills, partitions, power cuts and bad disks; mixed with Apache Kafka", &[Java, Root], super::faults::cluster::run),
    Stage::extra("streams", Applications, 180, "a Kafka Streams word count stays exact with both group protocols, while its instances and the brokers are killed", &[Java, Root], super::applications::streams::run),
    Stage::extra("connect", Applications, 90, "an exactly-once source of Kafka Connect, while its workers and the brokers are killed", &[Java, Root], super::applications::connect::run),
    Stage::extra("connectors", Applications, 200, "KafkaConnect under ottla up, and ottla connectors: failures, Secrets, ownership, offsets; with --full also Java 17 (micromamba)", &[Java, Curl], super::applications::connectors::run),
    Stage::gate("service-accounts-lint", Security, 10, "the example clients under Checkstyle, ruff, mypy and go vet", &[Java, Go, Python], super::security::service_accounts_lint::run),
    Stage::gate("pipeline-lint", Applications, 41, "the example pipeline under javac's warnings, Checkstyle and ShellCheck", &[Java, ShellCheck], super::applications::pipeline_lint::run),
    Stage::extra("pipeline", Applications, 160, "the example pipeline with OpenSearch: run.sh, Flink SQL, and a kill of each part", &[Java, Curl], super::applications::pipeline::run),
    Stage::extra("migration", Compatibility, 300, "clusters of Apache Kafka 4.4 and 4.3 migrate in place under load, and back", &[Java, Root], super::compatibility::migration::run),
    Stage::extra("mixed-coordinators", Compatibility, 150, "Apache Kafka and Ottla hand over open transactions, and consumer, share and streams groups", &[Java, Root], super::compatibility::mixed_coordinators::run),
    Stage::gate("beside-strimzi", Platforms, 31, "the manual's kubectl commands and the uninstallation beside Strimzi's kinds", &[Kubernetes], super::platforms::beside_strimzi::run),
    Stage::extra("crds", Operator, 220, "what the API servers of Kubernetes 1.31 to 1.34 accept, default and reject; with --full also 1.37", &[Kubernetes, Micromamba], super::operator::crds::run),
    Stage::extra("reconciler", Operator, 230, "KafkaCluster against an API server and its controllers", &[Kubernetes], super::operator::reconciler::run),
    Stage::extra("topics", Operator, 120, "KafkaTopic against an API server: scale, errors, drift, a killed operator", &[Kubernetes], super::operator::topics::run),
    Stage::extra("users", Operator, 600, "KafkaUser against an API server: logins, ownership, grants, drift, 5,000 users", &[Kubernetes], super::operator::users::run),
    Stage::gate("group-configs", Operator, 15, "KafkaGroup against an API server: grants, ownership, a dead-letter queue, a missing CRD", &[Kubernetes], super::operator::group_configs::run),
    Stage::gate("external-clusters", Operator, 23, "resources in an Apache Kafka: observing, adopting, deleting; with --full also refusals, the move and Kafka 3.9", &[Kubernetes, Java, Curl], super::operator::external_clusters::run),
    Stage::extra("interleavings", Simulation, 100, "the operator killed between any two calls, on a model of Kubernetes", &[Kubernetes], super::simulation::interleavings::run),
    Stage::gate("histories", Simulation, 70, "random histories of commits, procedures and disasters, judged by one ledger", &[], super::simulation::histories::run),
    Stage::extra("kubernetes", Operator, 75, "the test Kubernetes itself: volumes, addresses, node failures, cleanup", &[Kubernetes], super::operator::kubernetes::run),
    Stage::extra("demo", Packages, 480, "cargo demo as a user types it, with and without --kubernetes", &[Kubernetes], super::packages::demo::run),
    Stage::gate("rolling-restart", Operator, 136, "from helm install to a rolling restart under load", &[Kubernetes], super::operator::rolling_restart::run),
    Stage::extra("operator", Operator, 720, "from helm install to uninstall, with clients, crashes and lost nodes", &[Kubernetes, Java, Python], super::operator::operator::run),
    Stage::extra("operator-kills", Operator, 300, "rolling restarts and scaling while the operator is killed repeatedly", &[Kubernetes], super::operator::operator_kills::run),
    Stage::extra("upgrades", Operator, 460, "an upgrade from the previous release, and back, under load", &[Kubernetes, Git, Micromamba], super::operator::upgrades::run),
    Stage::extra("operations", Guides, 600, "the commands of docs/operations, under load", &[Kubernetes], super::guides::operations::run),
    Stage::extra("manual-local", Guides, 40, "the tasks for backups, restores and retention as written, under ottla up", &[], super::guides::manual_local::run),
    Stage::extra("manual", Guides, 900, "the pages of the main tasks as written, and the output that they show", &[Kubernetes, Java, Go, Curl, Micromamba], super::guides::manual::run),
    Stage::extra("secure", Security, 420, "secured listeners, users, CAs and authorization on Kubernetes", &[Kubernetes, Java], super::security::secure::run),
    Stage::extra("kerberos-kubernetes", Security, 300, "Kerberos on Kubernetes: keytabs and their status, users, tokens, a link", &[Kubernetes, Kerberos], super::security::kerberos_kubernetes::run),
    Stage::extra("service-accounts-kubernetes", Security, 900, "projected tokens with four client libraries, across renewals and a key rotation; a commit in the audit log", &[Kubernetes, Java, Go, Python], super::security::service_accounts_kubernetes::run),
    Stage::extra("tiered-kubernetes", Recovery, 420, "tiered storage on Kubernetes: the bucket's status, held changes, an outage, a takeover", &[Kubernetes, Curl, Micromamba], super::recovery::tiered_kubernetes::run),
    Stage::extra("backup-kubernetes", Recovery, 720, "backup on Kubernetes: a drill, a pruned topic, a deleted namespace, a killed restore, the owners", &[Kubernetes, Java, Curl, Micromamba], super::recovery::backup_kubernetes::run),
    Stage::extra("mirror-kubernetes", Recovery, 360, "KafkaMirrorLink on Kubernetes: grants, Secrets, promotion under load, failover", &[Kubernetes], super::recovery::mirror_kubernetes::run),
    Stage::gate("adoption-lint", Guides, 19, "the scripts and clients of adoption, client-moves and own-logs under their linters", &[Java, Go, Python, ShellCheck], super::guides::adoption_lint::run),
    Stage::extra("adoption", Guides, 480, "the guide from an imitation of Strimzi to Ottla, as written and with traffic", &[Kubernetes, Java], super::guides::adoption::run),
    Stage::extra("client-moves", Guides, 480, "what running clients of each library do when their address leads to a promoted cluster", &[Java, Go, Python], super::guides::client_moves::run),
    Stage::extra("registry-kubernetes", Operator, 120, "the schema registry of a secured cluster on Kubernetes: users' Secrets, a killed pod, removal", &[Kubernetes], super::operator::registry_kubernetes::run),
    Stage::extra("connect-move", Applications, 360, "KafkaConnect, links and the deployed console on an Apache Kafka, then the move to a KafkaCluster", &[Kubernetes, Java, Curl], super::applications::connect_move::run),
    Stage::extra("connect-kubernetes", Applications, 840, "KafkaConnect with Debezium and PostgreSQL: kills, new passwords, broken plugins", &[Kubernetes, Java, Python, Curl, Lua], super::applications::connect_kubernetes::run),
    Stage::extra("all-features", Recovery, 2600, "one cluster with every feature, under load: an upgrade from the previous release and back, a restored topic, a failback", &[Kubernetes, Java, Curl, Micromamba, Git], super::recovery::all_features::run),
    Stage::extra("endurance", Faults, 2200, "every feature for half an hour: optimised programs, memory limits, steady load and a fault each minute", &[Kubernetes, Java, Curl, Micromamba], super::faults::endurance::run),
    Stage::extra("zones-kubernetes", Operator, 180, "spec.bucketTransport in three zones, with an unchanged Java application", &[Kubernetes, Java, Curl, Micromamba], super::operator::zones_kubernetes::run),
    Stage::extra("console-kubernetes", Operator, 120, "the chart's console and ottla console CLUSTER: logins, owners, a rolling restart", &[Kubernetes], super::operator::console_kubernetes::run),
    Stage::extra("diagnostics-kubernetes", Operator, 120, "ottla report with marked passwords and few permissions; the clients of a deleted KafkaTopic", &[Kubernetes], super::operator::diagnostics_kubernetes::run),
    Stage::extra("pipeline-kubernetes", Applications, 70, "a dry run of the example pipeline's manifests, and its Connect worker in a pod", &[Kubernetes, Java], super::applications::pipeline_kubernetes::run),
    Stage::extra("pods", Platforms, 240, "pod templates, quotas, limit ranges and the admission rules of OpenShift", &[Kubernetes], super::platforms::pods::run),
    Stage::extra("listeners", Platforms, 300, "every type of listener with a client outside; changed addresses; network policies", &[Kubernetes, Java, Micromamba], super::platforms::listeners::run),
    Stage::extra("shared-rules", Platforms, 600, "state topics, readable Secrets, required labels, forbidden PDBs and lost nodes", &[Kubernetes, Java], super::platforms::shared_rules::run),
    Stage::extra("platforms", Platforms, 300, "dual-stack Services, enforced NetworkPolicies and random user IDs", &[Kubernetes, Java], super::platforms::platforms::run),
    Stage::extra("gitops", Platforms, 680, "repeated applies, Flux's pruning, a slow API server, foreign PDBs, the chart, the example fleet", &[Kubernetes], super::platforms::gitops::run),
    Stage::extra("flux", Platforms, 450, "Flux's controllers install and upgrade the example fleet, prune and restore a topic, and rebuild namespaces", &[Kubernetes, Git, Curl, Micromamba], super::platforms::flux::run),
    Stage::extra("reverts", Platforms, 330, "under Flux's controllers, prunes and renames with default settings are reverted after 0, 5 and 60 seconds", &[Kubernetes, Git], super::platforms::reverts::run),
    Stage::extra("cert-manager", Platforms, 150, "cert-manager's controllers issue and renew the certificates of listeners under traffic", &[Kubernetes, Openssl], super::platforms::cert_manager::run),
    Stage::extra("newest-kubernetes", Platforms, 150, "the chart, the quickstart and a rolling restart on Kubernetes 1.37", &[Kubernetes], super::platforms::newest_kubernetes::run),
    Stage::gate("pull-requests", Platforms, 26, "the jobs for GitHub and GitLab on the example fleet; plans of whole repositories, and of 10,000 topics", &[Kubernetes, Git, Curl, ShellCheck], super::platforms::pull_requests::run),
    Stage::extra("gitops-lint", Platforms, 156, "the driver of Flux's library under go vet", &[Go], super::platforms::gitops_lint::run),
    Stage::gate("health-checks", Platforms, 2, "the Argo CD health checks against recorded statuses", &[Lua], super::platforms::health_checks::run),
    Stage::gate("alerts", Platforms, 4, "the alert rules under promtool, and their runbook entries", &[Prometheus], super::platforms::alerts::run),
    Stage::extra("monitoring", Platforms, 240, "dashboards and alerts against a Prometheus that scrapes a cluster; ottla status", &[Kubernetes, Prometheus, Java, Python], super::platforms::monitoring::run),
    Stage::extra("incidents", Guides, 920, "the status and the runbooks when nodes, volumes or pods fail", &[Kubernetes], super::guides::incidents::run),
    Stage::extra("restores", Recovery, 360, "clusters restored from backups of their objects or volumes", &[Kubernetes], super::recovery::restores::run),
    Stage::extra("full-disks", Faults, 120, "brokers whose disks fill up, and their recovery", &[Root, Python], super::faults::full_disks::run),
    Stage::extra("memory-limits", Faults, 120, "a broker in a cgroup of 64 MiB, 128 MiB and 1 GiB, under load", &[Root], super::faults::memory_limits::run),
    Stage::extra("bench-smoke", Programs, 380, "every benchmark runs", &[Java, Cmake, Kubernetes, Curl, Micromamba], super::programs::bench_smoke::run),
];

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn every_stage_has_a_file_of_its_name() {
        let catalog = include_str!("catalog.rs");
        for stage in STAGES {
            let module = stage.name.replace('-', "_");
            let group = format!("{:?}", stage.group).to_lowercase();
            let row = catalog.lines().find(|line| line.contains(&format!("(\"{}\", ", stage.name))).unwrap();
            assert!(
                row.ends_with(&format!(" super::{group}::{module}::run),")),
                "not `run` of stages/{group}/{module}.rs: {row}"
            );
        }
    }

    #[test]
    fn names_are_unique_and_released_names_remain() {
        let names: BTreeSet<&str> = STAGES.iter().map(|stage| stage.name).collect();
        assert_eq!(names.len(), STAGES.len());
        let released = "fmt layering clippy test codec-oracle fuzz sim storage-oracle node answers-oracle \
            tools-oracle cli up agent crds reconciler interleavings cluster hostile compat-librdkafka \
            compat-franz-go compat-kafka-python compat-kafka-tools demo kubernetes topics operator bench-smoke";
        for name in released.split_whitespace().chain(ALONE.iter().copied()) {
            assert!(names.contains(name), "{name}");
        }
    }
}
