//! Brokers and controllers: registration, heartbeats, fencing, controlled shutdown, unregistration.

use std::collections::BTreeSet;

use image::{BrokerRegistration, FeatureRange};
use model::{BrokerEpoch, ErrorCode, NodeId, Offset, Uuid};
use wire::register_broker_record::{BrokerEndpoint, BrokerFeature};
use wire::{
    BrokerHeartbeatRequest, BrokerHeartbeatResponse, BrokerRegistrationChangeRecord,
    BrokerRegistrationRequest, BrokerRegistrationResponse, RegisterBrokerRecord, UnregisterBrokerRecord,
    UnregisterBrokerRequest, UnregisterBrokerResponse,
};

use crate::elections::{Change, partition_changes};
use crate::features::check_supports_finalized;
use crate::{ApiError, Context, Decision, Heartbeats, VersionedRecord};

/// Field values of BrokerRegistrationChangeRecord.
const FENCE: i8 = 1;
const UNFENCE: i8 = -1;
const IN_CONTROLLED_SHUTDOWN: i8 = 1;

/// Registers a broker. A new incarnation starts fenced, with the decision's first offset as its broker epoch, and the
/// previous incarnation loses its leaderships. The same incarnation only amends its registration.
///
/// A second live incarnation of an id is rejected, except on the controller's own node: this process holds the log
/// directories, so the previous one has exited and its session need not expire. Nor need a session that this controller
/// has only presumed, as after all nodes were killed, if the new incarnation has the old one's directories and address.
pub fn decide_register_broker(
    context: &Context<'_>,
    heartbeats: &mut Heartbeats,
    cluster_id: &str,
    request: &BrokerRegistrationRequest,
) -> Decision<BrokerRegistrationResponse> {
    match register_broker(context, heartbeats, cluster_id, request) {
        Ok(decision) => decision,
        Err(error) => Decision::unchanged(BrokerRegistrationResponse {
            error_code: error.code.code(),
            broker_epoch: -1,
            ..Default::default()
        }),
    }
}

fn register_broker(
    context: &Context<'_>,
    heartbeats: &mut Heartbeats,
    cluster_id: &str,
    request: &BrokerRegistrationRequest,
) -> Result<Decision<BrokerRegistrationResponse>, ApiError> {
    let id = NodeId(request.broker_id);
    if request.cluster_id != cluster_id {
        let message =
            format!("the broker has cluster id {}, but the controller has {cluster_id}", request.cluster_id);
        return Err(ApiError::new(ErrorCode::InconsistentClusterId, message));
    }
    let existing = context.image.cluster.brokers.get(&id);
    let amends = existing.is_some_and(|existing| existing.incarnation_id == request.incarnation_id);
    if let Some(existing) = existing
        && !amends
        && id != context.node
        && !existing.in_controlled_shutdown
        // Only a clean shutdown leaves the epoch on disk, so the registered process has exited.
        && request.previous_broker_epoch != existing.epoch.0
        && heartbeats.has_session(id, existing.epoch, context.now)
        && !(heartbeats.is_presumed(id) && has_taken_over(request, existing))
    {
        let message = format!("another live broker has id {id}");
        return Err(ApiError::new(ErrorCode::DuplicateBrokerRegistration, message));
    }
    if request.is_migrating_zk_broker {
        let message = "migration from ZooKeeper is not supported";
        return Err(ApiError::new(ErrorCode::BrokerIdNotRegistered, message));
    }
    check_log_dirs(context, id, request)?;
    let features = request.features.iter().map(|f| {
        (f.name.clone(), FeatureRange { min: f.min_supported_version, max: f.max_supported_version })
    });
    check_supports_finalized(context.image, &features.collect())?;

    let mut records;
    let (epoch, fenced, in_controlled_shutdown) = match existing.filter(|_| amends) {
        Some(existing) => {
            let removed = existing.log_dirs.iter().copied().filter(|dir| !request.log_dirs.contains(dir));
            let removed: Vec<Uuid> = removed.collect();
            records = partition_changes(context, Change::LosesDirectories(id, &removed));
            (existing.epoch, existing.fenced, existing.in_controlled_shutdown)
        }
        None => {
            // After a clean shutdown, a broker reports its previous epoch.
            let is_clean = existing.is_some_and(|existing| existing.epoch.0 == request.previous_broker_epoch);
            mistakes::inject!(CrashedBrokerStaysEligible => let is_clean = true);
            let change = if is_clean { Change::Stops(id) } else { Change::Crashes(id) };
            records = partition_changes(context, change);
            (BrokerEpoch(context.next_offset.0), true, false)
        }
    };
    let record = RegisterBrokerRecord {
        broker_id: request.broker_id,
        is_migrating_zk_broker: false,
        incarnation_id: request.incarnation_id,
        broker_epoch: epoch.0,
        end_points: request
            .listeners
            .iter()
            .map(|listener| BrokerEndpoint {
                name: listener.name.clone(),
                host: listener.host.clone(),
                port: listener.port,
                security_protocol: listener.security_protocol,
            })
            .collect(),
        features: request
            .features
            .iter()
            .map(|feature| BrokerFeature {
                name: feature.name.clone(),
                min_supported_version: feature.min_supported_version,
                max_supported_version: feature.max_supported_version,
            })
            .collect(),
        rack: request.rack.clone(),
        fenced,
        in_controlled_shutdown,
        log_dirs: request.log_dirs.clone(),
        // Only heartbeats report cordoned directories, so an amended registration keeps the known ones.
        cordoned_log_dirs: existing
            .filter(|_| amends)
            .and_then(|existing| existing.cordoned_log_dirs.clone()),
    };
    records.push((record.into(), context.versions().register_broker));
    if !amends {
        heartbeats.register(id, epoch, context.next_offset.plus(records.len() as i64 - 1));
    }
    let response = BrokerRegistrationResponse { broker_epoch: epoch.0, ..Default::default() };
    Ok(Decision { records, response })
}

/// Whether a new incarnation has locked the registered one's log directories and listens at one of its addresses, neither
/// of which two processes can do at once.
fn has_taken_over(request: &BrokerRegistrationRequest, existing: &BrokerRegistration) -> bool {
    let has_address = |old: &image::Endpoint| {
        request.listeners.iter().any(|new| new.host == old.host && new.port == old.port)
    };
    !existing.log_dirs.is_empty()
        && existing.log_dirs.iter().all(|dir| request.log_dirs.contains(dir))
        && existing.listeners.iter().any(has_address)
}

fn check_log_dirs(
    context: &Context<'_>,
    id: NodeId,
    request: &BrokerRegistrationRequest,
) -> Result<(), ApiError> {
    let reject = |message: String| Err(ApiError::new(ErrorCode::InvalidRegistration, message));
    let unique: BTreeSet<_> = request.log_dirs.iter().copied().collect();
    if unique.is_empty() {
        return reject("a broker needs a log directory".into());
    }
    if unique.len() != request.log_dirs.len() {
        return reject("two log directories have the same id".into());
    }
    if let Some(reserved) = unique.iter().find(|dir| dir.is_reserved()) {
        return reject(format!("{reserved} is reserved and cannot be the id of a log directory"));
    }

    let mut others = context.image.cluster.brokers.values().filter(|broker| broker.id != id);
    match others.find(|broker| broker.log_dirs.iter().any(|dir| unique.contains(dir))) {
        Some(other) => reject(format!("broker {} is registered with the same log directory", other.id)),
        None => Ok(()),
    }
}

/// Handles a heartbeat and advances the broker's state. It is unfenced once it has replayed its own registration. In a
/// controlled shutdown its leaderships move first, and it is fenced once the other brokers have seen that. Partitions in
/// its offline log directories get new leaders before anything else.
pub fn decide_broker_heartbeat(
    context: &Context<'_>,
    heartbeats: &mut Heartbeats,
    request: &BrokerHeartbeatRequest,
) -> Decision<BrokerHeartbeatResponse> {
    let id = NodeId(request.broker_id);
    let Some(broker) = registered(context, id, request.broker_epoch) else {
        return Decision::unchanged(BrokerHeartbeatResponse {
            error_code: ErrorCode::StaleBrokerEpoch.code(),
            is_fenced: true,
            ..Default::default()
        });
    };

    let lost = offline_directory_records(context, broker, &request.offline_log_dirs);
    if lost.is_empty() {
        return advance_broker_state(context, heartbeats, id, request);
    }

    // The state change must see these records.
    let mut image = context.image.clone();
    lost.iter().for_each(|(record, _)| image.apply(record));

    let next_offset = context.next_offset.plus(lost.len() as i64);
    let rest =
        advance_broker_state(&Context { image: &image, next_offset, ..*context }, heartbeats, id, request);
    Decision { records: lost.into_iter().chain(rest.records).collect(), ..rest }
}

/// The state change that a heartbeat causes for a registered broker.
fn advance_broker_state(
    context: &Context<'_>,
    heartbeats: &mut Heartbeats,
    id: NodeId,
    request: &BrokerHeartbeatRequest,
) -> Decision<BrokerHeartbeatResponse> {
    let broker = &context.image.cluster.brokers[&id];
    let offset = Offset(request.current_metadata_offset);
    let is_caught_up = heartbeats.is_caught_up(id, offset);
    let leads = || context.image.topics.partitions().any(|(_, _, partition)| partition.leader == id);

    let mut records = Vec::new();
    // The broker's state after this heartbeat.
    let (fenced, should_shut_down) = match (broker.fenced, broker.in_controlled_shutdown) {
        (true, _) if request.want_shut_down => (true, true),
        // A broker that began a controlled shutdown must register again.
        (true, true) => (true, false),
        (true, _) if request.want_fence || !is_caught_up => (true, false),
        (true, _) => {
            records.push(registration_change(broker, |change| change.fenced = UNFENCE, 0));
            records.extend(partition_changes(context, Change::Unfences(id)));
            mistakes::inject!(ReturningBrokerLeadsNothing => records.truncate(1));
            (false, false)
        }
        (false, false) if request.want_fence => {
            records.extend(fencing_records(context, broker));
            (true, request.want_shut_down)
        }
        (false, false) if request.want_shut_down && leads() => {
            let change = |change: &mut BrokerRegistrationChangeRecord| {
                change.in_controlled_shutdown = IN_CONTROLLED_SHUTDOWN;
            };
            records.push(registration_change(broker, change, 1));
            records.extend(partition_changes(context, Change::Stops(id)));
            heartbeats.begin_shutdown(id, context.next_offset.plus(records.len() as i64 - 1));
            (false, false)
        }
        (false, true) if leads() || !heartbeats.others_know_of_shutdown(id) => (false, false),
        (false, shutting_down) if shutting_down || request.want_shut_down => {
            records.extend(fencing_records(context, broker));
            (true, true)
        }
        (false, _) => (false, false),
    };
    if let Some(cordoned) = &request.cordoned_log_dirs
        && context.metadata_version().has_cordoned_log_dirs()
        && broker.cordoned_log_dirs.as_ref() != Some(cordoned)
    {
        let change =
            |change: &mut BrokerRegistrationChangeRecord| change.cordoned_log_dirs = Some(cordoned.clone());
        records.push(registration_change(broker, change, 3));
    }
    heartbeats.touch(id, (fenced, should_shut_down), offset, context.now);
    let response =
        BrokerHeartbeatResponse { is_caught_up, is_fenced: fenced, should_shut_down, ..Default::default() };
    Decision { records, response }
}

/// A decision fences no further broker once it has this many records, because the quorum waits for it.
const FENCING_RECORD_COUNT_MAX: usize = 10_000;

/// Fences the brokers whose session has expired, or in a large cluster the first of them.
/// The controller's own node is exempt, however long its heartbeats have waited for a commit.
pub fn decide_fence_stale_brokers(
    context: &Context<'_>,
    heartbeats: &mut Heartbeats,
) -> Decision<Vec<NodeId>> {
    let mut records = Vec::new();
    let mut fenced = Vec::new();
    // Each fencing must see the records of the previous ones.
    let mut image = context.image.clone();
    for id in heartbeats.stale(context.now).into_iter().filter(|id| *id != context.node) {
        mistakes::inject!(FencingsOverlookEachOther => image = context.image.clone());
        let context = Context { image: &image, ..*context };
        let Some(broker) = image.cluster.brokers.get(&id).filter(|broker| !broker.fenced) else {
            // An earlier decision has already fenced or unregistered it.
            heartbeats.fence(id);
            continue;
        };

        let fencing = fencing_records(&context, broker);
        let first = records.len();
        records.extend(fencing);
        fenced.push(id);
        if records.len() >= FENCING_RECORD_COUNT_MAX {
            break;
        }

        records[first..].iter().for_each(|(record, _)| image.apply(record));
    }
    Decision { records, response: fenced }
}

fn fencing_records(context: &Context<'_>, broker: &BrokerRegistration) -> Vec<VersionedRecord> {
    let mut records = partition_changes(context, Change::Stops(broker.id));
    records.push(registration_change(broker, |change| change.fenced = FENCE, 0));
    records
}

/// The records for the broker's registered log directories that have gone offline.
fn offline_directory_records(
    context: &Context<'_>,
    broker: &BrokerRegistration,
    offline: &[Uuid],
) -> Vec<VersionedRecord> {
    let (lost, left): (Vec<Uuid>, Vec<Uuid>) = broker.log_dirs.iter().partition(|dir| offline.contains(dir));
    if lost.is_empty() {
        return Vec::new();
    }
    let mut records = partition_changes(context, Change::LosesDirectories(broker.id, &lost));
    records.push(registration_change(broker, |change| change.log_dirs = left, 2));
    records
}

fn registration_change(
    broker: &BrokerRegistration,
    change: impl FnOnce(&mut BrokerRegistrationChangeRecord),
    version: i16,
) -> VersionedRecord {
    let mut record = BrokerRegistrationChangeRecord {
        broker_id: broker.id.0,
        broker_epoch: broker.epoch.0,
        ..Default::default()
    };
    change(&mut record);
    (record.into(), version)
}

/// The broker with this id, if this incarnation of it is registered.
pub(crate) fn registered<'a>(
    context: &Context<'a>,
    id: NodeId,
    epoch: i64,
) -> Option<&'a BrokerRegistration> {
    context.image.cluster.brokers.get(&id).map(|broker| &**broker).filter(|broker| broker.epoch.0 == epoch)
}

/// Unregisters a broker, alive or not, and removes it from every ISR. Its replicas stay assigned to it until they are
/// reassigned or it registers again.
pub fn decide_unregister_broker(
    context: &Context<'_>,
    request: &UnregisterBrokerRequest,
) -> Decision<UnregisterBrokerResponse> {
    let Some(broker) = context.image.cluster.brokers.get(&NodeId(request.broker_id)) else {
        return Decision::unchanged(UnregisterBrokerResponse {
            error_code: ErrorCode::BrokerIdNotRegistered.code(),
            error_message: Some(format!("broker {} is not registered", request.broker_id)),
            ..Default::default()
        });
    };
    let mut records = partition_changes(context, Change::Unregisters(broker.id));
    let record = UnregisterBrokerRecord { broker_id: broker.id.0, broker_epoch: broker.epoch.0 };
    records.push((record.into(), 0));
    Decision { records, response: UnregisterBrokerResponse { error_message: None, ..Default::default() } }
}
