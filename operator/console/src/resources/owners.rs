//! Which resource owns a topic, a user, a group or a subject.

use std::collections::BTreeMap;
use std::time::Duration;

use admin::objects::{names_cluster, text};
use serde::Serialize;
use serde_json::Value;

use super::{ObjectKind, Resources};

/// A resource that owns something in Kafka.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Owner {
    pub kind: &'static str,
    pub namespace: String,
    pub name: String,
}

/// The owners by the names in Kafka, or why they are unknown.
pub type Owners = Result<BTreeMap<String, Owner>, String>;

impl Owner {
    /// The link with this id.
    pub fn link(id: &str) -> Self {
        let (namespace, name) = id.split_once('.').unwrap_or(("", id));
        Self { kind: "KafkaMirrorLink", namespace: namespace.to_owned(), name: name.to_owned() }
    }
}

impl Resources {
    /// The `KafkaTopic`s of a cluster. Before a change they are listed again.
    pub async fn topic_owners(&self, cluster: &Value, is_for_change: bool) -> Owners {
        let kind = ObjectKind::Topic;
        let list =
            self.list_for(kind, cluster, if is_for_change { Duration::ZERO } else { kind.age_max() }).await;
        Ok(owners("KafkaTopic", list.as_deref()?, cluster, |topic| {
            topic["spec"]["topicName"].as_str().or(topic["metadata"]["name"].as_str())
        }))
    }

    /// The `KafkaConnect` that keeps its state in a topic.
    pub async fn state_owner(&self, cluster: &Value, topic: &str) -> Result<Option<Owner>, String> {
        let list = self.list(ObjectKind::Connect, cluster).await;
        Ok(connect_with_topic(list.as_deref()?, cluster, topic))
    }

    /// The `KafkaSchema`s of a cluster, by their subjects.
    pub async fn subject_owners(&self, cluster: &Value) -> Owners {
        let list = self.list(ObjectKind::Schema, cluster).await;
        Ok(owners("KafkaSchema", list.as_deref()?, cluster, |schema| schema["status"]["subject"].as_str()))
    }

    /// The `KafkaGroup`s of a cluster, by their groups.
    pub async fn group_owners(&self, cluster: &Value) -> Owners {
        let list = self.list(ObjectKind::Group, cluster).await;
        Ok(owners("KafkaGroup", list.as_deref()?, cluster, |group| group["status"]["groupId"].as_str()))
    }

    /// The `KafkaUser`s of a cluster, by their principals without `User:`.
    pub async fn user_owners(&self, cluster: &Value) -> Owners {
        let list = self.list(ObjectKind::User, cluster).await;
        Ok(owners("KafkaUser", list.as_deref()?, cluster, |user| user["status"]["username"].as_str()))
    }
}

fn connect_with_topic(connects: &[Value], cluster: &Value, topic: &str) -> Option<Owner> {
    let mut owners = owners("KafkaConnect", connects, cluster, |connect| {
        let topics = connect["status"]["storageTopics"].as_array()?;
        topics.iter().map(text).find(|name| *name == topic)
    });
    owners.remove(topic)
}

fn owners(
    kind: &'static str,
    objects: &[Value],
    cluster: &Value,
    name_in_kafka: impl Fn(&Value) -> Option<&str>,
) -> BTreeMap<String, Owner> {
    let mut members: Vec<&Value> =
        objects.iter().filter(|object| names_cluster(object, &object["spec"], cluster)).collect();
    // Of several resources that name one topic or subject, the last wins: the one that has it.
    members.sort_by_key(|object| ["topicId", "id"].iter().any(|id| !object["status"][id].is_null()));
    let owner = |object: &Value| {
        let [namespace, name] = ["namespace", "name"].map(|key| text(&object["metadata"][key]).to_owned());
        Some((name_in_kafka(object)?.to_owned(), Owner { kind, namespace, name }))
    };
    members.into_iter().filter_map(owner).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_connect_owns_its_storage_topics_whatever_their_names() {
        let status =
            api::KafkaConnectStatus { storage_topics: vec!["positions".to_owned()], ..Default::default() };
        let connects = [
            json!({"metadata": {"namespace": "shop", "name": "cdc"}, "spec": {"cluster": "main"}, "status": status}),
        ];
        let owner = |cluster: &str, topic: &str| {
            let cluster = json!({"metadata": {"namespace": "shop", "name": cluster}});
            connect_with_topic(&connects, &cluster, topic).map(|owner| owner.name)
        };

        assert_eq!(owner("main", "positions").as_deref(), Some("cdc"));
        assert_eq!(owner("main", "orders"), None);
        assert_eq!(owner("standby", "positions"), None);
    }
}
