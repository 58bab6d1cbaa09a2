//! Reports the findings of a link's copies from the target alone, and keeps those about whole topics.

use api::mirror_worker::{Problem, Reason};
use env::Env;
use model::Uuid;

use super::decide::{Decision, Facts};
use crate::findings::Finding;
use crate::link::Session;
use crate::mark::Stage;

/// A selected topic of the target that is, or was until its promotion, the link's copy.
pub(super) struct Copy {
    pub(super) source: String,
    pub(super) target: String,
    pub(super) id: String,
    pub(super) stage: Stage,
    pub(super) has_source_id: bool,
    pub(super) source_cluster_id: String,
}

impl Facts<'_> {
    pub(super) fn copies(&self) -> Vec<Copy> {
        let link = &self.config.name;
        let topics = &self.target.metadata.topics;
        let has_id = |id: &str| id != Uuid::ZERO.to_string();
        let marked = self.target.marks.iter().flatten().filter_map(|(name, _)| {
            let topic = topics.get(name)?;
            let info = self
                .target
                .info(topic)
                .filter(|info| info.link == *link && info.stage != Stage::Fenced && !info.is_superseded)?;
            let id = info.copy_id(topic.id);
            let has_source_id = has_id(&info.source_topic_id);
            Some(Copy {
                source: name.clone(),
                target: name.clone(),
                id,
                stage: info.stage,
                has_source_id,
                source_cluster_id: info.source_cluster_id,
            })
        });

        let claimed = self.target.origins.for_link(link).filter_map(|(name, origin)| {
            topics.get(name).filter(|topic| topic.id.to_string() == origin.topic_id)?;
            let source = origin.source_topic.clone();
            let id = origin.copy_id.clone();
            let has_source_id = has_id(&origin.source_topic_id);
            Some(Copy {
                source,
                target: name.clone(),
                id,
                stage: Stage::Mirroring,
                has_source_id,
                source_cluster_id: origin.origins.last()?.clone(),
            })
        });
        marked.chain(claimed).filter(|copy| self.selects(&copy.source)).collect()
    }
}

/// Stores that a copy's source topic has changed, or clears that once the same topic is back.
pub(super) fn note_source<E: Env>(session: &Session<'_, E>, copy: &Copy, decision: &Decision) {
    let findings = session.findings(&copy.id);
    match (decision, findings.get(None, Reason::SourceChanged)) {
        (Decision::Refuse(problem), _) if problem.reason == Reason::SourceChanged => {
            session.raise(&copy.id, &Finding::for_topic(problem.reason, problem.message.clone()));
        }
        (Decision::Copy(_), Some(changed)) => {
            findings.clear(&changed);
            if !copy.has_source_id {
                let message = format!(
                    "topic {} was missing on the source for a while, and the source has no topic ids that would show \
                     whether it was recreated; if it was, see docs/concepts/mirroring.md#copying-a-topic-again",
                    copy.source
                );
                session.raise(&copy.id, &Finding::for_topic(Reason::CopyMayDiffer, message));
            }
        }
        _ => {}
    }
}

/// Clears the warnings that are accepted, and reports the other findings. A failover ends all of a copy's, and a promotion
/// leaves its warnings.
pub(super) fn report<E: Env>(session: &Session<'_, E>, copies: &[Copy]) {
    let mut problems = Vec::<Problem>::new();
    let mut warnings = Vec::new();
    for copy in copies.iter().filter(|copy| copy.stage != Stage::FailedOver) {
        let findings = session.findings(&copy.id);
        for finding in findings.all() {
            if finding.is_problem() {
                problems.extend((copy.stage != Stage::Promoted).then(|| finding.reported(&copy.source)))
            } else if finding.is_accepted(session.link.config.approval.as_deref()) {
                findings.clear(&finding)
            } else {
                warnings.push(finding.reported(&copy.source))
            }
        }
    }

    session.link.monitor.set("findings", problems, warnings);
}
