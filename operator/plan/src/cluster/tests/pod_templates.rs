//! Pod templates, additional metadata, the policies of namespaces, and the revisions of StatefulSets.

use super::rolls::three_nodes;
use super::*;
use crate::objects::labels::RESTART;

const PVC: &str = "data-demo-nodes-0";
const QUOTA: &str = "{hard: {limits.cpu: 8, limits.memory: 8Gi}}";

fn from_yaml<T: serde::de::DeserializeOwned>(text: &str) -> T {
    serde_json::from_value(api::from_yaml::<Value>(text).unwrap()).unwrap()
}

fn set_template(world: &mut World, template: &str) -> Plan {
    world.facts.cluster.spec.pools[0].template = from_yaml(template);
    world.reconcile()
}

fn pod(world: &World) -> Value {
    world.get(Kind::StatefulSet, "demo-nodes")["spec"]["template"].clone()
}

fn names_at<'a>(pod: &'a Value, pointer: &str) -> Vec<&'a str> {
    list(pod, pointer).iter().map(|item| text(item, "/name")).collect()
}

/// A namespace with a quota and a LimitRange of this spec, unless it is empty.
fn policy(quota: &str, range: &str) -> NamespacePolicy {
    let object = |spec: &str| (!spec.is_empty()).then(|| format!("{{metadata: {{name: q}}, spec: {spec}}}"));
    let quotas = object(quota).iter().map(|text| from_yaml(text)).collect();
    NamespacePolicy::new(None, quotas, object(range).iter().map(|text| from_yaml(text)).collect())
}

/// The resources of the broker and of the agent, each as its CPU and memory request, then its limits.
fn resources(world: &World) -> [String; 2] {
    let pod = pod(world);
    ["containers", "initContainers"].map(|containers| {
        let amounts = ["/requests/cpu", "/requests/memory", "/limits/cpu", "/limits/memory"];
        let amounts = amounts.map(|amount| text(&pod["spec"][containers][0]["resources"], amount));
        amounts.map(|amount| if amount.is_empty() { "-" } else { amount }).join(" ")
    })
}

#[test]
fn a_template_is_merged_rolled_out_and_rolled_back() {
    let mut world = three_nodes();
    let before = pod(&world);
    assert_eq!(set_template(&mut world, "{metadata: {}, spec: {tolerations: []}}").restarts, []);
    let plan = set_template(
        &mut world,
        "{metadata: {labels: {team: data}}, spec: {
          affinity: {podAntiAffinity: null}, terminationGracePeriodSeconds: 15, securityContext: {runAsUser: 2000},
          initContainers: [{name: first, image: a}],
          containers: [{name: side, image: b, volumeMounts: [{name: data, mountPath: /d}]},
            {name: agent, resources: {limits: {cpu: 0.005}}},
            {name: broker, env: [{name: TZ, value: UTC}], volumeMounts: [{name: tmp, mountPath: /tmp}]}],
          volumes: [{name: tmp, emptyDir: {}}]}}",
    );
    assert_eq!(
        restarts(&plan)[2],
        "demo-nodes-2: template (affinity, containers, initContainers, labels, securityContext, \
         terminationGracePeriodSeconds, volumes)"
    );
    let after = pod(&world);
    assert_eq!(names_at(&after, "/spec/containers"), ["broker", "side"]);
    assert_eq!(names_at(&after, "/spec/initContainers"), ["first", "agent"]);
    assert_eq!(names_at(&after, "/spec/containers/0/volumeMounts"), ["data", "run", "certificates", "tmp"]);
    let spec = &after["spec"];
    assert_eq!(
        spec["containers"][0]["env"],
        json!([{"name": "TZ", "value": "UTC"}, {"name": "OTTLA_PRE_STOP_SECONDS", "value": "5"}])
    );
    assert_eq!(spec["containers"][0]["command"], before["spec"]["containers"][0]["command"]);
    assert_eq!(spec["initContainers"][1]["resources"]["requests"], json!({"cpu": "0.005", "memory": "16Mi"}));
    assert_eq!(spec["affinity"], json!({}));
    assert_eq!(spec["securityContext"]["fsGroup"], 2000);
    assert_eq!(after["metadata"]["labels"]["team"], "data");
    assert_eq!(annotation(&after, crate::objects::pod_spec::template::SAFE_TO_EVICT), Some("run,tmp"));

    world.start_node("demo", 1);
    let plan = set_template(&mut world, "null");
    assert_eq!(plan.restarts.iter().map(|restart| restart.node_id).collect::<Vec<_>>(), [1]);
    assert_eq!(pod(&world), before);
}

#[test]
fn an_invalid_template_is_refused_by_its_path_and_changes_nothing() {
    let mut world = three_nodes();
    let before = world.facts.objects.clone();
    let large = format!("nodeSelector: {{a: {}}}", "b".repeat(64 << 10));
    for (spec, expected) in [
        ("toleration: []", ".toleration: unknown field"),
        ("securityContext: {runAsUsr: null}", ".securityContext.runAsUsr: unknown field"),
        ("tolerations: [{}, {efect: a}]", ".tolerations[1].efect: unknown field"),
        ("tolerations: {key: a}", ".tolerations: expected a list"),
        ("tolerations: [null]", ".tolerations[0]: expected an object"),
        ("nodeSelector: {a: true}", ".nodeSelector.a: expected a string: put it in quotes"),
        ("priorityClassName: {a: b}", ".priorityClassName: expected a string"),
        ("terminationGracePeriodSeconds: '30'", ".terminationGracePeriodSeconds: expected an integer"),
        ("terminationGracePeriodSeconds: 0", ".terminationGracePeriodSeconds: this is too short"),
        ("volumes: [{name: a, $patch: delete}]", ".volumes[0].$patch: patch directives"),
        ("serviceAccountName: a", ".serviceAccountName: the operator chooses"),
        ("hostname: null", ".hostname: the operator derives"),
        ("hostNetwork: true", ".hostNetwork: "),
        ("volumes: [{name: data, emptyDir: {}}]", ".volumes[0].name: the operator has a volume"),
        ("volumes: [{name: a}, {name: a}]", ".volumes[1].name: duplicate"),
        ("containers: [{image: a}]", ".containers[0].name: this required field"),
        ("containers: [{name: kafka}]", ".containers[0].image: an additional container needs an image"),
        ("containers: [{name: broker, image: a}]", ".containers[0].image: the operator controls"),
        (
            "initContainers: [{name: agent, startupProbe: null}]",
            ".initContainers[0].startupProbe: the operator",
        ),
        ("initContainers: [{name: broker}]", ".initContainers[0].name: this is not an init container"),
        (
            "containers: [{name: agent}], initContainers: [{name: agent}]",
            ".initContainers[0].name: this container",
        ),
        (
            "containers: [{name: agent, env: [{name: OTTLA_DATA_DIR}]}]",
            ".containers[0].env[0].name: the operator",
        ),
        (
            "containers: [{name: broker, volumeMounts: [{name: run, mountPath: /var//lib/}]}]",
            ".containers[0].volumeMounts[0].mountPath: this path overlaps",
        ),
        (
            "containers: [{name: broker, volumeMounts: [{name: a, mountPath: /a}]}]",
            ".containers[0].volumeMounts[0].name: the pod has no volume",
        ),
        (
            "containers: [{name: a, image: a, ports: [{containerPort: 9404}]}]",
            ".containers[0].ports[0].containerPort",
        ),
        (
            "containers: [{name: agent, resources: {limits: {cpu: lots}}}]",
            ".containers[0].resources.limits.cpu: not a",
        ),
        (
            "containers: [{name: agent, resources: {requests: {cpu: 2}, limits: {cpu: 1}}}]",
            ".containers[0].resources.requests.cpu: the request is larger",
        ),
        (large.as_str(), ": it has 655"),
    ] {
        let plan = set_template(&mut world, &format!("{{spec: {{{spec}}}}}"));
        assert_eq!(
            (world.health().as_str(), plan.restarts.len()),
            ("False InvalidSpec Stalled", 0),
            "{spec}"
        );
        let message = world.message();
        assert!(message.starts_with(&format!("spec.pools[0].template.spec{expected}")), "{spec}: {message}");
        assert_eq!(world.facts.objects, before, "{spec}");
    }
}

#[test]
fn a_template_waits_for_approval_and_for_a_window_unless_its_pod_is_stuck() {
    let mut world = three_nodes();
    let before = pod(&world);
    world.facts.cluster.spec.changes.mode = api::ChangesMode::Approve;
    assert!(set_template(&mut world, "{spec: {nodeSelector: {a: b}}}").held.is_some());
    assert_eq!(pod(&world), before);
    world.facts.cluster.spec.changes = from_yaml("{windows: [{cron: '0 12 * * *', duration: 1h}]}");
    assert!(world.reconcile().held.is_some());

    let mut stuck = world.edit(Kind::Pod, "demo-nodes-1");
    stuck["status"] = json!({"phase": "Pending"});
    stuck["metadata"]["creationTimestamp"] = json!("2025-12-31T23:00:00Z");
    drop(stuck);
    let plan = world.reconcile();
    assert_eq!(restarts(&plan), ["demo-nodes-1: template (nodeSelector)"]);
    assert!(plan.held.is_none() && plan.restarts[0].has_template);
}

#[test]
fn metadata_reaches_existing_objects_and_is_removed_again() {
    let mut world = three_nodes();
    world.edit(Kind::PersistentVolumeClaim, PVC)["metadata"]["labels"]["manual"] = json!("kept");
    let before = world.facts.objects.clone();
    for extra in ["{labels: {a: b}, annotations: {c: d}}", "{labels: {e: f}}", "null"] {
        let spec = &mut world.facts.cluster.spec;
        spec.services = from_yaml(extra);
        spec.service_account = from_yaml(extra);
        spec.pools[0].storage.metadata = from_yaml(extra);
        assert_eq!(world.reconcile().restarts, []);

        let desired: Value = from_yaml(extra);
        for (kind, name) in [
            (Kind::Service, "demo-bootstrap"),
            (Kind::ServiceAccount, "demo"),
            (Kind::PersistentVolumeClaim, PVC),
        ] {
            for pointer in ["/labels/a", "/annotations/c", "/labels/e"] {
                assert_eq!(
                    world.get(kind, name)["metadata"].pointer(pointer),
                    desired.pointer(pointer),
                    "{name}"
                );
            }
        }
    }

    assert_eq!(world.facts.objects, before);
}

#[test]
fn only_defaults_that_the_namespace_would_refuse_are_changed() {
    let plain = ["100m 128Mi - -", "10m 16Mi - -"];
    let small = "{limits: [{type: Container, default: {memory: 64Mi}}]}";
    let ratio = "{limits: [{type: Container, maxLimitRequestRatio: {memory: 2}}]}";
    for (quota, range, set, expected) in [
        ("{hard: {requests.cpu: 8}}", "", "null", plain),
        ("{hard: {limits.cpu: 8}, scopes: [Terminating]}", "", "null", plain),
        (QUOTA, "", "null", ["100m 128Mi 1 512Mi", "10m 16Mi 200m 128Mi"]),
        (QUOTA, "", "{requests: {memory: 4Gi}, limits: {cpu: 2}}", ["2 4Gi 2 4Gi", "10m 16Mi 200m 128Mi"]),
        (QUOTA, "{limits: [{type: Container, default: {cpu: 1, memory: 1Gi}}]}", "null", plain),
        ("", "{limits: [{type: Container, min: {memory: 64Mi}}]}", "null", [plain[0], "10m 64Mi - -"]),
        ("", small, "null", ["100m 64Mi - -", plain[1]]),
        ("", small, "{requests: {memory: 1Gi}}", ["100m 1Gi - 1Gi", plain[1]]),
        ("", ratio, "null", ["100m 256Mi - 512Mi", "10m 64Mi - 128Mi"]),
    ] {
        let mut world = World::new(demo());
        world.facts.namespace_policy = policy(quota, range);
        world.facts.cluster.spec.pools[0].resources = from_yaml(set);
        world.reconcile();
        world.start_pod("demo");
        world.reconcile();
        assert_eq!(world.reconcile().restarts, []);
        assert_eq!(resources(&world), expected, "{quota} {range} {set}");
    }
}

#[test]
fn a_later_quota_gives_running_brokers_no_limit_and_takes_no_pod() {
    let mut world = three_nodes();
    world.facts.namespace_policy = policy(QUOTA, "");
    assert_eq!(world.reconcile().restarts, []);
    assert_eq!(world.health(), "True Ready -");
    assert_eq!(resources(&world), ["100m 128Mi - -", "10m 16Mi 200m 128Mi"]);

    world.facts.cluster.metadata.annotations.insert(RESTART.to_owned(), "1".to_owned());
    assert_eq!(world.reconcile().restarts, []);
    assert_eq!(world.health(), "False Refused Stalled");
    assert!(world.message().ends_with("set spec.pools[0].resources.limits.cpu"), "{}", world.message());
    world.facts.cluster.spec.pools[0].resources = from_yaml("{limits: {cpu: 1, memory: 1Gi}}");
    assert_eq!(world.reconcile().restarts.len(), 3);
}

#[test]
fn openshift_assigns_the_user_and_the_groups() {
    let mut world = three_nodes();
    let namespace = from_yaml("{metadata: {annotations: {openshift.io/sa.scc.uid-range: 1000680000/10000}}}");
    world.facts.namespace_policy = NamespacePolicy::new(Some(namespace), Vec::new(), Vec::new());
    assert_eq!(world.reconcile().restarts, []);
    let expected =
        "{runAsNonRoot: true, fsGroupChangePolicy: OnRootMismatch, seccompProfile: {type: RuntimeDefault}}";
    assert_eq!(pod(&world)["spec"]["securityContext"], from_yaml::<Value>(expected));
}

#[test]
fn only_pods_that_need_no_restart_count_as_rolled_out() {
    let mut world = three_nodes();
    let revised = |world: &mut World, updated: i32| {
        world.edit(Kind::StatefulSet, "demo-nodes")["status"] = json!({"replicas": 3, "updatedReplicas": updated, "currentRevision": "old", "updateRevision": "new"});
        let pods: Vec<String> = revised_pods(&world.facts).into_iter().map(|change| change.id.name).collect();
        (pods.join(" "), rolled_out_sets(&world.facts).len())
    };
    assert_eq!(revised(&mut world, 0), ("demo-nodes-0 demo-nodes-1 demo-nodes-2".to_owned(), 0));

    set_template(&mut world, "{spec: {nodeSelector: {a: b}}}");
    world.start_node("demo", 1);
    assert_eq!(revised(&mut world, 0), ("demo-nodes-1".to_owned(), 0));

    world.edit(Kind::Pod, "demo-nodes-1")["metadata"]["labels"]["controller-revision-hash"] = json!("new");
    assert_eq!(revised(&mut world, 3), (String::new(), 1));
}
