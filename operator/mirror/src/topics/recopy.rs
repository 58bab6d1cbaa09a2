//! Offers to truncate or delete the topics that have diverged from their sources, and does so once that is approved.

use api::mirror_worker::{Problem, Reason, Recopy};
use client::{OffsetSpec, Topic};
use env::Env;

use super::approval;
use super::prepare::{Prepared, log_offsets};
use crate::failback::{self, Failback};
use crate::findings::Finding;
use crate::link::Session;
use crate::mark::{Ends, Info};
use crate::partition::Progress;
use crate::problem::{Side, for_topic, some_of};

/// A topic of the target that has records which its source lacks.
pub(super) struct Diverged<'a> {
    pub(super) source: &'a Topic,
    pub(super) copy: &'a Topic,
    pub(super) cause: Cause,
}

pub(super) enum Cause {
    /// The topic is the former source, and was written to after the switch that the info describes.
    /// It can only be deleted.
    Reversal(Box<Info>),
    /// The topic is a former source that has diverged, is read-only now, and can be truncated.
    Tails(Box<Failback>),
    /// The topic is the copy with this id, which has a stored problem, or may lack tombstones or
    /// its first records.
    Findings(String),
}

/// Whether a copy with this finding may have records that its source never had, or has lost.
fn implies_own_records(finding: &Finding) -> bool {
    finding.reason == Reason::LocalRecords || finding.is_problem()
}

/// The topic's entry of [`Recopy::common_ends`]; empty if they are not known.
fn common_ends<E: Env>(session: &Session<'_, E>, topic: &Diverged<'_>) -> Vec<i64> {
    match &topic.cause {
        Cause::Reversal(at_switch) => at_switch.end_offsets.clone(),
        Cause::Tails(failback) => failback.common_ends(),
        Cause::Findings(copy_id) if session.findings(copy_id).all().iter().any(implies_own_records) => {
            Vec::new()
        }
        Cause::Findings(_) => vec![i64::MAX; topic.copy.partitions.len()],
    }
}

/// How many records only the copy has, at most, and a text that changes with them.
async fn loss<E: Env>(session: &Session<'_, E>, topic: &Diverged<'_>) -> Result<(u64, String), Problem> {
    if let Cause::Tails(failback) = &topic.cause {
        return Ok(failback.loss());
    }

    let link = session.link;
    let failed = |side: Side| move |error| side.failed("list offsets", &error);
    let starts =
        log_offsets(&link.target, topic.copy, OffsetSpec::Earliest).await.map_err(failed(Side::Target))?;
    let ends =
        log_offsets(&link.target, topic.copy, OffsetSpec::Latest).await.map_err(failed(Side::Target))?;
    let mut kept =
        log_offsets(&link.source, topic.source, OffsetSpec::Earliest).await.map_err(failed(Side::Source))?;
    let total = Ends::from_offsets(&ends).sum;
    let mut newer = 0;
    let present = total.saturating_sub(Ends::from_offsets(&starts).sum);

    let mut stopped_ends = ends.clone();
    match &topic.cause {
        Cause::Reversal(at_switch) => newer = total.saturating_sub(at_switch.ends.map_or(0, |ends| ends.sum)),
        Cause::Tails(_) => {}
        Cause::Findings(copy_id) => {
            let mut findings = session.findings(copy_id).all();
            findings.retain(implies_own_records);
            kept.resize(ends.len(), i64::MAX);

            for (index, first) in (0..).zip(&mut kept) {
                if findings.iter().any(|it| it.partition.is_none_or(|partition| partition == index)) {
                    *first = i64::MAX;
                } else if !link.keeps_offsets() {
                    let progress: Option<Progress> = session.store.get(&Progress::key(copy_id, index));
                    *first = progress.and_then(|progress| progress.map.translate(*first)).unwrap_or(0);
                }
            }

            // The other partitions are still copied, and neither their growth nor retention may void an approval.
            stopped_ends
                .iter_mut()
                .zip(&kept)
                .filter(|(_, first)| **first < i64::MAX)
                .for_each(|(end, _)| *end = 0);
        }
    }

    // Records that the source has deleted, or never had, do not come back either.
    let older =
        starts.iter().zip(&ends).zip(&kept).map(|((start, end), first)| (*first.min(end) - start).max(0));
    Ok((
        (newer + older.sum::<i64>().unsigned_abs()).min(present),
        format!("{}:{stopped_ends:?};", topic.copy.id),
    ))
}

/// Reports the records that are lost, and removes them if exactly that was approved.
pub(super) async fn recopy<E: Env>(
    session: &Session<'_, E>,
    diverged: &[Diverged<'_>],
    prepared: &mut Prepared,
) {
    let link = session.link;
    let mut recopy = Recopy::default();
    let mut contents = Vec::new();
    for topic in diverged {
        match loss(session, topic).await {
            Ok((count, text)) => {
                recopy.topics.insert(topic.copy.name.clone(), count);
                recopy.common_ends.insert(topic.copy.name.clone(), common_ends(session, topic));
                contents.push(text);
                if let Cause::Tails(failback) = &topic.cause {
                    recopy.ranges.extend(failback.ranges());
                }
            }
            Err(problem) => return prepared.problems.push(problem),
        }
    }

    if recopy.topics.is_empty() {
        return prepared.warnings.extend(approval::ignored(link.config.approval.as_deref(), None));
    }

    recopy.records_lost = recopy.topics.values().sum();
    recopy.approval = approval::value(recopy.records_lost, &contents);
    let given = match approval::given(session, &contents).await {
        Ok(given) => given,
        Err(error) => return prepared.problems.push(Side::Target.failed("write to the state topic", &error)),
    };

    if let Some(given) = given {
        recopy.approval = given;
        let mut names = Vec::new();
        let mut tails = Vec::new();
        let problems = prepared.problems.len();
        for Diverged { copy, cause, .. } in diverged {
            match cause {
                Cause::Tails(failback) => tails.push(&**failback),
                _ => names.push(copy.name.clone()),
            }
        }

        prepared.note_all("truncate the diverged topic", failback::truncate(link, &tails).await);
        for (name, outcome) in link.target.delete_topics(&names).await {
            let source = diverged.iter().find(|it| it.copy.name == name).map_or(&name, |it| &it.source.name);
            if prepared.note(source, "delete the diverged topic", outcome).is_some() {
                tracing::warn!(
                    topic = name,
                    records_lost = recopy.topics[&name],
                    "deleted a diverged topic, as approved"
                );
            }
        }

        // The offer stays in the report while work remains, because the operator grants the
        // permissions to truncate and delete only for reported topics.
        prepared.recopy = (prepared.problems.len() > problems || !recopy.ranges.is_empty()).then_some(recopy);
        return;
    }

    for Diverged { copy, cause, .. } in diverged {
        let (first, effect) = match cause {
            Cause::Findings(_) => continue,
            Cause::Reversal(_) => {
                ("Stop its writers", "delete it, with its own configs, and copy it afresh".to_owned())
            }
            Cause::Tails(failback) => {
                ("It is read-only now. Stop its consumers", format!("remove {}", some_of(failback.ranges())))
            }
        };
        let message = format!(
            "topic {} on the target has diverged: up to {} of its records are not on the source. {first}, and keep \
             what you need with 'ottla mirror save {}'; then approve '{}' to {effect}",
            copy.name,
            recopy.topics[&copy.name],
            link.id(),
            recopy.approval
        );
        prepared.problems.push(for_topic(Reason::Diverged, &copy.name, message));
    }

    prepared.warnings.extend(approval::ignored(link.config.approval.as_deref(), Some(&recopy.approval)));
    prepared.recopy = Some(recopy);
}
