//! The audit after each step: the team reads every topic, tries every password, and hands what it sees to the ledger.

use std::collections::{BTreeMap, BTreeSet};

use client::{Client, ClientError, Recovery};
use sim::SimEnv;

use super::{Team, is_true};
use crate::call::{CLUSTER, SECRET, TOPIC, USER};
use crate::histories::finding::Symptom;
use crate::histories::ledger::{AccessView, DeclaredUser, ListedPoint, Login, PointView, RecordId, SECOND};
use crate::histories::manifests::{self, BUCKET_URL};
use crate::histories::reader;
use crate::histories::scale::ERASURE_TIME;
use crate::histories::site::{PRINCIPALS, PROTECTED_TOPIC, Site, TOPICS, TopicAt, USER_GROUP};
use crate::object::{condition, name, secret_value};

/// Each login hashes its password thousands of times, so only the newest are tried.
const PASSWORD_COUNT_MAX: usize = 4;
/// Stands for the password of the group in the ledger: a member's token, which the provider never revokes.
const MEMBER_TOKEN: &str = "a member's token";

impl Team {
    pub(super) async fn audit(&mut self) {
        // Git is applied again and again.
        self.sync().await;
        self.read_manifests();
        self.is_rebuilding &= !self.cluster_has(Site::Main, "Ready");
        let began = self.now();
        if self.has_faults() {
            // A fault explains any contradiction so far.
            self.ledger().end_doubts_before(began);
            self.ledger().postpone_erasure(self.now() + ERASURE_TIME);
        }

        let source = self.link_source();
        let other = if source == Site::Main { Site::Standby } else { Site::Main };
        for site in [source, other] {
            self.audit_topics(site).await;
        }
        self.audit_access().await;
        self.audit_bucket();
        self.audit_pvcs();
        self.ledger().end_doubts_before(began);

        self.count("audits");
        self.collect_findings();
    }

    /// Returns `None` if the cluster could not be read. That is judged only by how long it lasts.
    pub(super) async fn audit_topics(&mut self, site: Site) -> Option<()> {
        let client = self.client(site)?;
        let audited = self.read_and_judge(site, &client).await;

        let is_ready = self.cluster_has(site, "Ready");
        // Without its bucket, a cluster cannot serve tiered records. Its status says so, and names the way back.
        let lacks_bucket = self.is_bucket_taken || self.forfeited_partition().is_some();
        let must_serve = site == Site::Standby || (site == Site::Main && !lacks_bucket);
        let failure = audited.as_ref().err().filter(|_| is_ready && must_serve);
        let contradiction = failure.map(|error| format!("cluster {site} has been Ready, but: {error}"));
        self.ledger().doubt(self.now(), Symptom::ReadyTopicUnusable, site.name(), contradiction);
        audited.ok()
    }

    async fn read_and_judge(&mut self, site: Site, client: &Client<SimEnv>) -> anyhow::Result<()> {
        let recovery = reader::recovery(client).await?;
        if let Some(recovery) = &recovery {
            anyhow::ensure!(recovery.restoring().is_none(), "its restore is not complete");
            if site == Site::Main {
                self.audit_backup(client, recovery).await;
            }
        }

        anyhow::ensure!(self.follow_switches(site).await.is_some(), "the link's topics cannot be listed");
        let was_protected = self.protects(site);
        let (mut view, errors) = reader::view(&self.harness, client, recovery.as_ref()).await?;
        if let Some(topic) = view.topics.get_mut(PROTECTED_TOPIC) {
            topic.is_protected = was_protected && self.protects(site);
        }
        view.has_protection = was_protected && self.protects(site);
        view.has_backup = site == Site::Main
            && self.has_current_backup
            && self.cluster_has(site, "BackupReady")
            && !self.has_faults();
        self.read_manifests();
        self.ledger().judge(site, &view);

        if let Some((name, error)) = errors.first_key_value() {
            anyhow::bail!("topic {name} cannot be read: {error}");
        }
        for name in TOPICS {
            let topic = TopicAt::new(site, name);
            let resources = self.harness.all(TOPIC);
            let is_ready =
                resources.iter().any(|it| manifests::topic_of(it) == topic && is_true(it, "Ready"));
            anyhow::ensure!(
                !is_ready || self.ledger().exists(&topic),
                "{topic} is Ready too, and does not exist"
            );

            let hidden_count = self.ledger().hidden_record_count(&topic, self.now() - 60 * SECOND);
            anyhow::ensure!(
                hidden_count == 0,
                "an open transaction hides {hidden_count} old record(s) of {topic}"
            );
        }
        Ok(())
    }

    /// Whether the cluster says that it enforces the policy with `allowDeletion: false`.
    fn protects(&self, site: Site) -> bool {
        let cluster = self.harness.get(CLUSTER, site.name());
        cluster.is_some_and(|it| it["spec"]["topicPolicies"].is_array() && is_true(&it, "TopicPoliciesReady"))
    }

    async fn audit_backup(&mut self, client: &Client<SimEnv>, recovery: &Recovery) {
        let now = self.now();
        let cluster = self.harness.get(CLUSTER, Site::Main.name()).unwrap_or_default();
        let backup_condition = condition(&cluster, "BackupReady");
        let is_disowned = backup_condition["reason"] == "BucketOwnedByOtherCluster";
        let has_stopped = is_true(&cluster, "Ready") && is_disowned && !self.is_bucket_taken;
        let contradiction =
            has_stopped.then(|| format!("main has been Ready, with {}", backup_condition["message"]));
        self.ledger().doubt(now, Symptom::ReadyWithoutBackup, Site::Main.name(), contradiction);

        let backup = &recovery.backup;
        if self.is_bucket_taken || backup.problem.is_some() || !is_true(&cluster, "BackupReady") {
            return;
        }
        if let Some(erasure) = backup.erasure.as_ref().filter(|it| !it.remainders.is_empty()) {
            tracing::info!(erasure.is_running, ?erasure.remainders, "the last erasure has left something");
        }
        if let Some(erasure) = backup.erasure.as_ref().filter(|it| !it.is_running) {
            self.delete_unknown_folders(&erasure.remainders);
            // A clock that is ahead dates its points after the erasure's time, and the status says that they remain.
            let is_kept = |it: &String| it.contains("remaining recovery points have");
            let is_misdated = |it: &String| it.contains("a wrong clock has dated its deletion");
            if (self.has_erased_with_wrong_clock && erasure.remainders.iter().any(is_kept))
                || (self.wrong_clock_end > 0 && erasure.remainders.iter().any(is_misdated))
            {
                self.ledger().cancel_erasure();
            }
            // No broker can know of a small object that only a listing could show, if the store leaves it out.
            if erasure.remainders.is_empty() && erasure.time.0 > self.short_listings_end {
                self.ledger().end_erasure(now, erasure.time.0);
            }
        }

        // An old time is that of an earlier owner's point, and a future one that of a wrong clock.
        let is_recent = |time| (self.backup_began..=now).contains(&time);
        if let Some(point) =
            backup.point.as_ref().filter(|it| is_recent(it.time.0) && backup.lacking_partition_count == 0)
        {
            let is_consistent = backup.inconsistency.is_none();
            self.ledger()
                .learn_point(now, PointView { name: point.name.clone(), time: point.time.0, is_consistent });
            self.has_current_backup = true;
        }

        // A listing is only as good as the store's.
        if self.now() >= self.faults_end
            && let Ok(page) = client.list_recovery_points(None, 200).await
            && !page.has_more
        {
            let listed =
                page.points.into_iter().map(|it| ListedPoint { name: it.name, corruption: it.summary.err() });
            self.ledger().judge_listing(self.now(), &Vec::from_iter(listed));
        }
    }

    /// Returns `None` if a login fails for another reason than its password.
    async fn audit_access(&mut self) -> Option<()> {
        let mut declared = self.declared_users()?;
        for (user, password) in
            declared.iter().filter_map(|(user, it)| Some((user.clone(), it.password.clone()?)))
        {
            self.passwords.retain(|(_, known)| *known != password);
            self.passwords.push((user, password));
        }
        for (user, password) in self.passwords.iter().rev().take(PASSWORD_COUNT_MAX) {
            let is_in_git = self
                .git
                .manifests
                .values()
                .any(|it| it["kind"] == USER.name && manifests::user_of(it) == user);
            if !is_in_git && !declared.contains_key(user) {
                self.ledger().remove_password(user, password);
            }
        }

        // During a rolling restart the brokers may differ in whether they enforce ACLs.
        let client = self.client(Site::Main).filter(|_| self.cluster_has(Site::Main, "Ready"))?;

        let topics = BTreeSet::from_iter(self.topics_in(Site::Main).into_iter().map(|topic| topic.name));
        let mut logins = Vec::new();
        for (user, password) in self.passwords.iter().rev().take(PASSWORD_COUNT_MAX) {
            let login = reader::try_login(&self.harness, user, password, &topics).await;
            let note_failure = |error: &ClientError| {
                tracing::info!(user, %error, "a login has failed, so no access is judged");
                self.count("failed logins");
            };
            let readable = login.inspect_err(note_failure).ok()?;
            logins.push(Login { user: user.clone(), password: password.clone(), readable });
        }

        // Without a resource, the group counts as refused unless it can read more than a user outside it.
        let [of_member, of_outsider] = reader::readable_by_group(&client, USER_GROUP, &topics).await.ok()?;
        let has_access = declared.contains_key(USER_GROUP) || !of_member.is_subset(&of_outsider);
        let readable = has_access.then_some(of_member);
        logins.push(Login { user: USER_GROUP.to_owned(), password: MEMBER_TOKEN.to_owned(), readable });
        if let Some(group) = declared.get_mut(USER_GROUP) {
            group.password = Some(MEMBER_TOKEN.to_owned());
        }

        self.ledger().judge_access(self.now(), &AccessView { logins, declared, topics });
        Some(())
    }

    fn declared_users(&self) -> Option<BTreeMap<String, DeclaredUser>> {
        let cluster = self.harness.get(CLUSTER, Site::Main.name())?;
        let mut resources = self.harness.all(USER);
        // After a rename, the resource that is in Git replaces the one that is being deleted.
        resources.sort_by_key(|user| !crate::object::is_terminating(user));

        let declared =
            resources.iter().filter(|user| PRINCIPALS.contains(&manifests::user_of(user))).map(|user| {
                let declared = DeclaredUser {
                    password: self
                        .harness
                        .get(SECRET, name(user))
                        .and_then(|secret| secret_value(&secret, "password")),
                    readable: manifests::readable_topics(&cluster, user),
                    is_ready: is_true(user, "Ready"),
                };
                (manifests::user_of(user).to_owned(), declared)
            });
        Some(declared.collect())
    }

    fn audit_bucket(&self) {
        let in_bucket = || {
            self.harness.store(BUCKET_URL).with_objects(|objects| {
                let records = objects
                    .iter()
                    .flat_map(|(key, bytes)| RecordId::all_in(bytes).map(|id| (id, key.clone())));
                records.collect()
            })
        };
        // Only the bucket's owner deletes anything.
        if self.has_current_backup {
            self.ledger().judge_erasure(self.now(), in_bucket);
        } else {
            self.ledger().postpone_erasure(self.now() + ERASURE_TIME);
        }
    }
}
