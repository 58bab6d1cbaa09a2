//! A worker's life: it joins the link's group, and runs everything else for one generation at a time.

mod membership;

use std::collections::BTreeMap;
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;

use api::kafka_mirror_link::LinkState;
use api::mirror_worker::{KnownLag, Problem, Reason, Report, TopicReport, WorkerConfig, state_topic};
use client::{Client, ClientError, RankedMember};
use env::Env;
use futures::FutureExt;
use futures::future::{BoxFuture, join_all, maybe_done};
use model::{ErrorCode, Instant};
use tokio::sync::watch;

use crate::buffers::Buffers;
use crate::clock::Now;
use crate::filters::Filters;
use crate::flush::flush;
use crate::link::{Link, Session};
use crate::monitor::{Monitor, State};
use crate::problem::{Side, for_link};
use crate::promotion::Promotion;
use crate::store::{Pair, REPORT_PREFIX};
use crate::{
    acls, configs, copier, groups, hidden_groups, lag, mm2, peers, retries, returning, source_clients,
    switch, topics,
};
use membership::{SESSION_TIMEOUT, heartbeat, is_rebalance, join};

const RETRY: Duration = Duration::from_secs(1);
const STORE_INTERVAL: Duration = Duration::from_secs(2);
const DISCOVERY_INTERVAL: Duration = Duration::from_secs(2);
/// The discovery interval while topics are being created or promoted.
const BUSY_INTERVAL: Duration = Duration::from_millis(200);
/// How long the end of a generation waits for writes in flight, and again for storing the progress.
const DRAIN_LIMIT: Duration = Duration::from_secs(4);

/// Runs a worker until `stop` completes; it then stores its progress and leaves the group. Failures are reported through
/// `monitor` and retried.
pub async fn run<E: Env>(
    source: Client<E>,
    target: Client<E>,
    config: WorkerConfig,
    monitor: Monitor,
    stop: impl Future<Output = ()>,
) {
    run_with(Buffers::default(), source, target, config, monitor, stop).await;
}

/// [`run`] with buffers of another size.
pub async fn run_with<E: Env>(
    buffers: Buffers,
    source: Client<E>,
    target: Client<E>,
    config: WorkerConfig,
    monitor: Monitor,
    stop: impl Future<Output = ()>,
) {
    let env = target.env().clone();
    *monitor.lock() = State::default();
    monitor.lock().clock = Some(Box::new(move || Now::read(&env)));
    monitor.lock().base =
        Report { link: config.name.clone(), revision: config.revision.clone(), ..Report::default() };

    let filters = match config.violations().pop().map_or_else(|| Filters::new(&config.settings), Err) {
        Ok(filters) => filters,
        Err(violation) => {
            monitor.set("config", vec![for_link(Reason::InvalidConfig, violation.to_string())], Vec::new());
            return stop.await;
        }
    };

    let member =
        RankedMember::new(target.clone(), state_topic(&config.name), "ottla-mirror", SESSION_TIMEOUT);
    let link = Link {
        source,
        target,
        mm2: config.mirror_maker2_names(),
        config,
        filters,
        monitor,
        member,
        buffers,
        source_round_trips: Default::default(),
        target_round_trips: Default::default(),
        retries: Default::default(),
    };

    let (stopping, is_stopping) = watch::channel(false);
    let mut work = run_generations(&link, is_stopping).boxed();
    tokio::select! {
        biased;
        () = stop => {}
        () = fail_over(&link).boxed() => {}
        () = retries::repeat_problems(&link).boxed() => {}
        () = &mut work => {}
    }
    stopping.send_replace(true);
    work.await;
    if let Some(Err(error)) = env::timeout(link.env(), RETRY, link.member.leave().boxed()).await {
        tracing::info!(%error, "failed to leave the group; other workers take over after the session timeout");
    }
}

/// Performs the failovers that the file requests, whatever the state of the group and the source.
async fn fail_over<E: Env>(link: &Link<E>) {
    let settings = &link.config.settings;
    while settings.wants(LinkState::FailedOver) {
        let selects = |topic: &str| settings.state_of(topic) == LinkState::FailedOver;
        let outcome = switch::fail_over(&link.target, link.id(), selects).await;
        link.monitor
            .set_outcome("failover", outcome.map_err(|error| Side::Target.failed("fail over", &error)));

        if settings.state == LinkState::FailedOver
            && let Ok(topics) = switch::switched_topics(&link.target, link.id()).await
        {
            let report = |(name, state): (String, _)| {
                (name.clone(), TopicReport { target: name, state, ..Default::default() })
            };
            let mut state = link.monitor.lock();
            state.base.topics = topics.into_iter().map(report).collect();
            state.base.workers = 1;
            state.is_discovered = true;
            state.is_measured = true;
        }
        link.env().sleep(STORE_INTERVAL).await;
    }
    std::future::pending().await
}

async fn raised(flag: &mut watch::Receiver<bool>) {
    // The sender outlives every receiver.
    let _ = flag.wait_for(|is_raised| *is_raised).await;
}

async fn run_generations<E: Env>(link: &Link<E>, mut is_stopping: watch::Receiver<bool>) {
    // A link that has failed over joins no group, so its stored report keeps the last known lag.
    if link.config.settings.state == LinkState::FailedOver {
        return raised(&mut is_stopping).await;
    }

    let mut failures = 0;
    loop {
        let joined = tokio::select! {
            biased;
            () = raised(&mut is_stopping) => return,
            joined = async {
                link.env().sleep(RETRY / 10 * failures.min(10)).await;
                join(link).await
            }.boxed() => joined,
        };
        match joined {
            Ok(session) => {
                failures = 0;
                link.monitor.set_outcome("group", Ok(()));
                run_generation(&session, &mut is_stopping).await;
                link.monitor.lock().end_generation();
            }
            Err((action, error)) => {
                use ErrorCode::{CoordinatorLoadInProgress, CoordinatorNotAvailable, NotCoordinator};
                failures += 1;
                let is_expected = is_rebalance(&error)
                    || matches!(
                        error.code(),
                        Some(CoordinatorNotAvailable | CoordinatorLoadInProgress | NotCoordinator)
                    );
                if !is_expected || failures > 15 {
                    link.monitor.set_outcome::<()>("group", Err(Side::Target.failed(action, &error)));
                }
            }
        }
    }
}

async fn run_generation<E: Env>(session: &Session<'_, E>, is_stopping: &mut watch::Receiver<bool>) {
    let link = session.link;
    let rank = session.rank;
    tracing::info!(
        generation = rank.generation,
        rank = rank.index,
        workers = rank.count,
        "joined the link's group"
    );

    {
        let mut state = link.monitor.lock();
        state.base.generation = rank.generation;
        state.base.rank = rank.index;
        state.base.workers = rank.count;
        state.partitions.retain(|partition, _| session.owns(partition));
        state.base.earlier_lags = stored_lags(session);
        state.awaited =
            if session.leads() { vec!["peers", "configs", "acls", "groups"] } else { vec!["peers"] };
    }

    let (draining, is_draining) = watch::channel(false);
    let mut copying = pin!(maybe_done(copy_while_member(session, is_draining).boxed()));
    let mut activities: Vec<BoxFuture<'_, ()>> = vec![
        follow_topics(session).boxed(),
        link.source_round_trips.measure(&link.source, Side::Source).boxed(),
        link.target_round_trips.measure(&link.target, Side::Target).boxed(),
        peers::run(session).boxed(),
        lag::run(session).boxed(),
        groups::run(session).boxed(),
    ];

    if session.leads() {
        activities.extend([
            configs::run(session).boxed(),
            acls::run(session).boxed(),
            hidden_groups::run(session).boxed(),
            returning::run(session).boxed(),
            source_clients::run(session).boxed(),
            mm2::heartbeats(session).boxed(),
        ]);
    }

    // `FuturesUnordered` polls the activities only when one was woken, and not whenever the copier
    // is. They share one entry, so that they run in a fixed order: a `watch` channel wakes its
    // receivers in a random one, which no seed of the simulator determines.
    let activities = futures::stream::FuturesUnordered::from_iter([join_all(activities)]);
    let ended = tokio::select! {
        biased;
        () = raised(is_stopping) => None,
        error = heartbeat(link, rank, &session.member_until).boxed() => Some(error),
        error = keep_stored(session).boxed() => Some(error),
        _ = futures::StreamExt::count(activities) => None,
        () = &mut copying => None,
    };

    if let Some(error) = ended {
        tracing::info!(%error, "the generation has ended; joining the link's group again");
        // Only a rebalance that is still in progress waits for this worker. After any other, its
        // partitions may have a new owner already, so its membership ends now.
        if is_rebalance(&error) && error.code() != Some(ErrorCode::RebalanceInProgress) {
            *session.member_until.lock() = Instant::default();
        }
    }

    // The copier drains before the progress is stored. In the other order, the last writes would be
    // missing from the stored progress, and in mode MirrorMaker2 the next owner would copy them
    // again.
    draining.send_replace(true);
    env::timeout(link.env(), DRAIN_LIMIT, copying).await;
    if !matches!(env::timeout(link.env(), DRAIN_LIMIT, flush(session).boxed()).await, Some(Ok(()))) {
        tracing::warn!(
            "failed to store the final progress on the target; the next worker starts from the stored one"
        );
    }

    if *is_stopping.borrow() {
        let last = [report_record(session, &Report { has_stopped: true, ..link.monitor.report() })];
        env::timeout(link.env(), RETRY, session.store.put(&last).boxed()).await;
    }
}

/// Runs the copier. In mode MirrorMaker2 without transactions, nothing on the target rejects a
/// former owner's batches. So the copier is dropped with its queue once the membership has expired,
/// as after a pause of the process, before it can write between the records of the new owner.
async fn copy_while_member<E: Env>(session: &Session<'_, E>, is_draining: watch::Receiver<bool>) {
    let link = session.link;
    let mut copying = pin!(copier::run(session, is_draining));
    std::future::poll_fn(|context| {
        if link.keeps_offsets() || link.is_transactional() || link.env().now() < *session.member_until.lock()
        {
            return copying.as_mut().poll(context);
        }
        tracing::warn!(
            "this worker's membership in the link's group has expired; dropping its queue and joining again"
        );
        Poll::Ready(())
    })
    .await;
}

/// Discovers the topics at intervals. After each round, rank 0 takes the next step of their promotions.
async fn follow_topics<E: Env>(session: &Session<'_, E>) {
    let link = session.link;
    let mut discovery = topics::Discovery::default();
    let mut promotion = Promotion::default();
    let mut was_failing = false;
    let mut busy_rounds = 0;
    loop {
        let outcome = topics::discover(session, &mut discovery).await;
        // The stored lags are kept for the time when a topic is no longer measured, as after its
        // deletion on the source.
        if let Ok(round) = &outcome
            && link.monitor.lock().is_measured
        {
            let lags = stored_lags(session).into_iter().filter(|(name, _)| round.routes.contains_key(name));
            link.monitor.lock().base.earlier_lags.extend(lags);
        }

        busy_rounds = match &outcome {
            Ok(round)
                if session.leads()
                    && link.keeps_offsets()
                    && promotion.advance(session, &discovery, round).await =>
            {
                1
            }
            Ok(round) if round.is_busy => busy_rounds + 1,
            _ => 0,
        };

        // A failure after a success is not reported at once, because it may be a broker that
        // restarts.
        if std::mem::replace(&mut was_failing, outcome.is_err())
            || outcome.is_ok()
            || session.routes.borrow().is_none()
        {
            link.monitor.set_outcome("discovery", outcome);
        }

        link.env()
            .sleep(if (1..50).contains(&busy_rounds) { BUSY_INTERVAL } else { DISCOVERY_INTERVAL })
            .await;
    }
}

/// The last known lags in the workers' stored reports.
fn stored_lags<E: Env>(session: &Session<'_, E>) -> BTreeMap<String, KnownLag> {
    let stored = Report::merge(session.store.values(REPORT_PREFIX));
    let names = stored.topics.keys().chain(stored.earlier_lags.keys());
    names.filter_map(|name| Some((name.clone(), stored.known_lag(name)?))).collect()
}

fn report_record<E: Env>(session: &Session<'_, E>, report: &Report) -> Pair {
    session.store.record(format!("{REPORT_PREFIX}{}", session.rank.index), report)
}

/// Stores the progress and the report at intervals. It ends if the state topic is gone.
async fn keep_stored<E: Env>(session: &Session<'_, E>) -> ClientError {
    let link = session.link;
    let mut was_failing = false;
    let mut is_first = true;
    loop {
        let report = link.monitor.report();
        let is_worth_storing = report.is_current || !report.problems.is_empty();
        // The first report replaces one that may no longer be true.
        let records = Vec::from_iter(
            (std::mem::take(&mut is_first) || is_worth_storing).then(|| report_record(session, &report)),
        );
        let stored = join_all([flush(session).boxed(), session.store.put(&records).boxed()]).await;
        let outcome: Result<(), Problem> = match stored.into_iter().collect() {
            Err::<(), ClientError>(error) if error.code() == Some(ErrorCode::UnknownTopicOrPartition) => {
                return error;
            }
            stored => stored.map_err(|error| Side::Target.failed("write to the state topic", &error)),
        };

        let is_lasting = std::mem::replace(&mut was_failing, outcome.is_err());
        link.monitor.set_outcome("store", if is_lasting { outcome } else { Ok(()) });
        // A report grows with the number of topics, so a large one is stored less often.
        let interval = STORE_INTERVAL + Duration::from_millis(4 * report.topics.len() as u64);
        link.env().sleep(if is_worth_storing { interval } else { RETRY / 4 }).await;
    }
}
