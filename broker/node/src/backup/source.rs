//! Plans the restore of a new cluster, from its settings and from what it has stored since.

use env::Env;
use image::RestorePhase;
use restore::{Check, ClusterSelection, Moment, Planner, RestoreEnd, RestorePlan, Scope, Timeline, listed};

use super::{Backup, Problem};
use crate::config::RestoreConfig;
use crate::remote::{restore_end, restore_points};

impl<E: Env> Backup<E> {
    /// Chooses the points, and checks their objects.
    pub(super) async fn verify_source(&self, config: &RestoreConfig) -> Result<RestorePlan, Problem> {
        let reader = self.reader();
        let moment = config.until.map_or(Moment::Point(config.point.clone()), Moment::Time);
        let timeline = Timeline::choose(reader, &moment, &|_| true).await?;
        let point = &timeline.base.point;

        let selection = selection(config);
        selection.check(&timeline)?;
        self.check_superseded(config, point).await?;
        self.refuse_known_owner(config).await?;

        let unknown = timeline.lacking_names(&config.excluded_topics);
        if !unknown.is_empty() {
            tracing::warn!(topics = ?unknown, "the recovery point lacks some excluded topics; check their names");
        }

        tracing::info!(
            point = point.name,
            "checking the objects of a recovery point, and those uploaded later"
        );
        reader.check_other_parts(point).await?;
        for later in &timeline.later {
            reader.check_other_parts(&later.point).await?;
        }

        let mut topics = timeline.cluster_topics();
        topics.retain(|topic| selection.selects(&topic.name));

        let end = if config.is_exact || config.until.is_some() {
            RestoreEnd::AtPoint
        } else {
            RestoreEnd::UNLIMITED
        };
        Planner { reader, scope: Scope::Cluster, check: Check::Verify, ends: &|_| end }
            .plan(timeline, topics)
            .await
    }

    /// The plan of a restore that has begun: the topics that it has created, and until the phase `Records` those that it selects.
    pub(super) async fn reread_source(&self, config: &RestoreConfig) -> Result<RestorePlan, Problem> {
        let reader = self.reader();
        let image = self.metadata.image();
        let (names, until) =
            restore_points(&image).ok_or_else(|| Problem::waiting("the restore has ended"))?;
        for name in &names {
            reader.choose(&remote::PointChoice::Named(name.clone())).await?;
        }
        let timeline = Timeline::read(reader, &names, until, &|_| true).await?;

        let selection = selection(config);
        let may_create = image.restore_phase() < Some(RestorePhase::Records);
        if may_create {
            selection.check(&timeline)?;
        }
        let mut topics = timeline.cluster_topics();
        topics.retain(|topic| {
            image.topic_by_id(topic.id).is_some() || may_create && selection.selects(&topic.name)
        });

        let ends = &|partition| restore_end(&image, partition);
        Planner { reader, scope: Scope::Cluster, check: Check::Nothing, ends }.plan(timeline, topics).await
    }
}

fn selection(config: &RestoreConfig) -> ClusterSelection<'_> {
    ClusterSelection { topics: &config.topics, excluded: &config.excluded_topics, is_exact: config.is_exact }
}

/// What the restored cluster lacks, or may have too much of; empty if that is nothing.
pub(super) fn warning(source: &RestorePlan, config: &RestoreConfig) -> String {
    let mut sentences = source.partition_warnings();
    sentences.extend(source.cluster_warnings());

    // A list that has stayed in a manifest may be from an earlier restore.
    let names = source.timeline.base.topics.values().map(|topic| topic.name.clone());
    let left_out = Vec::from_iter(names.filter(|name| source.topic(name).is_none()));
    if config.takes_bucket() && !left_out.is_empty() {
        sentences.push(format!(
            "the restore's settings left out these topics, which `ottla backups restore` can still bring back: {}",
            listed(&left_out)
        ));
    }
    sentences.join("; ")
}

/// Names each partition that lacks something. The status only has a summary.
pub(super) fn log_shortfalls(plan: &RestorePlan) {
    for (topic, index, partition) in plan.partitions() {
        let saved = &topic.partitions[index as usize];
        let name = format!("{}-{index}", topic.name);

        if saved.is_lacking() {
            tracing::warn!(
                partition = name,
                saved_end = saved.end.0,
                "a partition was unavailable at the recovery point; restoring what the bucket has of it"
            );
        }
        if partition.is_truncated {
            tracing::warn!(
                partition = name,
                from = saved.end.0,
                to = partition.required_end.0,
                "the original cluster truncated a partition after the recovery point; restoring it as it was afterwards"
            );
        }
        if let Some(cause) = &partition.later_lack {
            tracing::warn!(
                partition = name,
                cause,
                "restoring a partition with all records of the recovery point, but without some later ones"
            );
        }
        for (producer, first_offset) in &partition.aborted {
            tracing::warn!(
                partition = name,
                producer_id = producer.0,
                first_offset = first_offset.0,
                "aborting a transaction that is open where the restore ends; it is partial if another partition has its commit"
            );
        }
    }
}
