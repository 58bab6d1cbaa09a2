//! Applies the rules of [`plan::rules::state_topics`] to the resources of one batch.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::kafka_mirror_link::Side;
use env::Env;
use plan::Reason;
use plan::kinds::topics::{ManagedTopic, TopicAction};
use plan::objects::verdict::Verdict;
use plan::rules::state_topics::StateTopics;

use super::Topics;
use super::kafka::Found;
use crate::catalog::Key;
use crate::connects::Connects;
use crate::links::Links;
use crate::managed::{self, Batch, Requeue, set_status};

type Resource = managed::Resource<Topics>;
type Report = managed::Report<Topics>;

/// The resources whose topics may be deleted. Reports the others.
pub(super) async fn deletable<E: Env>(
    batch: &Batch<'_, E>,
    mut resources: Vec<Arc<Resource>>,
    reports: &mut Vec<Report>,
) -> Vec<Arc<Resource>> {
    let Some(first) = resources.first() else { return resources };
    let state_topics = match read(batch, &first.cluster()).await {
        Ok(state_topics) => state_topics,
        Err(error) => {
            reports.extend(resources.into_iter().map(|resource| owners_unknown(resource, &error)));
            return Vec::new();
        }
    };

    resources.retain(|resource| {
        let name = resource.object.topic_name();
        let Some(topic) = state_topics.get(name) else { return true };

        let event = Some(topic.kept_event(name));
        reports.push(Report { event, ..Report::released(Arc::clone(resource)) });
        false
    });
    resources
}

/// Reports and removes the resources that may not be applied. Returns the state topics, for [`as_applied`].
pub(super) async fn retain_harmless<E: Env>(
    batch: &Batch<'_, E>,
    resources: &mut Vec<Arc<Resource>>,
    found: &BTreeMap<String, Found>,
    reports: &mut Vec<Report>,
) -> StateTopics {
    let live = |resource: &Resource| found.get(resource.object.topic_name()).map(|found| &found.live);
    let differs = |resource: &Resource| resource.object.next(live(resource)) != TopicAction::Keep(None);

    // A batch that changes nothing costs the API server no request.
    let mut state_topics = StateTopics::for_cluster(&batch.cluster.grants);
    if let Some(first) = resources.iter().find(|resource| differs(resource)) {
        match read(batch, &first.cluster()).await {
            Ok(all) => state_topics = all,
            Err(error) => {
                let waiting = resources.extract_if(.., |resource| differs(resource));
                reports.extend(waiting.map(|resource| owners_unknown(resource, &error)));
            }
        }
    }

    resources.retain(|resource| {
        let topic = live(resource).map(|live| &live.topic);
        let Err(verdict) = state_topics.protect_resource(&resource.object, topic) else { return true };

        reports.push(Report::with_verdict(Arc::clone(resource), verdict, Requeue::Settled));
        false
    });
    state_topics
}

/// Stores which configs a resource keeps for the owner of its topic. Returns its newest version, and how it is applied.
pub(super) async fn as_applied<E: Env>(
    batch: &Batch<'_, E>,
    state_topics: &StateTopics,
    resource: Arc<Resource>,
    found: Option<&Found>,
) -> Result<(Arc<Resource>, ManagedTopic), Box<Report>> {
    let applied = match state_topics.protect_resource(&resource.object, found.map(|found| &found.live.topic))
    {
        Ok(applied) => applied,
        Err(verdict) => return Err(Box::new(Report::with_verdict(resource, verdict, Requeue::Settled))),
    };

    let resource = set_status(batch.context, resource, &applied.status).await?;
    Ok((resource, applied))
}

async fn read<E: Env>(batch: &Batch<'_, E>, cluster: &Key) -> kube::Result<StateTopics> {
    let grants = &batch.cluster.grants;
    let watched = &batch.context.options.namespaces;
    let namespaces: Vec<Option<&str>> = if watched.is_empty() {
        vec![None]
    } else {
        let may_use_cluster = |name: &&String| **name == cluster.namespace || grants.includes(name);
        watched.iter().filter(may_use_cluster).map(|name| Some(name.as_str())).collect()
    };

    let cluster = (cluster.namespace.as_str(), cluster.name.as_str());
    let mut state_topics = StateTopics::for_cluster(grants);
    let mut own_connects = Vec::new();
    for namespace in namespaces {
        let (connects, links) = futures::try_join!(
            managed::list::<E, Connects>(batch.context, namespace),
            managed::list::<E, Links>(batch.context, namespace)
        )?;

        for connect in connects {
            if (connect.cluster_namespace(), connect.spec.cluster.as_str()) == cluster {
                own_connects.push(connect);
            }
        }
        for link in links {
            for side in Side::BOTH.into_iter().filter(|side| link.cluster_of(*side) == Some(cluster)) {
                state_topics.add_link(&link, side, grants);
            }
        }
    }

    state_topics.add_connects(&own_connects, grants);
    Ok(state_topics)
}

fn owners_unknown(resource: Arc<Resource>, error: &kube::Error) -> Report {
    let message = format!(
        "failed to find out whether the topic holds the state of a KafkaConnect or a link; retrying: {error}"
    );
    Report::with_verdict(resource, Verdict::reconciling(Reason::ApiServerFails, message), Requeue::Failed)
}
