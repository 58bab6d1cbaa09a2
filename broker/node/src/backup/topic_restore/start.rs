//! RestoreTopic: plans the restore of one topic and, unless it is a dry run, creates the hidden topic.
//!
//! Whatever can be refused is refused here, before anything has changed. It reads indexes and listings, and no records but
//! those around a time.

use std::collections::BTreeMap;

use controller::{ApiError, ENABLE_REMOTE_COMMAND};
use env::Env;
use image::{BackupKey, RestorePhase, TopicRestore};
use model::{ErrorCode, Offset, TimestampMs, Uuid};
use remote::{PointChoice, RemoteErrorKind};
use restore::{
    Check, Moment, Planner, RestoreEnd, RestorePlan, SavedConfigs, Scope, TopicSelection, reasons,
};
use wire::alter_backup_state_request::{RestoredTopicConfig, RestoredTopicCreation, TopicRestoreChange};
use wire::restore_topic_response::TopicRestorePlan;
use wire::{RestoreTopicRequest, RestoreTopicResponse};

use super::change_to;
use super::groups::GROUP_COUNT_MAX;
use crate::backup::manage::refused;
use crate::backup::status::{fields, shortened};
use crate::backup::{Backup, Duty, Problem};

const UNFINISHED_COUNT_MAX: usize = 100;
const REQUESTER_BYTES_MAX: usize = 256;
/// How far the client's clock may be ahead.
const CLOCK_SKEW_MAX_MS: i64 = 5000;

/// A restore that nothing has been written for yet.
struct Prepared {
    plan: RestorePlan,
    restore: TopicRestore,
    creation: RestoredTopicCreation,
}

impl<E: Env> Backup<E> {
    /// A refusal is a response with a reason.
    pub(crate) async fn restore_topic(
        &self,
        request: &RestoreTopicRequest,
    ) -> Result<RestoreTopicResponse, ApiError> {
        self.require_coordinator()?;

        let mut response = RestoreTopicResponse::default();
        let mut outcome = self.plan_or_start(request, &mut response).await;
        // A deleted topic's newest point may have expired while it was read. The second attempt chooses an older one that is
        // kept, or says that there is none, instead of reporting damage.
        if outcome.as_ref().is_err_and(|problem| problem.reason == RemoteErrorKind::Missing.name()) {
            response = RestoreTopicResponse::default();
            outcome = self.plan_or_start(request, &mut response).await;
        }

        if let Err(problem) = outcome {
            let (reason, message) = fields(&problem, reasons::WAITING);
            response.error_code = ErrorCode::InvalidRequest.code();
            response.error_message = Some(message);
            response.reason = reason;
        }
        Ok(response)
    }

    async fn plan_or_start(
        &self,
        request: &RestoreTopicRequest,
        response: &mut RestoreTopicResponse,
    ) -> Result<(), Problem> {
        if request.validate_only {
            return self.dry_run(request, &mut response.plan).await;
        }
        response.topic_id = self.start_topic_restore(request).await?;
        Ok(())
    }

    /// Fills in the `report` even if the restore would be refused.
    async fn dry_run(
        &self,
        request: &RestoreTopicRequest,
        report: &mut Option<TopicRestorePlan>,
    ) -> Result<(), Problem> {
        let mut selection = self.selection(request)?;
        selection.deleted = self.await_deleted_topics(&selection).await?;
        if self.lacks_point_after(&selection.moment) {
            let detail = "no recovery point is newer than that time yet, and a dry run writes none; first run `ottla backups create`";
            return Err(Problem::new(reasons::NOT_FOUND, detail));
        }

        let prepared = self.prepare(request, &selection).await?;
        let Prepared { plan, restore, creation } = &prepared;

        let own_value =
            |key: &str| creation.configs.iter().find(|it| it.name == key).map(|it| it.value.as_str());
        let config = self.node.configs(&self.metadata.image()).effective_topic(own_value);
        let warning = Some(restore.warning.clone()).filter(|warning| !warning.is_empty());
        *report = Some(TopicRestorePlan {
            groups: restore.groups.clone(),
            warnings: warning.into_iter().chain(plan.point_warning()).collect(),
            ..plan.report(self.reader(), &plan.topics[0], &config, self.node.env.wall_clock()).await?
        });

        self.check_prepared(request, &prepared).await
    }

    async fn start_topic_restore(&self, request: &RestoreTopicRequest) -> Result<Uuid, Problem> {
        let mut selection = self.selection(request)?;
        if let Some(id) = self.own_restore(request) {
            return Ok(id);
        }
        selection.deleted = self.await_deleted_topics(&selection).await?;
        self.require_free_name(&request.topic)?;
        if self.lacks_point_after(&selection.moment) {
            self.request_point().await?;
            return Err(Problem::waiting("writing a recovery point with the records up to that time"));
        }

        let prepared = self.prepare(request, &selection).await?;
        let checked = self.check_prepared(request, &prepared).await;
        let Prepared { plan, restore, creation } = prepared;

        // From the moment that the restore is in the metadata, its points do not expire.
        let catalog = self.catalog.lock().await;
        // The client may have repeated a slow request.
        if let Some(id) = self.own_restore(request) {
            return Ok(id);
        }
        checked?;
        for name in &restore.points {
            if catalog.is_condemned(name) || self.reader().point(name).await?.is_none() {
                return Err(Problem::waiting(format!("recovery point {name} has just expired")));
            }
        }

        // The leaders plan with the description of that time, and must get the same result.
        let described = self.metadata.image().deleted_topic(restore.source_id);
        if restore.uses_live_heads && described != plan.timeline.deleted {
            return Err(Problem::waiting(format!("the state of topic {} has just changed", restore.source)));
        }

        let change = TopicRestoreChange { creation: Some(creation), ..change_to(&restore) };
        self.change_topic_restore(change, Vec::new()).await?;
        self.await_metadata(|image| image.topic_by_id(restore.topic_id).is_some()).await?;
        self.topic_restores.has_new.notify_one();

        tracing::info!(
            topic = request.topic,
            source = restore.source,
            source_id = %restore.source_id,
            point = restore.points[0],
            until = restore.until.map(|time| time.utc_text()),
            "restoring a topic from a recovery point"
        );
        Ok(restore.topic_id)
    }

    /// Checks what needs no request to the bucket.
    fn selection(&self, request: &RestoreTopicRequest) -> Result<TopicSelection, Problem> {
        if !self.has_immutable_points() {
            let detail = format!(
                "the restore of a topic needs an immutable recovery point, and this cluster writes none yet; to get records \
                 back from the points that exist, restore a second cluster (docs/backup/restore-a-cluster.md#restore-a-topic-from-another-bucket). Only \
                 later points become immutable with this command, which rules out a rollback: {ENABLE_REMOTE_COMMAND}"
            );
            return Err(Problem::new(reasons::NOT_ENABLED, detail));
        }
        if self.remote.ownership.is_drill() {
            let detail = "this cluster is a drill, and only the bucket's owner restores single topics; restore it there";
            return Err(Problem::new(RemoteErrorKind::OtherOwner.name(), detail));
        }
        self.require_ownership()?;

        for name in [&request.topic, &request.source] {
            model::validate_topic_name(name).map_err(|error| refused(error.to_string()))?;
            if model::is_internal_topic(name) {
                return Err(refused(format!(
                    "{name} is an internal topic, and cannot be restored; choose another name"
                )));
            }
        }
        if request.requester.len() > REQUESTER_BYTES_MAX || request.groups.len() > GROUP_COUNT_MAX {
            return Err(refused(format!(
                "a restore takes at most {GROUP_COUNT_MAX} groups, and a requester of {REQUESTER_BYTES_MAX} bytes"
            )));
        }

        Ok(TopicSelection {
            name: request.source.clone(),
            id: Some(request.source_id).filter(|id| *id != Uuid::ZERO),
            moment: moment(request, self.node.env.wall_clock())?,
            is_exact: request.is_exact,
            cluster_id: self.node.cluster_id().to_owned(),
            deleted: Vec::new(),
        })
    }

    /// The topic that an earlier attempt of the same requester has created.
    fn own_restore(&self, request: &RestoreTopicRequest) -> Option<Uuid> {
        let image = self.metadata.image();
        let restore = image.topic_restore(image.topic(&request.topic)?.id)?;
        (!request.requester.is_empty() && restore.requester == request.requester).then_some(restore.topic_id)
    }

    fn require_free_name(&self, name: &str) -> Result<(), Problem> {
        let image = self.metadata.image();
        let detail = if image.is_hidden_name(name) {
            format!("topic {name} is already being restored; `ottla backups status` shows the progress")
        } else if image.topic(name).is_some() {
            format!(
                "topic {name} exists, and a restore never overwrites one; restore under another name, or stop its clients and \
                 delete it first"
            )
        } else {
            return Ok(());
        };
        Err(Problem::new(reasons::TOPIC_EXISTS, detail))
    }

    /// Whether a restore to a time needs a point that the backup has yet to write.
    fn lacks_point_after(&self, moment: &Moment) -> bool {
        let Moment::Time(time) = moment else { return false };
        let newest = self.value(BackupKey::PointTime).map(TimestampMs);
        let newest = newest.filter(|newest| !remote::is_in_future(*newest, self.node.env.wall_clock()));
        self.duty() == Some(Duty::BackUp) && newest < Some(*time)
    }

    async fn prepare(
        &self,
        request: &RestoreTopicRequest,
        selection: &TopicSelection,
    ) -> Result<Prepared, Problem> {
        let reader = self.reader();
        let (timeline, saved) = selection.find(reader).await?;
        let end = selection.end(&timeline, saved.id, self.metadata.image().topic_by_id(saved.id).is_none());

        let planner = Planner { reader, scope: Scope::Topic, check: Check::DryRun, ends: &|_| end };
        let plan = planner.plan(timeline, vec![saved]).await?;
        let topic = plan.only_topic(&request.source)?;
        let groups = self.select_groups(&plan, request).await?;
        let first_epoch = topic.partitions.iter().map(|partition| partition.epoch).max().unwrap_or_default();

        let mut warnings = Vec::from_iter(plan.offsets_warning().filter(|_| !groups.is_empty()));
        let has_last_records = plan.timeline.deleted.as_ref().is_some_and(|deleted| !deleted.lacks_records);
        if end != RestoreEnd::AtPoint && !has_last_records {
            warnings.push(format!(
                "the topic was deleted without a complete last upload, so records that were produced after {} may be missing",
                plan.point().time.utc_text()
            ));
        }
        let replication_factor =
            self.replication_factor(request, topic.saved.replication_factor, &mut warnings);

        let configs = self.restored_configs(request, &plan).await?;
        let creation = RestoredTopicCreation {
            name: request.topic.clone(),
            partition_count: topic.partitions.len() as i32,
            replication_factor,
            leader_epoch: first_epoch.0,
            configs: configs.into_iter().map(|(name, value)| RestoredTopicConfig { name, value }).collect(),
        };
        let restore = TopicRestore {
            topic_id: Uuid::from_random(|| self.node.env.random_u64()),
            phase: RestorePhase::Verifying,
            source: topic.saved.name.clone(),
            source_id: topic.saved.id,
            requester: request.requester.clone(),
            points: plan.timeline.point_names(),
            point_time: plan.point().time,
            until: plan.timeline.until,
            uses_live_heads: end != RestoreEnd::AtPoint,
            limits: BTreeMap::new(),
            first_epoch,
            size_bytes: topic.partitions.iter().map(|partition| partition.size_bytes).sum(),
            groups,
            warning: shortened(&warnings.join("; ")),
        };
        Ok(Prepared { plan, restore, creation })
    }

    /// The requested one, or else as much of the `saved` one as the brokers allow.
    fn replication_factor(
        &self,
        request: &RestoreTopicRequest,
        saved: i16,
        warnings: &mut Vec<String>,
    ) -> i16 {
        if request.replication_factor != -1 {
            return request.replication_factor;
        }

        let broker_count =
            self.metadata.image().cluster.brokers.values().filter(|it| !it.is_cordoned()).count();
        if broker_count >= saved as usize {
            return saved;
        }
        warnings.push(format!(
            "the topic had {saved} replicas, and gets {broker_count} because there are no more brokers"
        ));
        broker_count as i16
    }

    /// The saved configs of the plan's topic, with those of the request.
    async fn restored_configs(
        &self,
        request: &RestoreTopicRequest,
        plan: &RestorePlan,
    ) -> Result<BTreeMap<String, String>, Problem> {
        let topic = &plan.topics[0].saved;
        let timeline = &plan.timeline;
        let first = timeline.first_with(topic.id);
        let mut saved = SavedConfigs::read(self.reader(), &first.unwrap_or(&timeline.base).point).await?;

        let deleted = if first.is_some() { timeline.as_deleted(topic.id) } else { timeline.deleted.as_ref() };
        if let Some(deleted) = deleted {
            saved.set_topic(deleted);
        }

        let mut configs = saved.for_live_cluster(&topic.name, &self.node.configs(&self.metadata.image()));
        for config in &request.configs {
            if config.name == "remote.storage.enable" || wire::is_mirror_config(&config.name) {
                return Err(refused(format!("a restore cannot set {}; change it afterwards", config.name)));
            }
            configs.insert(config.name.clone(), config.value.clone());
        }
        Ok(configs)
    }

    async fn check_prepared(
        &self,
        request: &RestoreTopicRequest,
        prepared: &Prepared,
    ) -> Result<(), Problem> {
        let Prepared { plan, restore, creation } = prepared;
        self.require_free_name(&request.topic)?;

        for (topic, index, partition) in plan.partitions() {
            if let Some(corruption) = &partition.corruption {
                let mut problem = Problem::from(corruption.clone()).for_partition(&topic.name, index);
                if corruption.kind == RemoteErrorKind::Missing {
                    problem.detail += "; or choose another point";
                }
                return Err(problem);
            }
        }
        self.check_creation(creation)?;

        if request.refuses_superseded {
            let accepted = [restore.source_id, request.superseded_id];
            let deleted = self.metadata.image().deleted_topics_named(&request.topic);
            plan.timeline.refuse_superseded_topic(self.reader(), &request.topic, &deleted, accepted).await?;
        }
        self.require_empty_groups(&restore.groups).await
    }

    /// The controller checks the same, but a dry run does not reach it.
    fn check_creation(&self, creation: &RestoredTopicCreation) -> Result<(), Problem> {
        let image = self.metadata.image();
        if image.hidden_topics().count() >= UNFINISHED_COUNT_MAX {
            return Err(Problem::waiting(format!("{UNFINISHED_COUNT_MAX} other topics are being restored")));
        }

        let config = &self.node.config;
        let env = &self.node.env;
        let context = controller::Context {
            node: config.node_id,
            image: &image,
            file: &config.static_config,
            next_offset: Offset(0),
            now: env.now(),
            policies: &self.node.policies,
        };
        controller::check_restored_topic(&context, creation, &mut || env.random_u64()).map_err(|error| {
            let detail = format!("cannot create topic {}: {}", creation.name, error.message);
            match error.code {
                ErrorCode::PolicyViolation => Problem::new(reasons::POLICY_VIOLATION, detail),
                _ => refused(detail),
            }
        })
    }
}

fn moment(request: &RestoreTopicRequest, now: TimestampMs) -> Result<Moment, Problem> {
    let choice = if request.point.is_empty() {
        PointChoice::Latest
    } else {
        request.point.parse().map_err(refused)?
    };

    // With a wrong time zone, the newest point would be taken for one from before the mistake.
    let times = [&request.point, &request.until].map(|text| TimestampMs::parse_utc(text));
    if let Some(time) =
        times.into_iter().flatten().find(|time| time.0 > now.0.saturating_add(CLOCK_SKEW_MAX_MS))
    {
        return Err(refused(format!("{} is in the future; check the time zone", time.utc_text())));
    }
    if request.until.is_empty() {
        return Ok(Moment::Point(choice));
    }

    if choice != PointChoice::Latest || request.is_exact {
        return Err(refused("a restore ends either at a point or at a time; remove one of them"));
    }
    let invalid = || refused(format!("{:?} is no time in UTC such as 2027-01-31T12:00:00Z", request.until));
    TimestampMs::parse_utc(&request.until).map(Moment::Time).ok_or_else(invalid)
}
