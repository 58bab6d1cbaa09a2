//! Builds the parts of a node from the bottom up, and hands each the parts that it needs.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use env::Env;
use storage::FileCache;

use super::Node;
use super::publisher::Publisher;
use super::registration::Membership;
use crate::backup::Backup;
use crate::config::ListenerRole;
use crate::context::NodeContext;
use crate::coordinators::Coordinators;
use crate::handlers::{AccessControl, BrokerParts, CommonParts, Router};
use crate::logs::{LogDirs, LogManager};
use crate::network::{BoundListener, ClientQuotas, ScramCredentials, SocketServer};
use crate::raft::{ActiveController, ControllerChannel, MetadataCache, MetadataLog};
use crate::remote::RemoteStorage;
use crate::replicas::{Assigner, ReplicaManager};
use crate::shares::Shares;
use crate::transport::Transport;

impl<E: Env> Node<E> {
    /// Starts no task.
    pub(super) fn assemble(
        node: Arc<NodeContext<E>>,
        raft: Arc<MetadataLog<E>>,
        log_dirs: LogDirs<E>,
        files: Arc<FileCache<E>>,
        listeners: Vec<BoundListener>,
    ) -> (Self, Publisher<E>) {
        let metadata = Arc::new(MetadataCache::default());
        let logs = Arc::new(LogManager::new(node.clone(), metadata.clone(), log_dirs, files));
        let failures = logs.failures.clone();
        let on_storage_error =
            Box::new(move |partition: &_, error: &_| failures.storage_failed(partition, error));
        let active =
            Arc::new(ActiveController::new(node.clone(), raft.clone(), metadata.clone(), on_storage_error));
        let controller = Arc::new(ControllerChannel::new(node.clone(), raft.clone(), active.clone()));
        let broker = node.config.has_role(ListenerRole::Broker).then(|| {
            let remote = RemoteStorage::new(&node, &raft, &metadata, &logs);
            let replicas = Arc::new(ReplicaManager::new(
                node.clone(),
                metadata.clone(),
                logs.clone(),
                remote,
                &controller,
            ));

            let coordinators = Arc::new(Coordinators::new(&replicas, &controller));
            BrokerParts {
                shares: Shares::new(&replicas, &coordinators),
                backup: Backup::new(&replicas, &coordinators, &controller),
                transport: Transport::new(&replicas),
                coordinators,
                replicas,
            }
        });

        let assigner =
            broker.as_ref().map(|it| Arc::new(Assigner::new(it.replicas.clone(), it.coordinators.clone())));

        let authorizer = node.config.security.authorizer.clone();
        let access_control =
            authorizer.map(|config| Arc::new(AccessControl::new(config, node.metrics.clone())));
        let client_quotas = Arc::new(ClientQuotas::new(&node));
        let credentials = Arc::new(ScramCredentials::default());
        let common = CommonParts {
            node: node.clone(),
            raft: raft.clone(),
            metadata: metadata.clone(),
            controller: controller.clone(),
            access_control: access_control.clone(),
            registry_access: Arc::new(AccessControl::for_registry(node.metrics.clone())),
            credentials: credentials.clone(),
            client_quotas: client_quotas.clone(),
        };
        let router = Arc::new(Router::new(common, broker.clone()));
        let handler = Box::new(move |request, body| router.route(request, body));
        let control = access_control.clone();
        let has_node_rights = Box::new(move |requester: &security::Requester| {
            !requester.principal().is_registry()
                && control.as_ref().is_none_or(|control| control.has_node_rights(requester))
        });
        let server = Arc::new(SocketServer::new(
            node.clone(),
            active,
            metadata.clone(),
            client_quotas.clone(),
            credentials.clone(),
            handler,
            has_node_rights,
        ));

        let membership = Arc::new(Membership {
            node: node.clone(),
            raft: raft.clone(),
            metadata: metadata.clone(),
            controller: controller.clone(),
            logs: logs.clone(),
            listeners,
            is_leaving: AtomicBool::new(false),
        });
        let publisher = Publisher {
            node: node.clone(),
            metadata: metadata.clone(),
            logs: logs.clone(),
            access_control,
            client_quotas,
            credentials,
            broker: assigner.clone().zip(broker.as_ref().map(|it| it.coordinators.clone())),
        };
        (
            Self { context: node, raft, metadata, controller, logs, broker, assigner, server, membership },
            publisher,
        )
    }
}
