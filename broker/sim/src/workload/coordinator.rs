//! Requests to the coordinator of one group or transactional id, with retries.

use std::time::Duration;

use client::{Client, ClientError, Lane, RetryClass};
use env::Env;
use model::{ErrorCode, NodeId, TopicPartition};
use sim_world::SimEnv;
use wire::{FindCoordinatorRequest, Request};

use crate::workload::{DEADLINE, REQUEST_TIMEOUT, SharedTopic, WorkloadContext};

/// The pause between two attempts.
pub(super) const BACKOFF: Duration = Duration::from_millis(100);

/// The key types of FindCoordinator.
const GROUP_KEY: i8 = 0;
const TRANSACTION_KEY: i8 = 1;

/// A client's link to one coordinator, wherever that moves.
pub(super) struct Coordinator {
    context: WorkloadContext,
    client: Client<SimEnv>,
    key: (i8, String),
    /// The partition whose leader is the coordinator.
    partition: TopicPartition,
    node: Option<NodeId>,
    /// Whether a request got no response, so that it may still be applied after later ones. The caller resets it.
    pub(super) has_unanswered: bool,
}

impl Coordinator {
    pub(super) fn for_group(context: &WorkloadContext, client: &Client<SimEnv>, group: &str) -> Self {
        Self::new(context, client, (GROUP_KEY, group), SharedTopic::group_offsets())
    }

    pub(super) fn for_transaction(context: &WorkloadContext, client: &Client<SimEnv>, id: &str) -> Self {
        Self::new(context, client, (TRANSACTION_KEY, id), SharedTopic::transaction_state())
    }

    fn new(context: &WorkloadContext, client: &Client<SimEnv>, key: (i8, &str), topic: SharedTopic) -> Self {
        Self {
            context: context.clone(),
            client: client.clone(),
            key: (key.0, key.1.to_owned()),
            partition: TopicPartition::new(topic.name, model::group_partition(key.1, topic.partitions_count)),
            node: None,
            has_unanswered: false,
        }
    }

    /// Retries a request until it succeeds, fails permanently, or [`DEADLINE`] has passed. `error_code` finds the
    /// error in a response.
    pub(super) async fn call<R: Request>(
        &mut self,
        request: &R,
        version: i16,
        error_code: fn(&R::Response) -> i16,
    ) -> Result<R::Response, ClientError> {
        let deadline = self.context.env.now() + DEADLINE;
        loop {
            match self.call_once(request, version, error_code).await {
                Err(error) if is_retriable(&error) && self.context.env.now() < deadline => {}
                result => return result,
            }
            self.context.env.sleep(BACKOFF).await;
        }
    }

    /// One attempt of [`Coordinator::call`].
    pub(super) async fn call_once<R: Request>(
        &mut self,
        request: &R,
        version: i16,
        error_code: fn(&R::Response) -> i16,
    ) -> Result<R::Response, ClientError> {
        let node = match self.node.take() {
            Some(node) => node,
            None => self.find().await?,
        };
        let connection = self.client.broker(node, Lane::Group).await?;
        let response = connection.request_at(request, version, REQUEST_TIMEOUT).await;
        self.has_unanswered |= response.is_err();

        let response = response?;
        let code = error_code(&response);
        tracing::debug!(key = self.key.1, %node, api = R::API_KEY.name(), error = ?ErrorCode::from_code(code), "response");

        if !matches!(
            ErrorCode::from_code(code),
            ErrorCode::NotCoordinator | ErrorCode::CoordinatorNotAvailable
        ) {
            self.node = Some(node);
        }

        ClientError::check(|| self.key.1.clone(), code, None).map(|()| response)
    }

    /// Fails if the last response came from a coordinator that has been deposed. As in Kafka, one that does not know that
    /// yet still responds from its old state to requests that write nothing, so such responses guarantee nothing.
    pub(super) fn check_is_current(&mut self) -> Result<(), ClientError> {
        let leader = self.context.agreement.checker.partitions.lock().leader(&self.partition);
        if self.node == leader {
            return Ok(());
        }
        self.node = None;
        Err(ClientError::NotAvailable(format!("the coordinator of {} was deposed", self.key.1)))
    }

    async fn find(&self) -> Result<NodeId, ClientError> {
        let (key_type, key) = &self.key;
        let request = FindCoordinatorRequest {
            key_type: *key_type,
            coordinator_keys: vec![key.clone()],
            ..Default::default()
        };
        let mut response = self.client.any_broker().await?.request(&request, REQUEST_TIMEOUT).await?;
        let found =
            response.coordinators.pop().expect("a FindCoordinator response includes the requested key");
        ClientError::check(|| key.clone(), found.error_code, None).map(|()| NodeId(found.node_id))
    }
}

/// Whether the same request may succeed later.
pub(super) fn is_retriable(error: &ClientError) -> bool {
    error.retry_class() != RetryClass::Never || error.code() == Some(ErrorCode::ConcurrentTransactions)
}

/// The first of `codes` that is an error, or `NONE`.
pub(super) fn first_error(mut codes: impl Iterator<Item = i16>) -> i16 {
    codes.find(|code| *code != ErrorCode::None.code()).unwrap_or(ErrorCode::None.code())
}
