//! Which storage topics of a `KafkaConnect` are protected as its state.

use super::ManagedConnect;
use crate::rules::grants::{Grants, has_prefix};
use crate::rules::state_topics::{StateTopic, StateTopics, names};

impl StateTopics {
    /// Adds the topics of all the cluster's `KafkaConnect`s. Of two that name one topic, it belongs to the one that gets
    /// workers.
    pub fn add_connects<'a>(
        &mut self,
        connects: impl IntoIterator<Item = &'a ManagedConnect>,
        grants: &Grants,
    ) {
        let mut connects = Vec::from_iter(connects);
        connects.sort_by_key(|connect| connect.precedence());

        for connect in connects {
            self.add_connect(connect, grants);
        }
    }

    fn add_connect(&mut self, connect: &ManagedConnect, grants: &Grants) {
        // Workers that exist keep running without a grant.
        let has_workers = connect.status.group_id.is_some();
        let has_taken_topic = connect.storage_topics().iter().any(|name| self.get(name).is_some());
        if !has_workers && (has_taken_topic || connect.check_grant(grants).is_err()) {
            return;
        }

        let prefixes = if connect.is_foreign() { grants.prefixes(&connect.namespace) } else { None };
        for (name, contents) in connect.storage_topics().into_iter().zip(names::CONNECT) {
            if prefixes.is_some_and(|prefixes| !has_prefix(&name, prefixes)) && !has_workers {
                continue;
            }
            self.add(
                name,
                StateTopic {
                    owner: format!("KafkaConnect '{}'", connect.name),
                    namespace: Some(connect.namespace.clone()),
                    contents,
                    has_reserved_name: false,
                    has_one_partition: contents == names::CONNECTORS,
                },
            );
        }
    }
}
