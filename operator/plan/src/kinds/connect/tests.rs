use std::collections::BTreeSet;

use jiff::SignedDuration;
use k8s_openapi::api::core::v1::Pod;
use security::acl::{Acl, Operation, PatternType, Permission, ResourceType};
use serde_json::{Value, json};

use super::*;
use crate::kinds::links::{Files, Runtime};
use crate::objects::secret::Secret;
use crate::objects::verdict::Verdict;
use crate::{Health, Kind, Object, ObjectExt, ObjectId, Reason};

const RUNTIME: Runtime<'_> = Runtime { image: "ottla:1", upgrades: false, image_pull_secrets: &[] };

fn connect(mut spec: Value) -> ManagedConnect {
    spec["cluster"] = json!("main");
    let resource =
        json!({"apiVersion": "", "kind": "", "metadata": {"namespace": "shop", "name": "cdc"}, "spec": spec});
    Managed::declared(&serde_json::from_value(resource).unwrap())
}

fn inputs(password: &str) -> Inputs {
    let secret = Secret { data: [("password".to_owned(), password.into())].into(), ..Default::default() };
    let connection =
        [("bootstrap.servers", "b:1"), ("sasl.jaas.config", "login"), ("schema.registry.url", "http://r")];
    let connection = connection.map(|(key, value)| (key.to_owned(), value.to_owned())).into();
    Inputs { connection, secrets: [("db".to_owned(), secret)].into(), broker_count: 5, ..Default::default() }
}

fn empty() -> Live {
    Live { uid: "own".to_owned(), now: "2026-06-01T00:00:00Z".parse().unwrap(), ..Default::default() }
}

/// Writes the desired objects, and returns the pod template.
fn apply(connect: &ManagedConnect, live: &mut Live, inputs: &Inputs, runtime: &Runtime<'_>) -> Value {
    let (objects, problem) = connect.desired(live, Ok(inputs), runtime);
    assert_eq!(problem, None);
    live.objects.extend(objects.into_iter().map(|object| (object.id(), object)));
    json!(live.stateful_set().unwrap())["spec"]["template"].take()
}

/// Workers whose current revision is `new`, with pods of these revisions and statuses.
fn running(pods: &[(&str, &Value)]) -> (ManagedConnect, Live) {
    let connect = connect(json!({"replicas": 2, "plugins": [{"name": "mine", "image": "i", "path": "/"}]}));
    let mut live = empty();
    apply(&connect, &mut live, &inputs("hunter2"), &RUNTIME);

    let mut set = json!(live.stateful_set().unwrap());
    set["metadata"]["uid"] = json!("set");
    set["status"] = json!({"replicas": 2, "updateRevision": "new"});

    let set = Object::from_json(Kind::StatefulSet, set).unwrap();
    live.objects.insert(set.id(), set);
    for (index, (revision, status)) in pods.iter().enumerate() {
        let metadata = json!({
            "name": index.to_string(),
            "creationTimestamp": "2026-05-31T23:59:00Z",
            "labels": {"controller-revision-hash": revision},
            "ownerReferences": [{"apiVersion": "", "kind": "", "name": "", "uid": "set"}],
        });
        live.pods
            .push(serde_json::from_value::<Pod>(json!({"metadata": metadata, "status": status})).unwrap());
    }
    (connect, live)
}

fn ready() -> Value {
    json!({"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]})
}

fn crashing(container: &str, output: &str) -> Value {
    let list = if container == "connect" { "containerStatuses" } else { "initContainerStatuses" };
    let state = json!({"waiting": {"reason": "CrashLoopBackOff"}});
    let last = json!({"terminated": {"exitCode": 1, "message": output}});
    json!({list: [{"name": container, "state": state, "lastState": last}]})
}

#[test]
fn every_client_gets_the_login_and_only_listed_secrets_can_be_read() {
    let config =
        json!({"config.providers": ["env"], "value.converter": "io.confluent.connect.avro.AvroConverter"});
    let settings = connect(json!({"config": config})).settings(&inputs("").connection, 5, "/secrets");
    for (key, value) in [
        ("sasl.jaas.config", "login"),
        ("admin.sasl.jaas.config", "login"),
        ("producer.sasl.jaas.config", "login"),
        ("consumer.sasl.jaas.config", "login"),
        ("offset.storage.topic", "connect.shop.cdc.offsets"),
        ("offset.storage.replication.factor", "3"),
        ("config.providers", "env,secret"),
        ("config.providers.secret.param.allowed.paths", "/secrets"),
        ("value.converter.schema.registry.url", "http://r"),
    ] {
        assert_eq!(settings[key], value, "{key}");
    }

    assert!(!settings.contains_key("key.converter.schema.registry.url"));
}

#[test]
fn the_heap_follows_the_memory_wherever_it_is_set() {
    let in_template =
        json!({"spec": {"containers": [{"name": "connect", "resources": {"limits": {"memory": "4Gi"}}}]}});
    for (spec, heap) in [
        (json!({}), "-Xmx640m"),
        (json!({"resources": {"limits": {"memory": "512Mi"}}}), "-Xmx256m"),
        (json!({"template": in_template}), "-Xmx3072m"),
    ] {
        assert!(
            apply(&connect(spec), &mut empty(), &inputs(""), &RUNTIME).to_string().contains(heap),
            "{heap}"
        );
    }
    assert!(
        connect(json!({"resources": {"limits": {"memory": "128Mi"}}}))
            .check([])
            .unwrap_err()
            .message
            .contains("384Mi")
    );
}

#[test]
fn only_the_users_changes_and_a_renewal_change_the_pods() {
    let mut connect = connect(json!({"secrets": ["db"]}));
    let mut live = empty();
    let newer = Runtime { image: "ottla:2", ..RUNTIME };
    let first = apply(&connect, &mut live, &inputs("a"), &RUNTIME);
    connect.spec.replicas = 7;
    assert_eq!(apply(&connect, &mut live, &Inputs { broker_count: 1, ..inputs("a") }, &newer), first);

    let rotated = apply(&connect, &mut live, &inputs("b"), &RUNTIME);
    assert_ne!(rotated, first);
    let requested = apply(
        &ManagedConnect { request: Some("now".into()), ..connect.clone() },
        &mut live,
        &inputs("b"),
        &RUNTIME,
    );
    assert_ne!(requested, rotated);
    assert_eq!(apply(&connect, &mut live, &inputs("b"), &RUNTIME), requested);

    let data =
        |live: &Live| live.objects[&ObjectId::new(Kind::Secret, "cdc-connect")].to_json()["data"].take();
    let before = data(&live);
    live.now += SignedDuration::from_hours(310 * 24);
    assert_ne!(apply(&connect, &mut live, &inputs("b"), &RUNTIME), requested);
    assert!(
        data(&live)["ca.crt"] == before["ca.crt"]
            && data(&live)["tls.crt"] != before["tls.crt"]
            && before["ca.key"].is_null()
    );
}

/// Another digest would restart all workers at an operator upgrade. A new field must not be serialized while it is unset.
#[test]
fn the_revision_is_that_of_released_operators() {
    let rest = rest::RestFiles(Files::from([("store.password".to_owned(), b"key".to_vec())]));
    assert_eq!(connect(json!({"secrets": ["db"]})).revision(&inputs("a"), &rest), "ddc92dcdfdce424a");
}

#[test]
fn workers_restart_one_at_a_time_and_a_bad_change_stops_at_the_first() {
    let up = &ready();
    let starting = &json!({"phase": "Running"});
    let broken = &crashing("plugins", "");
    for (pods, next) in [
        (&[("old", up), ("old", up)][..], Some("1")),
        (&[("old", up)], None),
        (&[("old", up), ("new", starting)], None),
        (&[("old", up), ("new", broken)], None),
        (&[("old", up), ("new", up)], Some("0")),
        (&[("old", starting), ("old", up)], Some("0")),
        (&[("new", starting), ("old", broken)], Some("1")),
        (&[("new", up), ("new", up)], None),
    ] {
        assert_eq!(running(pods).1.next_restart(&connect(json!({}))).map(ObjectExt::name), next, "{pods:?}");
    }

    let (_, live) = running(&[("old", up), ("new", up)]);
    assert!(
        live.next_restart(&connect(json!({"config": {"scheduled.rebalance.max.delay.ms": 300_000}})))
            .is_none()
    );
}

#[test]
fn the_status_names_the_plugin_or_the_exception_but_no_password() {
    let verdict = |status: Value| {
        let (connect, live) = running(&[("new", &ready()), ("new", &status)]);
        connect.verdict(&live, &inputs("hunter2"))
    };
    assert_eq!(verdict(ready()).health, Health::Ready);
    assert_eq!(verdict(json!({})).reason, Reason::WorkersStarting);

    for (container, output, reason, part) in [
        ("plugins", "plugin pg: wrong checksum\n", Reason::PluginFailed, "plugin pg: wrong checksum"),
        ("plugin-0", "exec format error", Reason::PluginFailed, "plugin mine: its image does not start"),
        (
            "connect",
            "A\nCaused by: a.ConfigException: bad hunter2\n\tat b\n",
            Reason::WorkersFailing,
            ": a.ConfigException: bad [hidden];",
        ),
    ] {
        let found = verdict(crashing(container, output));
        assert!(found.reason == reason && found.message.contains(part), "{found:?}");
    }
}

#[test]
fn a_problem_leaves_workers_and_foreign_objects_alone() {
    let (mut connect, mut live) = running(&[]);
    let waiting = Verdict::reconciling(Reason::UserNotReady, "");
    connect.spec.replicas = 0;
    connect.spec.image = Some("other".to_owned());

    let written = connect.desired(&live, Err(&waiting), &RUNTIME).0[0].to_json();
    assert_eq!(written["spec"]["replicas"], 0);
    assert_eq!(written["spec"]["template"], json!(live.stateful_set())["spec"]["template"]);
    assert!(connect.desired(&empty(), Err(&waiting), &RUNTIME).0.is_empty());

    let foreign = Object::from_json(Kind::Service, json!({"metadata": {"name": "cdc-connect-api"}})).unwrap();
    live.objects.insert(foreign.id(), foreign);
    let (objects, problem) = connect.desired(&live, Ok(&inputs("")), &RUNTIME);
    assert!(objects.is_empty() && problem.unwrap().reason == Reason::NameConflict);
}

#[test]
fn running_workers_keep_their_group_and_topics() {
    let new = connect(json!({"groupId": "own", "offsetStorageTopic": "connect.other.cdc.offsets"}));
    let mut other = ManagedConnect { namespace: "other".to_owned(), created_at: 9, ..connect(json!({})) };
    assert_eq!(new.check([&other]), Ok(()));
    other.status.group_id = Some(other.group_id());
    assert_eq!((new.check([&other]).unwrap_err().reason, other.check([&new])), (Reason::GroupTaken, Ok(())));
}

#[test]
fn missing_rights_are_named() {
    let acl = |resource_type, operation| Acl {
        resource_type,
        resource_name: "g".to_owned(),
        pattern_type: PatternType::Prefixed,
        principal: "User:u".to_owned(),
        host: "10.0.0.1".to_owned(),
        operation,
        permission: Permission::Allow,
    };

    let connect = connect(json!({"groupId": "g", "user": "u"}));
    let mut acls = BTreeSet::from([Operation::Read, Operation::Write].map(|it| acl(ResourceType::Topic, it)));
    let message = connect.missing_rights("u", &acls, &["g.status".to_owned()]).unwrap().message;
    assert!(
        message.starts_with("User:u lacks Read on group 'g'; Create on topic 'g.status': add"),
        "{message}"
    );

    acls.insert(acl(ResourceType::Group, Operation::All));
    assert_eq!(connect.missing_rights("u", &acls, &[]), None);
}

/// Writes the desired objects, which must include a check, and gives its pod this status.
fn run_check(connect: &ManagedConnect, live: &mut Live, status: &Value) {
    let (objects, _) = connect.desired(live, Ok(&inputs("hunter2")), &RUNTIME);
    let check = objects.into_iter().find(|object| object.id() == connect.check_id()).unwrap();
    let mut pod = check.to_json()["spec"]["template"].take();
    pod["status"] = status.clone();
    live.check_pods = vec![serde_json::from_value(pod).unwrap()];
    live.objects.insert(check.id(), check);
}

#[test]
fn a_running_worker_changes_only_after_another_pod_has_installed_its_plugins() {
    let (mut connect, mut live) = running(&[("new", &ready())]);
    let before = json!(live.stateful_set())["spec"]["template"].take();
    let desired =
        |connect: &ManagedConnect, live: &Live| connect.desired(live, Ok(&inputs("hunter2")), &RUNTIME);
    let unschedulable =
        json!({"conditions": [{"type": "PodScheduled", "status": "False", "message": "full"}]});

    connect.spec.plugins[0].image = Some("second".to_owned());
    for (status, expected) in [
        (json!({}), "checking the plugins"),
        (crashing("plugins", "plugin pg: wrong checksum"), "cannot install plugin pg: wrong checksum"),
        (crashing("plugin-0", ""), "plugin mine: its image does not start"),
        (unschedulable, "full; correct that, or set spec.checkPlugins"),
    ] {
        run_check(&connect, &mut live, &status);
        let (objects, problem) = desired(&connect, &live);
        assert!(problem.unwrap().message.contains(expected), "{expected}");
        assert_eq!(
            objects.iter().map(Object::kind).collect::<Vec<_>>(),
            [Kind::StatefulSet, Kind::Deployment]
        );
        assert_eq!(objects[0].to_json()["spec"]["template"], before);
        assert!(connect.finished_check(&live, &objects).is_none());
    }
    assert_eq!(live.check_pods[0].label(CONNECT), None);
    assert!(!json!(live.check_pods).to_string().contains("secretName"));

    run_check(&connect, &mut live, &ready());
    let (objects, problem) = desired(&connect, &live);
    assert_eq!(problem, None);
    assert!(connect.finished_check(&live, &objects).is_some());

    connect.spec.plugins[0].image = Some("third".to_owned());
    assert!(desired(&connect, &live).1.is_some(), "the check of the second image counts for the third");
    connect.spec.check_plugins = Some(false);
    assert_eq!(desired(&connect, &live).1, None);
}

#[test]
fn the_check_also_protects_a_worker_that_is_down_for_a_moment() {
    let pending = json!({"phase": "Pending"});
    for pods in [&[][..], &[("new", &pending)], &[("new", &crashing("connect", ""))]] {
        let (mut connect, live) = running(pods);
        connect.spec.plugins[0].image = Some("unchecked".to_owned());

        let (_, problem) = connect.desired(&live, Ok(&inputs("hunter2")), &RUNTIME);
        assert!(problem.unwrap().message.contains("checking the plugins"), "{pods:?}");
    }
}

#[test]
fn a_secret_with_the_usual_name_is_left_to_its_owner() {
    let connect = connect(json!({"user": "cdc-connect"}));
    let mut live = empty();
    let taken = ["cdc-connect", "cdc-connect-api"]
        .map(|name| Object::from_json(Kind::Secret, json!({"metadata": {"name": name}})).unwrap());
    live.objects.extend(taken.iter().map(|secret| (secret.id(), secret.clone())));

    let template = apply(&connect, &mut live, &inputs(""), &RUNTIME);
    assert!(template.to_string().contains(r#""secretName":"cdc-connect-ottla""#));
    let status = connect.status(&Verdict::ready(""), Some(&live), "");
    assert_eq!(status.rest_secret.as_deref(), Some("cdc-connect-api-ottla"));

    for secret in taken {
        assert_eq!(live.objects.remove(&secret.id()).unwrap().to_json(), secret.to_json());
    }
    assert_eq!(apply(&connect, &mut live, &inputs(""), &RUNTIME), template);
}

#[test]
fn log_levels_change_the_secret_but_not_the_pods() {
    let mut live = empty();
    let before = apply(&connect(json!({})), &mut live, &inputs(""), &RUNTIME);
    let verbose = connect(json!({"logging": {"level": "WARN", "loggers": {"io.debezium": "DEBUG"}}}));
    assert_eq!(apply(&verbose, &mut live, &inputs(""), &RUNTIME), before);

    let secret = Secret::from_json(&live.objects[&ObjectId::new(Kind::Secret, "cdc-connect")].to_json());
    let file = String::from_utf8_lossy(&secret.data["log4j2.properties"]);
    assert!(file.contains("rootLogger.level=WARN\nlogger.0.name=io.debezium\nlogger.0.level=DEBUG\n"));

    for name in ["", "root", "a\nb", "${env:HOME}"] {
        assert_eq!(
            connect(json!({"logging": {"loggers": {name: "INFO"}}})).spec.violations().len(),
            1,
            "{name}"
        );
    }
}

#[test]
fn an_open_listener_beside_logins_is_closed_to_the_workers_of_other_namespaces() {
    let open = json!({"name": "open", "port": 9092, "type": "internal", "networkPolicyPeers": []});
    let login = json!({"name": "login", "port": 9093, "type": "internal", "authentication": {"type": "scram-sha-512"}});
    let closed_listener = |workers: Value, listeners: Value| {
        let spec = json!({"pools": [], "listeners": listeners, "topicNamespaces": ["shop"]});
        let spec: api::KafkaClusterSpec = serde_json::from_value(spec).unwrap();
        let cluster = crate::kinds::users::ClusterFacts::new("main", &spec, &[], None);
        connect(workers).closed_listener(&cluster, &(&spec).into())
    };

    let foreign = json!({"clusterNamespace": "kafka"});
    assert_eq!(closed_listener(foreign.clone(), json!([open, login])).as_deref(), Some("open"));
    assert_eq!(closed_listener(foreign, json!([open])), None);
    assert_eq!(closed_listener(json!({}), json!([open, login])), None);
    assert_eq!(
        closed_listener(json!({"clusterNamespace": "kafka", "user": "cdc"}), json!([open, login])),
        None
    );
}

#[test]
fn a_move_waits_for_the_connectors_and_their_offsets() {
    use StorageTopic::{Copy, Empty, Filled, Missing};

    for (topics, former_offsets, awaited) in [
        ([Filled, Filled, Empty], None, None),
        ([Filled, Empty, Filled], Some(Empty), None),
        ([Filled, Missing, Filled], Some(Empty), Some("'connect.shop.cdc.offsets' with its records")),
        ([Filled, Empty, Filled], Some(Filled), Some("'connect.shop.cdc.offsets' with its records")),
        ([Filled, Empty, Filled], None, Some("the former cluster confirms")),
        ([Empty, Empty, Empty], Some(Missing), Some("'connect.shop.cdc.configs' with its records")),
        ([Filled, Filled, Copy("shop.copy".to_owned())], None, Some("mirror link 'shop.copy'")),
    ] {
        let message = connect(json!({}))
            .check_move(&topics, former_offsets.as_ref())
            .err()
            .map(|verdict| verdict.message);
        assert_eq!(message.is_some(), awaited.is_some(), "{topics:?}");
        assert!(message.unwrap_or_default().contains(awaited.unwrap_or_default()), "{topics:?}");
    }
}

#[test]
fn workers_never_run_in_two_clusters() {
    let (mut connect, mut live) = running(&[("new", &ready()), ("new", &ready())]);
    connect.status.group_id = Some(connect.group_id());
    connect.status.external_cluster = Some(Box::default());

    // Returns the StatefulSet's replicas, and whether the spec was applied.
    let reconcile = |live: &mut Live, inputs: Result<&Inputs, &Verdict>| {
        let (objects, problem) = connect.desired(live, inputs, &RUNTIME);
        assert!(problem.is_none() || objects.len() == 1, "the Secret has changed too early");

        let mut set = objects.last().unwrap().to_json();
        set["metadata"]["uid"] = json!("set");
        let set = Object::from_json(Kind::StatefulSet, set).unwrap();
        live.objects.insert(set.id(), set);
        (live.desired_count(), problem.is_none())
    };
    let pending = connect.move_pending("the link is promoted");
    let moved = inputs("other");

    assert_eq!(reconcile(&mut live, Err(&pending)), (2, false));
    assert_eq!(reconcile(&mut live, Ok(&moved)), (0, false));
    assert_eq!(reconcile(&mut live, Ok(&moved)), (0, false));

    live.pods.clear();
    assert_eq!(reconcile(&mut live, Err(&pending)), (0, false));
    assert_eq!(reconcile(&mut live, Ok(&moved)), (2, true));
}
