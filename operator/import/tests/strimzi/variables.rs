//! What GitOps repositories add to Strimzi's manifests: Flux's variables, and annotations that protect PVCs.

use super::*;

#[test]
fn variables_stay_in_names_numbers_sizes_and_configs() {
    let nodes = "replicas: '${NODES}', roles: [broker, controller], resources: {limits: {memory: '${MEMORY}'}}, \
                 storage: {type: persistent-claim, size: '${DISK_SIZE}', class: '${STORAGE_CLASS}'}";
    let topic = "topicName: '${STAGE}.orders', partitions: '${PARTITIONS:=6}', config: {retention.ms: '${RETENTION}'}";
    let input = kafka("", "config: {log.retention.hours: '${HOURS:=24}'}", "").replace("9092", "'${PORT}'")
        + &document("KafkaNodePool", "nodes", nodes)
        + &document("KafkaTopic", "orders", topic);

    let result = import(&input);
    assert_eq!(fields(&result, FieldOutcome::NeedsEdit), [""; 0], "{}", result.manifest);
    for line in [
        "replicas: ${NODES}\n",
        "port: ${PORT}\n",
        "partitions: ${PARTITIONS:=6}\n",
        "size: \"${DISK_SIZE}\"\n",
        "memory: \"${MEMORY}\"\n",
        "log.retention.hours: \"${HOURS:=24}\"\n",
        "topicName: \"${STAGE}.orders\"\n",
    ] {
        assert!(result.manifest.contains(line), "{line} is not in {}", result.manifest);
    }
}

#[test]
fn a_variable_hides_no_other_mistake() {
    let result = import(&document("KafkaTopic", "orders", "partitions: '${PARTITIONS}', replicas: 0"));
    assert_eq!(fields(&result, FieldOutcome::NeedsEdit), ["spec.replicas"]);
}

#[test]
fn a_pool_of_variable_size_has_room_for_more_node_ids() {
    let first = pool("a", 7, "broker, controller", "").replace("replicas: 7", "replicas: '${NODES}'");
    let result = import(&(kafka("", "", "") + &first + &pool("b", 2, "broker", "")));
    assert_eq!(resources(&result)[0]["spec"]["pools"][1]["firstNodeId"], 100);
}

#[test]
fn the_annotations_that_the_operator_sets_on_pvcs_are_left_out() {
    let template = "template: {persistentVolumeClaim: {metadata: {annotations: {team: a, \
                    argocd.argoproj.io/sync-options: Prune=false, argocd.argoproj.io/compare-options: IgnoreExtraneous, \
                    kustomize.toolkit.fluxcd.io/prune: enabled}}}}";
    let result = import(&(kafka("", "", "") + &pool("a", 1, "broker, controller", template)));

    assert_eq!(fields(&result, FieldOutcome::NeedsEdit), [""; 0]);
    assert_eq!(
        fields(&result, FieldOutcome::Dropped),
        ["spec.template.persistentVolumeClaim.metadata.annotations.kustomize.toolkit.fluxcd.io/prune"]
    );
    assert_eq!(
        resources(&result)[0]["spec"]["pools"][0]["storage"]["metadata"],
        json!({"annotations": {"team": "a"}})
    );
}
