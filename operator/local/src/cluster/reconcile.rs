//! Makes a running cluster match its manifest, in two steps, so that an error in the manifest changes no topic, user or
//! group.
//!
//! [`LocalCluster::check`] sets only what the brokers need in order to judge the rest: the topic policies and the feature
//! levels. It then plans every change, and has Kafka validate it. [`LocalCluster::apply`] makes those changes.

use std::collections::BTreeSet;
use std::path::PathBuf;

use client::Client;
use env::{Env, machine::Machine};
use model::Instant;
use plan::rules::grants::Grants;
use plan::rules::recovery::Recovery;

use super::{LocalCluster, Times};
use crate::data_dir::{DataDir, State};
use crate::links::Link;
use crate::topics::TopicsPlan;
use crate::up::{Ready, ReadyListener, ReadyNode, ReadyTopic, millis};
use crate::users::UsersPlan;
use crate::{
    UpError, child, features, groups, remote, restore, security, service_accounts, topic_policies, topics,
    users,
};

/// A cluster whose brokers are ready, with the changes that have been checked.
pub(crate) struct Checked<'a> {
    client: Client<Machine>,
    brokers_ready: Instant,
    admin_properties: Option<PathBuf>,
    topics: TopicsPlan,
    users: UsersPlan<'a>,
}

impl LocalCluster {
    /// Waits until the brokers are ready, and plans the topics, users and groups.
    pub(crate) async fn check(
        &self,
        env: &Machine,
        data_dir: &mut DataDir,
        times: Times,
        links: &[Link],
        note: &(dyn Fn(String) + Send + Sync),
    ) -> Result<Checked<'_>, UpError> {
        let deadline = times.started + times.limit;
        let client = self.admin(env, deadline.saturating_since(env.now()))?;
        let write_properties = |(files, _): &(_, _)| {
            security::write_admin_properties(&self.path, &self.bootstrap(render::REPLICATION_LISTENER), files)
        };
        let admin_properties = self.security.nodes.as_ref().map(write_properties).transpose()?;
        self.wait_for_brokers(&client, &data_dir.state.cluster_id, deadline).await?;

        let brokers_ready = env.now();
        let mut warnings = BTreeSet::new();
        for node in &self.nodes {
            warnings.extend(child::start_warnings(env, &node.dir.log(), deadline).await);
        }

        // `remote::check` reports the level as it is after the manifest was applied.
        warnings.retain(|warning| !warning.contains(api::RemoteStorage::FEATURE));
        warnings.iter().flat_map(|warning| self.locate_warning(warning)).for_each(note);

        if !self.disables_tiering() {
            features::reconcile(&client, &self.resources, note).await?;
            remote::check(&client, &self.resources, data_dir, note).await?;
        }
        restore::topics::settle(&client, &self.resources, data_dir, note).await?;

        let state = &data_dir.state;
        let topics = self.check_topics(&client, state, links).await?;
        let users = users::check(&self.users_context(&client, state), &self.resources.users, note).await?;
        groups::check(&client, &self.resources.groups, state).await?;
        Ok(Checked { client, brokers_ready, admin_properties, topics, users })
    }

    /// Restores the missing topics that have `spec.restore`, and plans the topics again with what they have come back with.
    pub(crate) async fn restore_topics(
        &self,
        checked: &mut Checked<'_>,
        data_dir: &mut DataDir,
        times: Times,
        links: &[Link],
        note: &(dyn Fn(String) + Send + Sync),
    ) -> Result<(), UpError> {
        if self.resources.topics.values().all(|topic| topic.restore.is_none()) {
            return Ok(());
        }

        restore::topics::run(&checked.client, &self.resources, data_dir, times.limit, note).await?;
        checked.topics = self.check_topics(&checked.client, &data_dir.state, links).await?;
        Ok(())
    }

    /// Makes the checked changes.
    pub(crate) async fn apply(
        &self,
        checked: Checked<'_>,
        data_dir: &mut DataDir,
        times: Times,
        nodes: Vec<ReadyNode>,
        note: &(dyn Fn(String) + Send + Sync),
    ) -> Result<Ready, UpError> {
        let Checked { client, brokers_ready, admin_properties, topics, users } = checked;
        let client = &client;
        let env = client.env();

        topics.apply(client, &self.resources, data_dir, note).await?;
        topic_policies::warn(client, &self.resources, note).await?;
        if self.disables_tiering() {
            features::reconcile(client, &self.resources, note).await?;
            remote::check(client, &self.resources, data_dir, note).await?;
        }

        let users = users::apply(&self.users_context(client, &data_dir.state), users, note).await?;
        service_accounts::start(self, client, note).await?;
        if let Some(mut restore) = data_dir.state.restore.clone() {
            restore.is_applied = true;
            data_dir.record_restore(restore)?;
        }

        data_dir.record_groups(
            self.resources.groups.iter().map(|(group, _)| group.group_id().to_owned()).collect(),
        )?;
        let groups = groups::reconcile(client, &self.resources.groups, note).await?;
        data_dir.record_ready()?;

        let listener = |listener: &api::Listener| ReadyListener {
            name: listener.name.clone(),
            bootstrap: self.bootstrap(&listener.name),
            security_protocol: listener.is_secured().then(|| listener.security_protocol()),
            sasl_mechanism: listener.sasl_mechanism(),
            ca_file: self.security.ca_file(&listener.name),
        };

        let counts = topics::partition_counts(client, &self.resources.topics).await?;
        Ok(Ready {
            cluster: self.spec.cluster_name.clone(),
            cluster_id: data_dir.state.cluster_id.clone(),
            bootstrap: self.bootstrap(&self.spec.inter_broker_listener),
            listeners: self.resources.cluster.spec.listeners.iter().map(listener).collect(),
            schema_registry: None,
            schemas: Vec::new(),
            nodes,
            topics: counts.into_iter().map(|(name, partitions)| ReadyTopic { name, partitions }).collect(),
            users,
            groups,
            admin_properties,
            restored_from: data_dir.state.restore.as_ref().and_then(|it| it.point.clone()),
            data_dir: data_dir.path().to_owned(),
            broker_ready_ms: millis(times.started, brokers_ready),
            ready_ms: millis(times.called, env.now()),
            clusters: Vec::new(),
            links: Vec::new(),
            connects: Vec::new(),
            console: None,
        })
    }

    /// Tiered storage is enabled before the topics that use it, and disabled after them.
    fn disables_tiering(&self) -> bool {
        self.resources.cluster.spec.features.get(api::RemoteStorage::FEATURE) == Some(&0)
    }

    async fn check_topics(
        &self,
        client: &Client<Machine>,
        state: &State,
        links: &[Link],
    ) -> Result<TopicsPlan, UpError> {
        let links: Vec<_> = links.iter().filter_map(|link| link.with_target(self.name())).collect();
        topics::check(client, &self.resources, state, &links, &(&self.resources.cluster.spec).into()).await
    }

    fn users_context<'a>(&'a self, client: &'a Client<Machine>, state: &State) -> users::Context<'a> {
        let recovery = Recovery {
            cluster_uid: Some(state.cluster_id.clone()),
            started_ms: self.started_ms,
            is_restored: state.restore.is_some(),
            ..Recovery::default()
        };
        users::Context {
            client,
            namespace: self.resources.cluster.metadata.namespace.as_deref().unwrap_or_default(),
            facts: self.facts_for_users(),
            grants: Grants { recovery, ..(&self.resources.cluster.spec).into() },
            data_dir: &self.path,
            is_restored: state.restore.as_ref().is_some_and(|it| !it.is_applied),
            refused_serials: self.security.paths.refused_serials.clone().into(),
        }
    }
}
