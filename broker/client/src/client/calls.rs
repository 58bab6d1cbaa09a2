//! Calls with retries: a single request, or a request for several keys that each have their own result.

use std::collections::BTreeMap;
use std::pin::pin;
use std::time::Duration;

use env::Env;
use futures::future::join_all;
use model::{ErrorCode, NodeId, TopicPartition};
use wire::{FindCoordinatorRequest, Request};

use super::{Client, Lane, Topics};
use crate::error::Subject;
use crate::{ClientError, Connection, RetryClass};

/// The key types of FindCoordinator, with their names in errors.
const GROUP_KEY: (i8, &str) = (0, "group");
const TRANSACTION_KEY: (i8, &str) = (1, "transactional id");

/// Where a request goes.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Route<'a> {
    /// Any broker.
    Any,
    /// The broker that controller requests are sent to.
    Controller,
    /// One broker.
    Broker(NodeId),
    /// The coordinator of a group, on the connection of the given lane.
    Coordinator(&'a str, Lane),
    /// The coordinator of a transactional id, which is looked up for each attempt.
    TransactionCoordinator(&'a str),
}

impl Route<'_> {
    /// The error for an abandoned attempt on this route.
    pub(crate) fn no_response(self) -> ClientError {
        ClientError::NotAvailable(match self {
            Route::Any => "no response from the cluster".to_owned(),
            Route::Controller => "no response from the controller".to_owned(),
            Route::Broker(id) => format!("no response from broker {id}"),
            Route::Coordinator(group, _) => format!("no response from the coordinator of group {group}"),
            Route::TransactionCoordinator(id) => {
                format!("no response from the coordinator of transactional id {id}")
            }
        })
    }
}

/// The result for each key of a call.
pub(crate) type Outcomes<K, V> = Vec<(K, Result<V, ClientError>)>;

impl<E: Env> Client<E> {
    /// Sends the request that `build` creates for the negotiated version (at most `version_max`), and retries until
    /// `check` accepts the response.
    pub(crate) async fn call<R: Request>(
        &self,
        route: Route<'_>,
        version_max: i16,
        build: impl Fn(i16) -> R,
        check: impl Fn(&R::Response) -> Result<(), ClientError>,
    ) -> Result<R::Response, ClientError> {
        let mut attempts = self.attempts(R::API_KEY.name());
        loop {
            let limit = self.request_limit(&attempts);
            let result = attempts
                .run(self.env(), route, pin!(self.call_once::<R>(route, version_max, &build, limit)))
                .await;
            match result.and_then(|response| check(&response).map(|()| response)) {
                Ok(response) => return Ok(response),
                Err(error) => {
                    let class = error.retry_class();
                    attempts.back_off(self.env(), error).await?;
                    if class == RetryClass::AfterRefresh {
                        attempts.bounded(self.env(), pin!(self.refresh_route(route))).await;
                    }
                }
            }
        }
    }

    /// One attempt of [`Client::call`]. The caller checks the response's error codes.
    pub(crate) async fn call_once<R: Request>(
        &self,
        route: Route<'_>,
        version_max: i16,
        build: impl Fn(i16) -> R,
        limit: Duration,
    ) -> Result<R::Response, ClientError> {
        let connection = self.route(route).await?;
        let version = connection.version_of::<R>(version_max)?;
        connection.request_at(&build(version), version, limit).await
    }

    pub(crate) async fn route(&self, route: Route<'_>) -> Result<Connection<E>, ClientError> {
        match route {
            Route::Any => self.any_broker().await,
            // A controller listener has no Metadata to look the controller up with.
            Route::Controller if self.config().is_pinned => self.any_broker().await,
            Route::Controller => self.controller().await,
            Route::Broker(id) => self.broker(id, Lane::Shared).await,
            Route::Coordinator(group, lane) => self.broker(self.coordinator(group).await?, lane).await,
            Route::TransactionCoordinator(id) => {
                self.broker(self.transaction_coordinator(id).await?, Lane::Shared).await
            }
        }
    }

    /// Invalidates or refreshes the route's destination before the next attempt.
    async fn refresh_route(&self, route: Route<'_>) {
        match route {
            Route::Coordinator(group, _) => self.invalidate_coordinator(group),
            Route::Any | Route::Controller | Route::Broker(_) | Route::TransactionCoordinator(_) => {
                if let Err(error) = self.fetch_metadata(&Topics::None).await {
                    tracing::debug!(%error, "failed to refresh metadata before a retry");
                }
            }
        }
    }

    pub(crate) fn invalidate_coordinator(&self, group: &str) {
        self.inner.coordinators.lock().remove(group);
    }

    /// The coordinator of `group`, from the cache or from one FindCoordinator request.
    pub(crate) async fn coordinator(&self, group: &str) -> Result<NodeId, ClientError> {
        if let Some(id) = self.inner.coordinators.lock().get(group) {
            return Ok(*id);
        }
        let node = self.find_coordinator(GROUP_KEY, group).await?;
        let mut coordinators = self.inner.coordinators.lock();
        if coordinators.len() >= self.config().coordinators_max {
            coordinators.pop_first();
        }
        coordinators.insert(group.to_owned(), node);
        Ok(node)
    }

    /// The coordinator of a transactional id, from one FindCoordinator request.
    pub(crate) async fn transaction_coordinator(&self, id: &str) -> Result<NodeId, ClientError> {
        self.find_coordinator(TRANSACTION_KEY, id).await
    }

    async fn find_coordinator(&self, (key_type, noun): (i8, &str), key: &str) -> Result<NodeId, ClientError> {
        let connection = self.any_broker().await?;
        let version = connection.version_of::<FindCoordinatorRequest>(i16::MAX)?;
        let request = match version {
            0..=3 => FindCoordinatorRequest { key: key.to_owned(), key_type, ..Default::default() },
            _ => FindCoordinatorRequest {
                coordinator_keys: vec![key.to_owned()],
                key_type,
                ..Default::default()
            },
        };

        let response = connection.request_at(&request, version, self.config().request_timeout).await?;
        let (code, message, node) = match response.coordinators.into_iter().next() {
            Some(found) => (found.error_code, found.error_message, found.node_id),
            None => (response.error_code, response.error_message, response.node_id),
        };
        ClientError::check(|| format!("coordinator of {noun} {key}"), code, message.as_deref())?;
        Ok(NodeId(node))
    }

    /// Calls `attempt` with the pending keys until each has a value or a non-retriable error. A failure of the whole
    /// attempt applies to all its keys. The outcomes are in the order of `keys`.
    pub(crate) async fn each<K, V, F, Fut>(
        &self,
        what: &'static str,
        route: Route<'_>,
        keys: Vec<K>,
        attempt: F,
    ) -> Outcomes<K, V>
    where
        K: Ord + Clone + std::fmt::Display,
        F: Fn(Vec<K>, Duration) -> Fut,
        Fut: Future<Output = Result<Outcomes<K, V>, ClientError>>,
    {
        let mut attempts = self.attempts(what);
        let mut completed: BTreeMap<K, Result<V, ClientError>> = BTreeMap::new();
        let mut pending = keys.clone();
        let mut failed: BTreeMap<K, ClientError> = BTreeMap::new();
        while !pending.is_empty() {
            let limit = self.request_limit(&attempts);
            let outcomes = attempts.bounded(self.env(), pin!(attempt(pending.clone(), limit))).await;
            match outcomes {
                // Abandoned: each key keeps the error of its previous attempt.
                None => {
                    for key in &pending {
                        failed.entry(key.clone()).or_insert_with(|| route.no_response());
                    }
                }
                Some(Ok(outcomes)) => {
                    failed.clear();
                    for (key, outcome) in outcomes {
                        match outcome {
                            Err(error) if !attempts.is_final(self.env(), &error) => {
                                failed.insert(key, error);
                            }
                            outcome => {
                                completed.insert(key, outcome);
                            }
                        }
                    }

                    pending.retain(|key| !completed.contains_key(key));
                    for key in &pending {
                        let missing =
                            || ClientError::NotAvailable(format!("the response to {what} is missing {key}"));
                        failed.entry(key.clone()).or_insert_with(missing);
                    }
                }
                Some(Err(error)) => failed.extend(pending.iter().map(|key| (key.clone(), error.clone()))),
            }

            let Some(error) = failed.values().next().cloned() else { break };
            let refresh = failed.values().any(|error| error.retry_class() == RetryClass::AfterRefresh);
            if let Err(last) = attempts.back_off(self.env(), error).await {
                let timed_out = matches!(last, ClientError::Deadline { .. });
                completed.extend(failed.into_iter().map(|(key, error)| {
                    if timed_out {
                        let limit = self.config().deadline;
                        (
                            key,
                            Err(ClientError::Deadline {
                                what: what.to_owned(),
                                limit,
                                last: Box::new(error),
                            }),
                        )
                    } else {
                        (key, Err(error))
                    }
                }));
                break;
            }

            if refresh {
                attempts.bounded(self.env(), pin!(self.refresh_route(route))).await;
            }
        }

        keys.into_iter().filter_map(|key| completed.remove(&key).map(|outcome| (key, outcome))).collect()
    }

    /// [`Client::each`] for partitions: `send` is called once per leader, with that leader's partitions.
    pub(crate) async fn each_by_leader<V, F, Fut>(
        &self,
        what: &'static str,
        keys: Vec<TopicPartition>,
        send: F,
    ) -> Outcomes<TopicPartition, V>
    where
        F: Fn(Connection<E>, Vec<TopicPartition>, Duration) -> Fut,
        Fut: Future<Output = Result<Outcomes<TopicPartition, V>, ClientError>>,
    {
        let send = &send;
        let first = std::sync::atomic::AtomicBool::new(true);
        let first = &first;
        self.each(what, Route::Any, keys, |keys, limit| async move {
            let use_cache = first.swap(false, std::sync::atomic::Ordering::Relaxed);
            let (by_leader, mut outcomes) = self.by_leader(&keys, use_cache).await?;
            let sent = by_leader.into_iter().map(|(leader, keys)| async move {
                let result = match self.broker(leader, Lane::Shared).await {
                    Ok(connection) => send(connection, keys.clone(), limit).await,
                    Err(error) => Err(error),
                };
                result.unwrap_or_else(|error| keys.into_iter().map(|key| (key, Err(error.clone()))).collect())
            });
            outcomes.extend(join_all(sent).await.into_iter().flatten());
            Ok(outcomes)
        })
        .await
    }

    /// Groups partitions by leader. Those without a leader are returned as errors.
    async fn by_leader<V>(
        &self,
        keys: &[TopicPartition],
        use_cache: bool,
    ) -> Result<(BTreeMap<NodeId, Vec<TopicPartition>>, Outcomes<TopicPartition, V>), ClientError> {
        let mut topics: Vec<&str> = keys.iter().map(|key| key.topic.as_str()).collect();
        topics.sort_unstable();
        topics.dedup();

        let cached = self.metadata();
        topics.retain(|topic| !(use_cache && cached.topics.contains_key(*topic)));
        if !topics.is_empty() {
            self.fetch_metadata(&Topics::Named(&topics)).await?;
        }

        let metadata = self.metadata();
        let mut by_leader: BTreeMap<NodeId, Vec<TopicPartition>> = BTreeMap::new();
        let mut outcomes = Vec::new();
        for key in keys {
            let known = metadata.topics.get(&key.topic).and_then(|topic| topic.partition(key.partition));
            let code = match known {
                Some(partition) if partition.leader != NodeId::NONE => {
                    by_leader.entry(partition.leader).or_default().push(key.clone());
                    continue;
                }
                Some(_) => ErrorCode::LeaderNotAvailable,
                None => ErrorCode::UnknownTopicOrPartition,
            };
            outcomes.push((key.clone(), Err(ClientError::broker(Subject::partition(key), code.code()))));
        }
        Ok((by_leader, outcomes))
    }
}
