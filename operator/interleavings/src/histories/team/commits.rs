//! Git: each commit is first given to the plan, and then applied in any order, with pruning.

use review::{Backup, Class, Plan, Reason};
use serde_json::{Value, json};

use super::Team;
use crate::api_server::NAMESPACE;
use crate::call::{CLUSTER, LINK, POD, SECRET, TOPIC, USER, Verb};
use crate::histories::finding::{Circumstance, Symptom};
use crate::histories::ledger::{Key, SECOND, Waiver};
use crate::histories::manifests::{self, BUCKET_SECRET, NEW_PASSWORD, Resource, patched};
use crate::histories::repository::{Id, Repository, id_of};
use crate::histories::site::{PROTECTED_TOPIC, Site, TOPICS, TopicAt};
use crate::histories::step::Theme;
use crate::object::{is_terminating, name, text};

impl Team {
    pub(super) async fn first_commit(&mut self) {
        let setup = self.setup.clone();
        let mut main = manifests::cluster(Site::Main, setup.broker_count, setup.default_retention);
        if setup.is_protected {
            main["spec"]["topicPolicies"] = manifests::protection(PROTECTED_TOPIC);
        }

        let mut first = Repository::default().with(main);
        if setup.themes.contains(&Theme::Links) {
            first = first.with(manifests::cluster(Site::Standby, 1, setup.default_retention));
        }
        for (name, spec) in &setup.topics {
            first = first.with(manifests::topic(&TopicAt::new(Site::Main, name), spec));
        }

        self.outcome.lock().begin_section("The first commit", self.now());
        self.say(format!(
            "# Throughout, one producer writes to every topic, {} more write in transactions, and the group billing lags.",
            setup.transactor_count
        ));
        if setup.backfills {
            self.say("# A new topic first gets records with timestamps of up to 30 minutes ago.");
        }
        self.say(format!("kubectl create namespace {NAMESPACE}\nkubectl config set-context --current --namespace {NAMESPACE}"));
        self.create_bucket_secret();
        let refusals = Repository::default().plan(&first);
        self.commit(first).await.unwrap_or_else(|| panic!("the first commit is refused: {refusals:?}"));

        if !self.wait_until(120 * SECOND, |team| team.unsettled().is_empty()).await {
            let message = format!("the first commit: {}", self.describe_unsettled());
            self.ledger().report(Symptom::Unsettled, message);
        }
        self.audit().await;
        self.sleep(25 * SECOND).await;
        self.audit().await;
    }

    pub(super) fn create_bucket_secret(&self) {
        self.say(format!("kubectl create secret generic {BUCKET_SECRET} --from-env-file bucket.env"));
        let data = json!({"AWS_ACCESS_KEY_ID": "a2V5", "AWS_SECRET_ACCESS_KEY": "c2VjcmV0"});
        self.harness.create(SECRET, BUCKET_SECRET, json!({"data": data}));
        self.create_backup_key(manifests::BACKUP_KEY);
    }

    /// `key` is in base64.
    pub(super) fn create_backup_key(&self, key: &str) {
        self.say(format!("kubectl create secret generic {} --from-file key", manifests::BACKUP_KEY_SECRET));
        self.harness.create(SECRET, manifests::BACKUP_KEY_SECRET, json!({"data": {"key": key}}));
    }

    /// Adds a topic or a user. A topic that exists is adopted, with the partitions that it has.
    pub(super) async fn add(&mut self, resource: &Resource, spec: &Value) -> Option<()> {
        if self.git.find(resource).is_some() {
            return None;
        }

        let manifest = match resource {
            Resource::User(user) => manifests::user(user, spec),
            Resource::Topic(topic) => {
                let mut spec = spec.clone();
                if self.ledger().exists(topic) {
                    spec = patched(spec, &json!({"adopt": true, "partitions": null}));
                } else if self.ledger().home(&topic.name) != topic.site {
                    // The link would find a topic in the place of its copy.
                    return None;
                }
                if topic.site == Site::Standby {
                    let without_bucket =
                        json!({"config": {Key::Tiering.name(): null, "local.retention.ms": null}});
                    spec = patched(spec, &without_bucket);
                }
                manifests::topic(topic, &spec)
            }
            Resource::Cluster(_) | Resource::Link => unreachable!("no step adds {resource:?}"),
        };
        self.edit(self.git.with(manifest)).await
    }

    /// As the manual says: the new resource names the same object in Kafka, and adopts it.
    pub(super) async fn rename(&mut self, resource: &Resource) -> Option<()> {
        let old = name(self.git.find(resource)?);
        let new = old.strip_prefix("shop-").map_or_else(|| format!("shop-{old}"), str::to_owned);
        let patch = json!({"metadata": {"name": new}, "spec": {"adopt": true, "restore": null}});
        self.edit(self.git.patched(resource, &patch)?).await
    }

    /// A commit that a later step may revert.
    pub(super) async fn edit(&mut self, next: Repository) -> Option<()> {
        let previous = self.git.clone();
        self.commit(next).await?;
        self.revertible = Some(previous);
        Some(())
    }

    /// Merges and applies a commit, unless it changes nothing or the plan refuses it.
    pub(super) async fn commit(&mut self, next: Repository) -> Option<()> {
        if next == self.git {
            return None;
        }
        let plan = self.git.plan(&next);
        if plan.changes.iter().any(|change| change.class == Class::Refused)
            || self.undoes_rename_too_soon(&next)
        {
            return None;
        }

        self.print_commit(&next, &plan);
        self.announce(&plan, &next);
        self.permit_stated_reads(&plan, &next);
        self.git = next;
        self.revertible = None;
        self.count("commits");

        self.sync().await;
        Some(())
    }

    /// The manual warns against giving a topic back to a resource that is still being deleted. Kubernetes cannot create
    /// that again yet, so the operator would see only two deletions.
    fn undoes_rename_too_soon(&self, next: &Repository) -> bool {
        next.manifests.iter().filter(|(id, _)| id.0 == TOPIC && !self.git.manifests.contains_key(*id)).any(
            |((kind, name), manifest)| {
                let is_renamed = self.git.find(&Resource::Topic(manifests::topic_of(manifest))).is_some();
                is_renamed && self.harness.get(*kind, name).is_some_and(|live| is_terminating(&live))
            },
        )
    }

    fn print_commit(&self, next: &Repository, plan: &Plan) {
        self.say("# Commit this, and let it sync:");
        for (id, manifest) in
            next.manifests.iter().filter(|(id, it)| self.git.manifests.get(*id) != Some(*it))
        {
            self.say(format!("cat > {} <<EOF\n{}\nEOF", file_name(id), manifests::to_yaml(manifest)));
        }
        for id in self.git.manifests.keys().filter(|id| !next.manifests.contains_key(*id)) {
            self.say(format!("git rm {}", file_name(id)));
        }

        for change in &plan.changes {
            let backup =
                if matches!(change.backup, Some(Backup::Covered { .. })) { " (covered)" } else { "" };
            self.say(format!(
                "# plan: {} {} {}{backup}",
                change.class.name(),
                change.subject,
                change.message
            ));
        }
    }

    /// Tells the ledger which losses a plan announces.
    fn announce(&self, plan: &Plan, next: &Repository) {
        let now = self.now();
        let has_backup =
            self.has_current_backup && self.cluster_has(Site::Main, "BackupReady") && !self.has_faults();
        let mut ledger = self.ledger();

        for change in &plan.changes {
            let is = |reason: Reason| change.reason == reason.name();
            let kind = [CLUSTER, TOPIC, LINK, USER].into_iter().find(|kind| kind.name == change.kind);
            let id = (kind.expect("a kind that is in Git"), change.name.clone());
            let manifest =
                next.manifests.get(&id).or(self.git.manifests.get(&id)).expect("a resource of the plan");

            if is(Reason::BackupReduced) {
                ledger.exclude_from_backup(text(&manifest["spec"]["config"][manifests::EXCLUDED_TOPICS]));
            }
            if id.0 != TOPIC {
                continue;
            }

            let topic = manifests::topic_of(manifest);
            if is(Reason::TopicDeleted) {
                ledger.waive(now, &topic, Waiver::Deletion);
                if has_backup && matches!(change.backup, Some(Backup::Covered { .. })) {
                    ledger.cover(now, &topic);
                }
            } else if is(Reason::TieringDisabled) {
                ledger.waive(now, &topic, Waiver::Untiering);
            } else if (change.class == Class::DataLoss && !is(Reason::DurabilityLowered))
                || (is(Reason::DependsOnLiveState) && change.field != "spec.partitions")
            {
                ledger.announce_configs(now, &topic);
            }
        }
    }

    /// Tells the ledger which permissions a commit names, or its plan announces.
    fn permit_stated_reads(&self, plan: &Plan, next: &Repository) {
        let main = Resource::Cluster(Site::Main);
        let Some((old_cluster, new_cluster)) = self.git.find(&main).zip(next.find(&main)) else { return };
        let is_announced = plan.changes.iter().any(|change| change.class == Class::Access);

        for user in crate::histories::site::PRINCIPALS {
            let Some(new) = next.find(&Resource::User(user)) else { continue };
            let old = self.git.find(&Resource::User(user));

            for topic in manifests::readable_topics(new_cluster, new) {
                let is_named = |user: &Value| manifests::has_acl(user, "allow", &topic);
                let is_newly_named = is_named(new) && !old.is_some_and(is_named);
                if is_newly_named || is_announced || !manifests::enforces_acls(old_cluster) {
                    self.ledger().permit(user, &topic);
                }
            }
        }
    }

    /// One run of the GitOps tool. It takes the resources that differ in any order, with pauses between them.
    pub(super) async fn sync(&mut self) {
        let all = self.git.manifests.keys().chain(self.applied.manifests.keys());
        let mut due =
            Vec::from_iter(std::collections::BTreeSet::from_iter(all.filter(|id| self.is_due(id)).cloned()));

        while !due.is_empty() {
            let id = due.swap_remove(self.harness.draw(0..due.len() as u64) as usize);
            self.apply(&id);
            self.read_manifests();
            if !due.is_empty() {
                self.harness.pause(0..2000).await;
            }
        }
    }

    fn is_due(&self, id: &Id) -> bool {
        let is_lost = id.0 == CLUSTER && self.lost.iter().any(|site| site.name() == id.1);
        let is_changed = self.git.manifests.get(id) != self.applied.manifests.get(id);
        !is_lost && (is_changed || self.harness.get(id.0, &id.1).is_none())
    }

    fn apply(&mut self, id: &Id) {
        let (kind, name) = (id.0, id.1.as_str());
        let Some(manifest) = self.git.manifests.get(id) else {
            self.harness.delete_if_exists(kind, name);
            self.applied.manifests.remove(id);
            return;
        };

        match self.harness.get(kind, name) {
            // Kubernetes cannot cancel a deletion. A later run creates the resource again.
            Some(live) if is_terminating(&live) => return,
            Some(live) => {
                // Annotations that are not from Git stay.
                let request = &manifest["metadata"]["annotations"][NEW_PASSWORD];
                let mut updated = Value::clone(&live);
                if *request != live["metadata"]["annotations"][NEW_PASSWORD] {
                    updated =
                        patched(updated, &json!({"metadata": {"annotations": {NEW_PASSWORD: request}}}));
                }
                updated["spec"] = manifest["spec"].clone();
                self.harness.write(Verb::Replace, kind, name, updated);
            }
            None => drop(self.harness.create(kind, name, manifest.clone())),
        }
        self.applied.manifests.insert(id.clone(), manifest.clone());
    }

    /// Tells the ledger what the resources in Kubernetes state now.
    pub(super) fn read_manifests(&self) {
        let now = self.now();
        let mut ledger = self.ledger();

        for topic in self.harness.all(TOPIC) {
            ledger.read_manifest(now, &manifests::read_topic(&topic));
        }
        for cluster in self.harness.all(CLUSTER) {
            let site = Site::from_name(name(&cluster)).expect("a cluster of the history");
            let retention = &cluster["spec"]["config"][manifests::DEFAULT_RETENTION];
            ledger.state_default(now, site, Key::Retention, retention.to_string());
            // Kafka's own default.
            ledger.state_default(now, site, Key::CleanupPolicy, "delete".to_owned());
        }
    }

    /// The manual says that this has the effects of pruning, so the plan of a pruning counts as their announcement.
    pub(super) async fn replace(&mut self, resource: &Resource) -> Option<()> {
        let live = self.recreatable(resource)?;
        let (kind, name) = id_of(&live);
        let pruned = self.git.without(resource);
        self.announce(&self.git.plan(&pruned), &pruned);
        self.announce(&pruned.plan(&self.git), &self.git);

        self.say(format!("kubectl replace --force -f {}", file_name(&(kind, name.clone()))));
        self.harness.write(Verb::Delete, kind, &name, json!({}));
        self.wait_until(100 * SECOND, |team| team.harness.get(kind, &name).is_none()).await;
        if kind == CLUSTER && self.harness.one_in(2) {
            self.say("# Its pods terminate before it is created again.");
            self.wait_until(100 * SECOND, |team| team.harness.of_cluster(POD, &name).is_empty()).await;
        }

        self.sync().await;
        self.count("replaced resources");
        Some(())
    }

    /// As `docs/backup/restore-a-cluster.md` says, the new object keeps its labels, annotations and finalizers.
    pub(super) fn lose_status(&mut self, resource: &Resource) -> Option<()> {
        let live = self.recreatable(resource)?;
        let (kind, name) = id_of(&live);
        let dropped = json!({"status": null, "metadata": {"uid": null, "resourceVersion": null}});

        let object = format!("{}.ottla.dev {name}", kind.plural);
        self.say(format!("kubectl get {object} -o json | jq 'del(.status, .metadata.uid, .metadata.resourceVersion)' > saved.json"));
        self.say(format!(
            "kubectl patch {object} --type=merge -p '{{\"metadata\": {{\"finalizers\": null}}}}'"
        ));
        self.say("kubectl replace --force -f saved.json");
        self.harness.write(Verb::Merge, kind, &name, json!({"metadata": {"finalizers": null}}));
        self.harness.write(Verb::Delete, kind, &name, json!({}));
        self.harness.create(kind, &name, patched(Value::clone(&live), &dropped));
        self.count("lost statuses");
        Some(())
    }

    /// The object of a resource that is about to be created again.
    fn recreatable(&mut self, resource: &Resource) -> Option<std::sync::Arc<Value>> {
        let live = self.live(resource).filter(|live| !is_terminating(live))?;

        if let Resource::Cluster(site) = resource {
            if self.is_down(*site) || self.is_rebuilding {
                return None;
            }
            if *site == Site::Main {
                self.ledger().note(Circumstance::ClusterRecreated);
                self.ledger().note(Circumstance::NewOwner);
                self.has_current_backup = false;
                self.backup_began = self.now();
            }
        }
        Some(live)
    }

    /// The topics of the applications that exist in a cluster.
    pub(super) fn topics_in(&self, site: Site) -> Vec<TopicAt> {
        let all = TOPICS.into_iter().map(|name| TopicAt::new(site, name));
        all.filter(|topic| self.ledger().exists(topic)).collect()
    }
}

fn file_name((kind, name): &Id) -> String {
    format!("{}-{name}.yaml", kind.name.to_lowercase())
}
