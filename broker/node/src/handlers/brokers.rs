//! Requests to the active controller from nodes (BrokerRegistration, BrokerHeartbeat, ControllerRegistration,
//! AlterPartition, AssignReplicasToDirs, AllocateProducerIds) and from admin clients (UnregisterBroker, UnregisterController).

use controller::{
    decide_allocate_producer_ids, decide_alter_partition, decide_assign_replicas_to_dirs,
    decide_broker_heartbeat, decide_register_broker, decide_register_controller, decide_unregister_broker,
    decide_unregister_controller,
};
use env::Env;
use model::{BrokerEpoch, NodeId};
use wire::{
    AllocateProducerIdsRequest, AllocateProducerIdsResponse, AlterPartitionRequest, AlterPartitionResponse,
    AssignReplicasToDirsRequest, AssignReplicasToDirsResponse, BrokerHeartbeatRequest,
    BrokerHeartbeatResponse, BrokerRegistrationRequest, BrokerRegistrationResponse,
    ControllerRegistrationRequest, ControllerRegistrationResponse, UnregisterBrokerRequest,
    UnregisterBrokerResponse, UnregisterControllerRequest, UnregisterControllerResponse,
};

use super::Call;

pub(crate) async fn register<E: Env>(
    call: Call<E>,
    request: BrokerRegistrationRequest,
) -> BrokerRegistrationResponse {
    let active = &call.controller().local;
    let decide = |context: &controller::Context<'_>| {
        decide_register_broker(context, &mut active.heartbeats.lock(), call.node().cluster_id(), &request)
    };
    active.decide(decide).await.unwrap_or_else(|error| BrokerRegistrationResponse {
        error_code: error.code().code(),
        broker_epoch: -1,
        ..Default::default()
    })
}

pub(crate) async fn heartbeat<E: Env>(
    call: Call<E>,
    request: BrokerHeartbeatRequest,
) -> BrokerHeartbeatResponse {
    let active = &call.controller().local;
    let epoch = BrokerEpoch(request.broker_epoch);
    *call.peer.broker.lock() = Some((NodeId(request.broker_id), epoch));
    let decide = |context: &controller::Context<'_>| {
        decide_broker_heartbeat(context, &mut active.heartbeats.lock(), &request)
    };
    active.decide(decide).await.unwrap_or_else(|error| BrokerHeartbeatResponse {
        error_code: error.code().code(),
        is_fenced: true,
        ..Default::default()
    })
}

pub(crate) async fn register_controller<E: Env>(
    call: Call<E>,
    request: ControllerRegistrationRequest,
) -> ControllerRegistrationResponse {
    let decided =
        call.controller().local.decide(|context| decide_register_controller(context, &request)).await;
    decided.unwrap_or_else(|error| ControllerRegistrationResponse {
        error_code: error.code().code(),
        error_message: Some(error.to_string()),
        ..Default::default()
    })
}

pub(crate) async fn allocate_producer_ids<E: Env>(
    call: Call<E>,
    request: AllocateProducerIdsRequest,
) -> AllocateProducerIdsResponse {
    let decided =
        call.controller().local.decide(|context| decide_allocate_producer_ids(context, &request)).await;
    decided.unwrap_or_else(|error| AllocateProducerIdsResponse {
        error_code: error.code().code(),
        ..Default::default()
    })
}

pub(crate) async fn alter_partition<E: Env>(
    call: Call<E>,
    request: AlterPartitionRequest,
) -> AlterPartitionResponse {
    let decided = call.controller().local.decide(|context| decide_alter_partition(context, &request)).await;
    decided.unwrap_or_else(|error| AlterPartitionResponse {
        error_code: error.code().code(),
        ..Default::default()
    })
}

pub(crate) async fn assign_replicas<E: Env>(
    call: Call<E>,
    request: AssignReplicasToDirsRequest,
) -> AssignReplicasToDirsResponse {
    let decided =
        call.controller().local.decide(|context| decide_assign_replicas_to_dirs(context, &request)).await;
    decided.unwrap_or_else(|error| AssignReplicasToDirsResponse {
        error_code: error.code().code(),
        ..Default::default()
    })
}

pub(crate) async fn unregister<E: Env>(
    call: Call<E>,
    request: UnregisterBrokerRequest,
) -> UnregisterBrokerResponse {
    let decided = call.decide(&request, |context| decide_unregister_broker(context, &request)).await;
    decided.unwrap_or_else(|error| UnregisterBrokerResponse {
        error_code: error.code().code(),
        error_message: Some(error.to_string()),
        ..Default::default()
    })
}

pub(crate) async fn unregister_controller<E: Env>(
    call: Call<E>,
    request: UnregisterControllerRequest,
) -> UnregisterControllerResponse {
    let decided = call.decide(&request, |context| decide_unregister_controller(context, &request)).await;
    decided.unwrap_or_else(|error| UnregisterControllerResponse {
        error_code: error.code().code(),
        error_message: Some(error.to_string()),
        ..Default::default()
    })
}
