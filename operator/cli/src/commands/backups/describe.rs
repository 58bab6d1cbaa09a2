//! `ottla backups describe`: the topics of one recovery point.

use clap::Args;
use remote::PointTopic;
use serde_json::json;

use super::points::{self, PointArgs};
use crate::operations::bucket::source::Corruption;
use crate::terminal::failure::{CommandResult, DIFFERENT, note};
use crate::terminal::output::{self, Row, View, join};
use crate::terminal::time::format_time;

/// Show the topics of a recovery point, without a broker.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla backups describe --url /mnt/bucket
  ottla backups describe 2027-01-31T12:00:00Z --config server.properties -o json")]
pub struct Describe {
    #[command(flatten)]
    args: PointArgs,
}

pub(super) async fn run(Describe { args }: Describe) -> CommandResult {
    let source = &args.source.open()?;
    let mut corruption = Vec::new();
    let point = match points::choose(source, &args.point).await?.1 {
        Ok(point) => point,
        Err(corruption) => return Ok(report(&[corruption])),
    };
    let mut topics = points::items::<PointTopic>(source, &point, &mut corruption).await?;
    if !corruption.is_empty() {
        points::require_kept(source, &point.name).await?;
    }
    topics.sort_by(|one, other| one.name.cmp(&other.name));
    note(&format!("recovery point {}, of {}", point.name, format_time(point.time)));
    let cut = points::cut(source, &point.name).await?;
    if let Some(reason) = &cut.inconsistency {
        note(&format!("warning: it is not consistent: {}", reason.escape_debug()));
    }
    for (partition, lack) in points::lacks(&point, &topics) {
        note(&format!("warning: partition {partition}: {lack}"));
    }
    if let Some(details) = point.details.as_ref().filter(|details| !details.excluded_topics.is_empty()) {
        note(&format!(
            "the backup left out these topics: {}",
            details.excluded_topics.join(", ").escape_debug()
        ));
    }

    let starts =
        |topic: &PointTopic| Vec::from_iter(topic.partitions.iter().map(|it| Some(it.saved()?.start.0)));
    let ends = |topic: &PointTopic| {
        Vec::from_iter((0..).zip(&topic.partitions).map(|(index, it)| cut.end((topic.id, index), it).0))
    };
    let lacking = |topic: &PointTopic| {
        Vec::from_iter((0..topic.partitions.len()).filter(|index| topic.partitions[*index].is_lacking()))
    };
    let row = |it: &PointTopic| Row {
        name: it.name.clone(),
        cells: vec![
            it.name.clone(),
            it.partitions.len().to_string(),
            it.replication_factor.to_string(),
            it.is_tiered.to_string(),
            it.id.to_string(),
            join(ends(it)),
            join(starts(it).into_iter().map(join)),
        ],
        json: json!({
            "point": point.name,
            "topic": it.name,
            "topicId": it.id.to_string(),
            "partitions": it.partitions.len(),
            "replicationFactor": it.replication_factor,
            "tiered": it.is_tiered,
            "startOffsets": starts(it),
            "lackingPartitions": lacking(it),
            "endOffsets": ends(it),
            "consistent": cut.inconsistency.is_none(),
        }),
    };
    let columns = &["TOPIC", "PARTITIONS", "REPLICAS", "TIERED", "TOPIC-ID"];
    let rows = topics.iter().map(row).collect();
    output::print(
        &View { kind: "RecoveryPointTopic", columns, wide_columns: &["END-OFFSETS", "START-OFFSETS"], rows },
        args.output,
    )?;
    Ok(report(&corruption))
}

fn report(corruption: &[Corruption]) -> u8 {
    corruption.iter().for_each(|it| note(&it.to_string()));
    if corruption.is_empty() { 0 } else { DIFFERENT }
}
