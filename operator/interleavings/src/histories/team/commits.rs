//! Git: each commit is first given to the plan, and then applied in any order, with pruning.

use review::{Backup, Class, Plan};
use serde_json::{Value, json};

use super::Team;
use crate::api_server::NAMESPACE;
use crate::call::{CLUSTER, POD, SECRET, TOPIC, Verb};
use crate::histories::finding::{Circumstance, Symptom};
use crate::histories::ledger::{Key, SECOND};
use crate::histories::manifests::{self, BUCKET_SECRET, NEW_PASSWORD, Resource, patched};
use crate::histories::repository::{Id, Repository, id_of};
use crate::histories::site::{PROTECTED_TOPIC, Site, TOPICS, TopicAt};
use crate::histories::step::Theme;
use crate::object::{is_terminating, name};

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
            "# Throughout, two producers write to every topic, {} more write in transactions, and the group billing lags.",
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
            let message = format!("the first commit: {}", super::settling::describe(&self.unsettled()));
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

    /// Adds a topic or a user. A topic that exists keeps the partitions that it has.
    pub(super) async fn add(&mut self, resource: &Resource, spec: &Value) -> Option<()> {
        if self.git.find(resource).is_some() {
            return None;
        }

        let manifest = match resource {
            Resource::User(user) => manifests::user(user, spec),
            Resource::Topic(topic) => {
                let mut spec = spec.clone();
                if self.ledger().exists(topic) {
                    spec = patched(
                        spec,
                        &json!({"adopt": self.passes_options().then_some(true), "partitions": null}),
                    );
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

    /// Gives a resource another name. If it was `Ready`, it must be so again without a remedy.
    pub(super) async fn rename(&mut self, resource: &Resource) -> Option<()> {
        let was_ready = self.ready_in_calm().contains(&id_of(self.git.find(resource)?));
        self.edit(self.with_renamed(resource)?).await?;

        if was_ready {
            let renamed = id_of(self.git.find(resource).expect("the resource that was just committed"));
            self.expect_ready_from_git(&[renamed], "a rename").await;
        }
        Some(())
    }

    /// The next commit, in which a resource of another name declares the same topic or user.
    pub(super) fn with_renamed(&self, resource: &Resource) -> Option<Repository> {
        let old = self.git.find(resource)?;
        let new_name =
            name(old).strip_prefix("shop-").map_or_else(|| format!("shop-{}", name(old)), str::to_owned);

        let mut new = manifests::renamed(old, &new_name);
        if self.passes_options() {
            new = patched(new, &json!({"spec": {"adopt": true, "restore": null}}));
        }
        Some(self.git.without(resource).with(new))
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
        if plan.changes.iter().any(|change| change.class == Class::Refused) {
            return None;
        }
        self.merge(next, &plan).await;
        Some(())
    }

    /// Merges and applies a commit, whatever its plan says.
    pub(super) async fn merge(&mut self, next: Repository, plan: &Plan) {
        self.print_commit(&next, plan);
        self.note_accepted_losses(&self.git, &next, plan);
        self.note_early_revert(&next);
        self.permit_stated_reads(plan, &next);
        self.git = next;
        self.revertible = None;
        self.count("commits");

        self.sync().await;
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

    /// Deletes a resource and creates it again. That consents to what a prune and its revert would.
    pub(super) async fn replace(&mut self, resource: &Resource) -> Option<()> {
        let live = self.recreatable(resource)?;
        let (kind, name) = id_of(&live);
        let pruned = self.git.without(resource);
        self.note_accepted_losses(&self.git, &pruned, &self.git.plan(&pruned));
        self.note_accepted_losses(&pruned, &self.git, &pruned.plan(&self.git));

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
            if self.is_down(*site) || self.is_rebuilding || self.has_terminating_pvcs() {
                return None;
            }
            if *site == Site::Main {
                self.note_recreation();
            }
        }
        Some(live)
    }

    /// The main cluster's resource is deleted, and will be created again on its volumes.
    pub(super) fn note_recreation(&mut self) {
        self.ledger().note(Circumstance::ClusterRecreated);
        self.ledger().note(Circumstance::NewOwner);
        self.has_current_backup = false;
        self.backup_began = self.now();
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
