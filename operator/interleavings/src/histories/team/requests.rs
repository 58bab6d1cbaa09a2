//! Kafka's admin requests, which a team sends beside Git.
//!
//! The ledger hears of a request before it is sent, because one that times out may still take effect.

use std::collections::BTreeMap;

use client::{Client, ClientError, ConfigResource, IsolationLevel, OffsetSpec};
use model::{Offset, PartitionIndex, TopicPartition};
use security::acl::{Acl, Operation, PatternType, Permission, ResourceType};
use sim::SimEnv;

use super::Team;
use crate::histories::ledger::{Key, Setting, Waiver};
use crate::histories::manifests::Resource;
use crate::histories::site::{Site, TopicAt};

impl Team {
    pub(super) async fn alter_configs(
        &self,
        topic: &TopicAt,
        configs: &[(String, Option<String>)],
    ) -> Option<()> {
        let client = self.client(topic.site).filter(|_| self.ledger().exists(topic))?;

        let mut arguments = String::new();
        for (name, value) in configs {
            arguments += &value.as_ref().map_or(format!(" {name}"), |value| format!(" {name}={value}"));

            let Some(key) = Key::from_name(name) else { continue };
            let setting = value.clone().map_or(Setting::Default, Setting::Value);
            self.ledger().state_config(self.now(), topic, key, setting);
            if key == Key::Tiering && value.as_deref() == Some("false") {
                self.ledger().waive(self.now(), topic, Waiver::Untiering);
            }
        }

        let verb = if configs.iter().all(|(_, value)| value.is_some()) { "set" } else { "delete" };
        self.say_ottla(topic.site, &format!("configs {verb} topic {}{arguments}", topic.name));
        let values = BTreeMap::from_iter(configs.iter().cloned());
        self.note_response(client.set_configs(ConfigResource::topic(&topic.name), &values).await);
        Some(())
    }

    /// Deletes all records that the topic has now. Returns `None` if any partition refuses.
    pub(super) async fn delete_records(&self, topic: &TopicAt) -> Option<()> {
        let client = self.client(topic.site).filter(|_| self.ledger().exists(topic))?;
        let count = client.topic(&topic.name).await.ok()?.partitions.len() as i32;
        let latest = (0..count)
            .map(|index| (TopicPartition::new(&topic.name, PartitionIndex(index)), OffsetSpec::Latest));

        let mut before = BTreeMap::new();
        for (partition, listed) in
            client.list_offsets(&latest.collect(), IsolationLevel::ReadUncommitted).await
        {
            before.insert(partition, listed.ok()?.offset?);
        }

        self.say_ottla(topic.site, &format!("topics delete-records {} --all --execute", topic.name));
        self.send_deletion(&client, topic, before).await
    }

    pub(super) async fn delete_records_before(
        &self,
        topic: &TopicAt,
        before: BTreeMap<TopicPartition, Offset>,
    ) -> Option<()> {
        self.send_deletion(&self.client(topic.site)?, topic, before).await
    }

    async fn send_deletion(
        &self,
        client: &Client<SimEnv>,
        topic: &TopicAt,
        before: BTreeMap<TopicPartition, Offset>,
    ) -> Option<()> {
        for (partition, offset) in &before {
            let waiver =
                Waiver::RecordsBefore { partition: partition.partition.0 as usize, offset: offset.0 };
            self.ledger().waive(self.now(), topic, waiver);
        }

        let before = before.into_iter().map(|(partition, offset)| (partition, Some(offset))).collect();
        let outcomes = client.delete_records(&before).await;
        self.note_response(outcomes.into_iter().try_for_each(|(_, outcome)| outcome.map(drop)))
    }

    pub(super) async fn delete_topic(&self, topic: &TopicAt) -> Option<()> {
        let client = self.client(topic.site).filter(|_| self.ledger().exists(topic))?;

        self.say_ottla(topic.site, &format!("topics delete {}", topic.name));
        self.ledger().waive(self.now(), topic, Waiver::Deletion);
        let outcomes = client.delete_topics(std::slice::from_ref(&topic.name)).await;
        self.note_response(outcomes.into_iter().try_for_each(|(_, outcome)| outcome));
        Some(())
    }

    pub(super) async fn grant_read(&self, user: &'static str, topic: &str) -> Option<()> {
        let client = self.client(Site::Main)?;
        self.live(&Resource::User(user))?;

        let acl = Acl {
            resource_type: ResourceType::Topic,
            resource_name: topic.to_owned(),
            pattern_type: PatternType::Literal,
            principal: format!("User:{user}"),
            host: "*".to_owned(),
            operation: Operation::Read,
            permission: Permission::Allow,
        };
        self.say_ottla(Site::Main, &format!("acls add --allow {user} --operation read --topic {topic}"));
        self.ledger().permit(user, topic);
        self.note_response(client.create_acls(&[acl]).await.into_iter().try_for_each(|(_, outcome)| outcome));
        Some(())
    }

    /// Counts a request, and adds its error to the transcript.
    pub(super) fn note_response<T>(&self, response: Result<T, ClientError>) -> Option<T> {
        self.count("admin requests");
        response.inspect_err(|error| self.say(format!("# It fails: {error}"))).ok()
    }
}
