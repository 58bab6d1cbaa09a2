//! Every stage of `cargo verify`, in the order in which they run: cheap and informative ones first.

use super::Stage;
use crate::need::Need::{
    Clippy, Cmake, Cxx, Git, Go, Java, Kubernetes, Openssl, Python, Root, Rustfmt, StaticLibc,
};
use crate::{
    agent, bench, cli, cluster, compat, crds, demo, fuzz, hostile, install, interleavings, kubernetes,
    layering, mirror, node, operator, operator_topics, operator_users, oracle_acls, oracle_answers,
    oracle_codec, oracle_storage, oracle_tools, reconciler, released_data, rust, security, simulation, up,
};

// Name, typical seconds on two cores, description, needs, function.
#[rustfmt::skip]
pub const STAGES: &[Stage] = &[
    Stage::gate("fmt", 5, "formatting", &[Rustfmt], rust::fmt),
    Stage::gate("layering", 1, "dependencies between crates match docs/ARCHITECTURE.md", &[], layering::run),
    Stage::gate("clippy", 45, "lints on all targets, without warnings", &[Clippy], rust::clippy),
    Stage::gate("test", 310, "unit and property tests; generated files are up to date", &[], rust::test),
    Stage::gate("build", 215, "the programs that the following stages test", &[], rust::build),
    Stage::gate("sim", 75, "simulated clusters under faults", &[], simulation::run),
    Stage::extra("sim-mutations", 60, "the simulator detects injected bugs", &[], simulation::mutations),
    Stage::extra("sim-links", 300, "simulated mirror links under faults: copying, promotion, failover", &[], rust::simulated_links),
    Stage::extra("fuzz", 180, "every decoder under libFuzzer", &[Cxx], fuzz::run),
    Stage::gate("node", 5, "one broker: start, bad configuration, stop, kill, HTTP endpoint", &[], node::run),
    Stage::gate("cli", 30, "the ottla command", &[], cli::run),
    Stage::gate("up", 25, "ottla up: restarts, a killed node, mirror links, bad manifests", &[], up::run),
    Stage::gate("quickstart", 5, "cargo demo without Kubernetes", &[], demo::local_stage),
    Stage::gate("agent", 10, "the sidecar of broker pods: volumes, configuration, probes", &[], agent::run),
    Stage::gate("released-data", 10, "data stored by released versions is read back", &[], released_data::run),
    Stage::gate("dist", 10, "the release's checksums; installation from its tarball", &[StaticLibc], install::tarball_stage),
    Stage::extra("install", 360, "installation from the tarball and from a git URL", &[StaticLibc, Git], install::run),
    Stage::extra("hostile", 60, "malformed requests and greedy clients", &[], hostile::run),
    Stage::gate("codec-oracle", 20, "every message version against Apache Kafka's classes", &[Java], oracle_codec::run),
    Stage::gate("storage-oracle", 75, "Apache Kafka reads our files, and we read its files", &[Java], oracle_storage::run),
    Stage::gate("answers-oracle", 30, "responses to admin requests against Apache Kafka's", &[Java], oracle_answers::run),
    Stage::gate("acl-oracle", 40, "authorization, SASL errors and the security admin APIs against Apache Kafka's", &[Java], oracle_acls::run),
    Stage::extra("tools-oracle", 60, "the output of Kafka's tools for three nodes of each broker", &[Java, Root], oracle_tools::run),
    Stage::gate("compat-kafka-python", 20, "kafka-python's own tests", &[Python], |context| compat::stage(context, "kafka-python")),
    Stage::gate("clients", 15, "the newest kafka-clients, franz-go and sarama, and sarama 1.38: produce, consume, offsets", &[Java, Go], compat::clients::run),
    Stage::gate("security", 25, "clients and tools over TLS and every SASL mechanism; key and certificate rotation; quotas", &[Java, Go, Python, Openssl], security::run),
    Stage::gate("mirror", 30, "mirror links from Apache Kafka: offsets, promotion, MirrorMaker 2's formats", &[Java], mirror::run),
    Stage::extra("mirror-peers", 240, "mirror links with MirrorMaker 2, Kafka 2.8, Apache Kafka as the target, TLS and killed workers", &[Java], mirror::peers),
    Stage::extra("compat-librdkafka", 100, "librdkafka's own tests", &[Cmake, Root], |context| compat::stage(context, "librdkafka")),
    Stage::extra("compat-franz-go", 90, "franz-go's own tests", &[Go, Root], |context| compat::stage(context, "franz-go")),
    Stage::extra("compat-kafka-tools", 45, "Apache Kafka's command line tools", &[Java], |context| compat::stage(context, "kafka-tools")),
    Stage::gate("failover", 15, "kill -9 of a leader among three nodes, under Kafka's Java clients", &[Java, Root], cluster::failover),
    Stage::extra("cluster", 380, "three nodes under kills, partitions, power cuts and bad disks; mixed with Apache Kafka", &[Java, Root], cluster::run),
    Stage::extra("crds", 25, "what an API server accepts, defaults and rejects", &[Kubernetes], crds::run),
    Stage::extra("reconciler", 150, "KafkaCluster against an API server and its controllers", &[Kubernetes], reconciler::run),
    Stage::extra("topics", 120, "KafkaTopic against an API server: scale, errors, drift, a killed operator", &[Kubernetes], operator_topics::run),
    Stage::extra("users", 600, "KafkaUser against an API server: logins, ownership, grants, drift, 5,000 users", &[Kubernetes], operator_users::run),
    Stage::extra("interleavings", 100, "the operator killed between any two calls, on a model of Kubernetes", &[Kubernetes], interleavings::run),
    Stage::extra("kubernetes", 75, "the test Kubernetes itself: volumes, addresses, node failures, cleanup", &[Kubernetes], kubernetes::stage),
    Stage::extra("demo", 40, "cargo demo, with and without --kubernetes", &[Kubernetes], demo::stage),
    Stage::gate("rolling-restart", 95, "from helm install to a rolling restart under load", &[Kubernetes], operator::stages::rolling_restart),
    Stage::extra("operator", 720, "from helm install to uninstall, with clients, crashes and lost nodes", &[Kubernetes, Java, Python], operator::stages::lifecycle),
    Stage::extra("operator-kills", 300, "rolling restarts and scaling while the operator is killed repeatedly", &[Kubernetes], operator::stages::kills),
    Stage::extra("upgrades", 240, "a downgrade to an older build and back, under load", &[Kubernetes, Git], operator::stages::upgrades),
    Stage::extra("operations", 600, "the commands of docs/operations, under load", &[Kubernetes], operator::stages::operations),
    Stage::extra("secure", 420, "secured listeners, users, CAs and authorization on Kubernetes", &[Kubernetes, Java], operator::stages::secure),
    Stage::extra("mirror-kubernetes", 360, "KafkaMirrorLink on Kubernetes: grants, Secrets, promotion under load, failover", &[Kubernetes], operator::stages::mirror),
    Stage::extra("bench-smoke", 140, "every benchmark runs", &[Java, Cmake, Kubernetes], bench::smoke),
];

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn neither_the_gate_nor_a_stage_is_planned_for_more_than_20_minutes() {
        let gate: u64 = STAGES.iter().filter(|stage| stage.is_in_gate).map(|stage| stage.seconds).sum();
        assert!(gate <= 20 * 60, "{gate} s");
        assert!(STAGES.iter().all(|stage| stage.seconds <= 20 * 60));
    }

    #[test]
    fn names_are_unique_and_released_names_remain() {
        let names: BTreeSet<&str> = STAGES.iter().map(|stage| stage.name).collect();
        assert_eq!(names.len(), STAGES.len());
        let released = "fmt layering clippy test codec-oracle fuzz sim storage-oracle node answers-oracle \
            tools-oracle cli up agent crds reconciler interleavings cluster hostile compat-librdkafka \
            compat-franz-go compat-kafka-python compat-kafka-tools demo kubernetes topics operator bench-smoke";
        for name in released.split_whitespace() {
            assert!(names.contains(name), "{name}");
        }
    }
}
