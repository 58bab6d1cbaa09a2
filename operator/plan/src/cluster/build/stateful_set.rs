//! A pool's StatefulSet. See [`super::pod_template`] for its pods.

use api::{ClusterState, KafkaCluster, Pool, Role};
use k8s_openapi::api::apps::v1::{StatefulSet, StatefulSetOrdinals, StatefulSetSpec};
use k8s_openapi::api::core::v1::{
    PersistentVolumeClaim, PersistentVolumeClaimSpec, VolumeResourceRequirements,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use model::NodeId;
use render::{Address, PLACEMENT_VERSION, Placement, initial_controllers, volume_name};

use super::pod_template::pod_template;
use super::retention::NO_PRUNE;
use super::{exposure, extra_metadata};
use crate::cluster::live::identity::Identity;
use crate::cluster::live::pvcs::{retains_pvcs, retention};
use crate::cluster::live::{pods, start};
use crate::cluster::names::{
    CLUSTER_ID, CONTROLLER_PORT, DRAINED, HTTP_PORT, Names, PLACEMENT, REPLICATION_PORT, controller_pools,
    node_ids, pool_labels, pool_selector,
};
use crate::cluster::validate::conflicts::Conflicts;
use crate::cluster::{Facts, owned};
use crate::objects::object::{
    Object, ObjectExt, StatefulSetExt, TypedObject, match_labels, metadata, string_map, strings,
};
use crate::objects::pod_spec::quantities;
use crate::rules::workload::{Settings, Workload};
use crate::{Kind, ObjectId};

/// The StatefulSet of a pool; `None` until all node ports are allocated, and while a conflict prevents its creation.
pub(in crate::cluster) fn stateful_set(
    facts: &Facts,
    pool: &Pool,
    identity: &Identity,
    conflicts: &Conflicts,
) -> Option<StatefulSet> {
    let cluster = &facts.cluster;
    let names = Names(cluster);
    let name = names.stateful_set(pool);
    let live = facts.own_as::<StatefulSet>(&ObjectId::new(Kind::StatefulSet, &name));
    let pvcs = (0..pool.storage.volumes).map(|volume| {
        match live.and_then(|live| live.claim_templates().get(usize::from(volume))) {
            Some(found) => existing_claim_template(found),
            None => claim_template(cluster, pool, volume, identity),
        }
    });
    // A cluster that is being stopped keeps its pods until all can be shut down safely.
    let replicas = match cluster.spec.state {
        _ if !conflicts.allow_growth(facts, pool) => live?.replicas(),
        ClusterState::Running => Some(pool.replicas.cast_signed()),
        ClusterState::Stopped => live.map_or(Some(0), StatefulSet::replicas),
    };
    let spec = StatefulSetSpec {
        service_name: Some(names.pods()),
        replicas,
        ordinals: Some(StatefulSetOrdinals { start: Some(pool.first_node_id) }),
        persistent_volume_claim_retention_policy: Some(retention()),
        template: pod_template(facts, pool, &placement(facts, pool, identity)?),
        volume_claim_templates: Some(pvcs.collect()),
        ..Default::default()
    };

    let settings = Settings::for_cluster(&cluster.spec);
    let selector = match_labels(pool_selector(cluster, pool));
    Some(Workload::new(&settings, metadata(name, pool_labels(cluster, pool)), selector).stateful_set(spec))
}

/// A live StatefulSet that would delete its PVCs, changed only in that it retains them; `None` if it already does.
pub(in crate::cluster) fn with_retention(id: &ObjectId, live: &StatefulSet) -> Option<StatefulSet> {
    if retains_pvcs(live) {
        return None;
    }
    let mut set = edited(id, live, |spec| spec.persistent_volume_claim_retention_policy = Some(retention()));
    set.metadata.annotations = live.annotation(DRAINED).map(|drained| string_map([(DRAINED, drained)]));
    Some(set)
}

/// A live StatefulSet whose update is held, with only the changes that cannot wait: the formed nodes, whose volumes must
/// never be formatted again, and, if it may grow, more replicas of its current template. `None` if there are none.
pub(in crate::cluster) fn held_update(
    id: &ObjectId,
    live: &StatefulSet,
    planned: &StatefulSet,
    may_grow: bool,
) -> Option<StatefulSet> {
    let placed = |set: &StatefulSet| Placement::from_json(set.template()?.annotation(PLACEMENT)?).ok();
    let was = placed(live)?;
    let desired = placed(planned)?;
    let mut is = was.clone();
    is.formed_nodes.extend(&desired.formed_nodes);
    exposure::placement::update_held(&mut is, &desired);
    let ports = |placement: &Placement| -> Vec<(String, u16)> {
        placement
            .listeners
            .iter()
            .map(|(name, listener_placement)| (name.clone(), listener_placement.port))
            .collect()
    };

    let grows = may_grow && live.replicas() < planned.replicas() && ports(&was) == ports(&desired);
    if grows {
        is.listeners = desired.listeners;
        is.started_ms = desired.started_ms;
        is.update_version();
    } else if is == was {
        return None;
    }
    Some(edited(id, live, |spec| {
        if grows {
            spec.replicas = planned.replicas();
        }
        let metadata = spec.template.metadata.get_or_insert_default();
        metadata.annotations.get_or_insert_default().insert(PLACEMENT.into(), is.to_json());
    }))
}

/// Whether applying an object would scale a live StatefulSet down. That needs a safety check with the brokers first.
pub fn scales_down(live: Option<&Object>, object: &Object) -> bool {
    let Some((live, set)) = live.and_then(StatefulSet::from_object).zip(StatefulSet::from_object(object))
    else {
        return false;
    };
    let first = |set: &StatefulSet| set.first_ordinal().unwrap_or_default();
    live.replicas() > Some(0) && (set.replicas() < live.replicas() || first(set) != first(live))
}

/// A live StatefulSet with another number of replicas, to be applied.
pub(in crate::cluster) fn with_replicas(id: &ObjectId, live: &StatefulSet, replicas: i32) -> StatefulSet {
    edited(id, live, |spec| spec.replicas = Some(replicas))
}

/// The labels and the edited spec of a live StatefulSet, to be applied.
fn edited(id: &ObjectId, live: &StatefulSet, edit: impl FnOnce(&mut StatefulSetSpec)) -> StatefulSet {
    let mut spec = live.spec.clone().unwrap_or_default();
    edit(&mut spec);
    let metadata = ObjectMeta {
        name: Some(id.name.clone()),
        labels: live.metadata.labels.clone(),
        ..Default::default()
    };
    StatefulSet { metadata, spec: Some(spec), status: None }
}

/// The placement of the pool's nodes; `None` until all node ports are allocated.
fn placement(facts: &Facts, pool: &Pool, identity: &Identity) -> Option<Placement> {
    let cluster = &facts.cluster;
    let names = Names(cluster);
    let is_controller = has(pool, Role::Controller);
    let address = |pool: &Pool, id| (NodeId(id), names.controller(pool, id));
    let controllers = controller_pools(cluster);
    let controllers: Vec<(NodeId, Address)> =
        controllers.flat_map(|pool| node_ids(pool).map(move |id| address(pool, id))).collect();
    let is_initial = |(id, _): &&(NodeId, Address)| identity.initial_controllers.contains(&id.0);
    let initial: Vec<(NodeId, Address)> = controllers.iter().filter(is_initial).cloned().collect();
    let mut placement = Placement {
        version: PLACEMENT_VERSION,
        cluster_id: identity.cluster_id.clone(),
        formed_nodes: identity.formed_nodes.clone(),
        started_ms: Some(start::desired_ms(facts)).filter(|time| *time > 0),
        fenced_node: fenced_node(cluster, pool),
        domain: names.domain(),
        controller_port: CONTROLLER_PORT,
        replication_port: REPLICATION_PORT,
        http_port: HTTP_PORT,
        listeners: exposure::placement::listeners(facts, pool)?,
        initial_controllers: if is_controller {
            initial_controllers(&identity.cluster_id, &initial)
        } else {
            Vec::new()
        },
        controllers: controllers.into_iter().map(|(_, address)| address.to_string()).collect(),
    };
    placement.update_version();
    Some(placement)
}

fn fenced_node(cluster: &KafkaCluster, pool: &Pool) -> Option<i32> {
    node_ids(pool).find(|id| cluster.spec.fenced_broker == Some(*id))
}

fn has(pool: &Pool, role: Role) -> bool {
    pool.roles.contains(&role)
}

/// The PVC template of one volume of a new StatefulSet.
fn claim_template(
    cluster: &KafkaCluster,
    pool: &Pool,
    volume: u8,
    identity: &Identity,
) -> PersistentVolumeClaim {
    let annotations = string_map(NO_PRUNE.into_iter().chain([(CLUSTER_ID, identity.cluster_id.as_str())]));
    let requests = quantities([("storage", &pool.storage.size)]);
    let spec = PersistentVolumeClaimSpec {
        access_modes: Some(strings(["ReadWriteOnce"])),
        resources: Some(VolumeResourceRequirements { requests: Some(requests), limits: None }),
        storage_class_name: pool.storage.class.clone(),
        volume_attributes_class_name: pool.storage.volume_attributes_class_name.clone(),
        ..Default::default()
    };

    let mut metadata = ObjectMeta {
        annotations: Some(annotations),
        ..metadata(volume_name(volume), pool_labels(cluster, pool))
    };
    extra_metadata::apply_to_pvc(cluster, pool, &mut metadata);
    PersistentVolumeClaim { metadata, spec: Some(spec), status: None }
}

/// A live PVC template without the API server's defaults. Templates are immutable, so PVCs are expanded one by one.
fn existing_claim_template(live: &PersistentVolumeClaim) -> PersistentVolumeClaim {
    let ObjectMeta { name, labels, annotations, .. } = live.metadata.clone();
    let PersistentVolumeClaimSpec {
        access_modes,
        resources,
        storage_class_name,
        volume_attributes_class_name,
        ..
    } = live.spec.clone().unwrap_or_default();
    PersistentVolumeClaim {
        metadata: ObjectMeta { name, labels, annotations, ..Default::default() },
        spec: Some(PersistentVolumeClaimSpec {
            access_modes,
            resources,
            storage_class_name,
            volume_attributes_class_name,
            ..Default::default()
        }),
        status: None,
    }
}

/// The StatefulSets to scale to zero for a stopped cluster; empty once that is done. Controllers stop after the brokers,
/// which need them to shut down.
pub fn stopped_sets(facts: &Facts) -> Vec<(ObjectId, Object)> {
    let names = Names(&facts.cluster);
    let spec = &facts.cluster.spec;
    if spec.state == ClusterState::Running {
        return Vec::new();
    }

    let is_broker_only = |pool: &&Pool| !pool.roles.contains(&Role::Controller);
    let mut broker_pods = spec
        .pools
        .iter()
        .filter(is_broker_only)
        .flat_map(|pool| node_ids(pool).map(|id| names.pod(pool, id)));

    let has_broker_pods = broker_pods.any(|pod| pods::find(facts, &pod).is_some());
    let pools = spec.pools.iter().filter(|pool| !has_broker_pods || is_broker_only(pool));
    let sets = pools.map(|pool| ObjectId::new(Kind::StatefulSet, names.stateful_set(pool)));
    let ends = sets.filter_map(|id| {
        let live = facts.own_as::<StatefulSet>(&id).filter(|live| live.replicas() != Some(0))?;
        let object = owned(facts, with_replicas(&id, live, 0));
        Some((id, object))
    });
    ends.collect()
}
