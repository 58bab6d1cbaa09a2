//! What a commit consents to. The ledger hears of it before the commit is applied.
//!
//! Consent is in the manifests: a field or a value that the team wrote, or a key that it removed. A plan's line is no
//! consent, because nobody has to accept it. The line is needed all the same, since a plan that calls a loss safe is wrong.

use review::{Class, Plan, Reason};
use serde_json::Value;

use super::Team;
use crate::call::{CLUSTER, TOPIC};
use crate::histories::ledger::{Reset, Waiver};
use crate::histories::manifests::{self, DELETE_ON_DISABLE, EXCLUDED_TOPICS, Resource};
use crate::histories::repository::Repository;
use crate::histories::site::{PRINCIPALS, Site};
use crate::object::{is_terminating, text};

impl Team {
    /// Tells the ledger which of the losses in a plan the manifests ask for.
    pub(super) fn note_accepted_losses(&self, old: &Repository, next: &Repository, plan: &Plan) {
        let now = self.now();
        let mut ledger = self.ledger();

        for change in &plan.changes {
            let is = |reason: Reason| change.reason == reason.name();
            let Some(kind) = [CLUSTER, TOPIC].into_iter().find(|kind| kind.name == change.kind) else {
                continue;
            };
            let id = (kind, change.name.clone());
            let manifest =
                next.manifests.get(&id).or(old.manifests.get(&id)).expect("a resource of the plan");
            let spec = &manifest["spec"];

            if is(Reason::BackupReduced) {
                ledger.exclude_from_backup(text(&spec["config"][EXCLUDED_TOPICS]));
            }
            if kind == CLUSTER {
                continue;
            }

            let topic = manifests::topic_of(manifest);
            let may_reset_configs = (change.class == Class::DataLoss && !is(Reason::DurabilityLowered))
                || (is(Reason::DependsOnLiveState) && change.field != "spec.partitions");
            if is(Reason::TopicDeleted) {
                if manifests::requests_deletion(manifest) {
                    ledger.waive(now, &topic, Waiver::Deletion);
                }
            } else if is(Reason::TieringDisabled) {
                if spec["config"][DELETE_ON_DISABLE] == true {
                    ledger.waive(now, &topic, Waiver::Untiering);
                }
            } else if may_reset_configs && spec["adopt"] == true {
                ledger.accept_reset(now, &topic, Reset::Adoption);
            } else if may_reset_configs && old.manifests.contains_key(&id) {
                ledger.accept_reset(now, &topic, Reset::RemovedKeys);
            }
        }
    }

    /// Kubernetes cannot create a resource again while it is being deleted. So if a rename is reverted that early, the
    /// operator sees two deletions and no successor, and `deletionPolicy: Delete` asks it to delete the topic.
    pub(super) fn note_early_revert(&self, next: &Repository) {
        let added =
            next.manifests.iter().filter(|(id, _)| id.0 == TOPIC && !self.git.manifests.contains_key(*id));
        for ((kind, name), manifest) in added {
            let topic = manifests::topic_of(manifest);
            let Some(pruned) = self.git.find(&Resource::Topic(topic.clone())) else { continue };
            let is_blocked = self.harness.get(*kind, name).is_some_and(|live| is_terminating(&live));

            if is_blocked && manifests::requests_deletion(pruned) {
                self.ledger().waive(self.now(), &topic, Waiver::Deletion);
            }
        }
    }

    /// Tells the ledger which permissions a commit names. One that it only implies also needs a line in the plan.
    pub(super) fn permit_stated_reads(&self, plan: &Plan, next: &Repository) {
        let main = Resource::Cluster(Site::Main);
        let Some(new_cluster) = next.find(&main) else { return };
        let was_enforced = self.git.find(&main).is_some_and(manifests::enforces_acls);
        let is_announced = plan.changes.iter().any(|change| change.class == Class::Access);

        for user in PRINCIPALS {
            let Some(new) = next.find(&Resource::User(user)) else { continue };
            let old = self.git.find(&Resource::User(user));
            self.ledger().declare_user(user);

            for topic in manifests::readable_topics(new_cluster, new) {
                let is_named = |user: &Value| manifests::has_acl(user, "allow", &topic);
                let is_newly_named = is_named(new) && !old.is_some_and(is_named);
                if is_newly_named || is_announced || !was_enforced {
                    self.ledger().permit(user, &topic);
                }
            }
        }
    }
}
