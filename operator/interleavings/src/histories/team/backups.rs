//! The procedures of the backup within the running cluster: pins, the restore of a topic, and the erasure of records.

use client::{Client, TopicRestore};
use serde_json::json;
use sim::SimEnv;

use super::{Team, is_true};
use crate::histories::finding::Symptom;
use crate::histories::ledger::{Choice, GROUP, Key, Millis, PointView, SECOND};
use crate::histories::manifests::{self, Resource, patched};
use crate::histories::reader;
use crate::histories::scale::{DELETE_DELAY, ERASURE_TIME};
use crate::histories::site::{Site, TopicAt};
use crate::histories::step::Pick;

/// A point may wait 90 seconds for an open transaction.
const POINT_TIME_MAX: Millis = 120 * SECOND;
const RESTORE_TIME_MAX: Millis = 150 * SECOND;
/// Long enough for retention to have checked a restored topic.
pub(super) const RETENTION_CHECK_TIME: Millis = 8 * SECOND;
/// A point that a step chooses is kept for at least this long, so that it does not expire during the step.
pub(super) const CHOSEN_POINT_LIFE: Millis = 45 * SECOND;
/// The refusals of a restore that the manual lists, and that say nothing about the backup.
const EXPECTED_REFUSALS: [&str; 4] =
    ["TopicExists", "GroupNotEmpty", "PolicyViolation", "RecoveryPointSuperseded"];

impl Team {
    /// A client of the main cluster, if its backup is known to work.
    pub(super) fn backup_client(&self) -> Option<Client<SimEnv>> {
        self.client(Site::Main).filter(|_| self.has_current_backup)
    }

    /// The state that a step asks for, if the manual says that it can be restored.
    pub(super) fn choose(&self, pick: Pick) -> Option<Choice> {
        let kept = self.ledger().kept_points(self.now() + CHOSEN_POINT_LIFE);
        match pick {
            Pick::Latest => Some(Choice::Latest),
            Pick::Pin(pin) => self.ledger().pinned_point(pin).map(Choice::Exact),
            Pick::Kept(number) => Some(Choice::Exact(kept.get(number.checked_rem(kept.len())?)?.clone())),
            Pick::Ago(age) => {
                let time = (self.now() - age) / SECOND * SECOND;
                let earlier = self.ledger().newest_point_before(time)?;
                // A point before the time and one after it must exist.
                (kept.contains(&earlier) && self.ledger().has_point_after(time))
                    .then_some(Choice::Until(time))
            }
        }
    }

    /// Requests a point, and returns its name once it is complete and the ledger knows it.
    pub(super) async fn create_point(&mut self, client: &Client<SimEnv>) -> Option<String> {
        self.say_ottla(Site::Main, "backups create");
        let requested_at = self.now();
        let request = self.note_response(client.request_recovery_point().await)?;

        while self.now() < requested_at + POINT_TIME_MAX {
            self.sleep(SECOND).await;
            let Ok(Some(recovery)) = reader::recovery(client).await else { continue };
            let Some(point) = request.point_in(&recovery.backup) else { continue };
            if recovery.backup.lacking_partition_count > 0 {
                self.say("# The point is Incomplete.");
                return None;
            }

            // The point's own time may be that of a wrong clock.
            let is_consistent = recovery.backup.inconsistency.is_none();
            let view = PointView { name: point.name.clone(), time: requested_at, is_consistent };
            self.ledger().learn_point(self.now(), view);
            self.has_current_backup = true;
            return Some(point.name.clone());
        }
        self.say("# No point is written.");
        None
    }

    pub(super) async fn pin(&mut self, pin: &str) -> Option<()> {
        let client = self.backup_client().filter(|_| self.ledger().pinned_point(pin).is_none())?;
        let point = self.create_point(&client).await?;

        self.say_ottla(Site::Main, &format!("backups pin {pin} --point {point}"));
        self.note_response(client.pin_recovery_point(&point, pin).await)?;
        self.ledger().set_pin(pin, Some(&point));
        self.count("pins");
        Some(())
    }

    pub(super) async fn unpin(&self, pin: &str) -> Option<()> {
        let client = self.backup_client()?;
        self.ledger().pinned_point(pin)?;

        self.say_ottla(Site::Main, &format!("backups unpin {pin}"));
        self.ledger().set_pin(pin, None);
        self.note_response(client.unpin_recovery_point(pin).await).map(drop)
    }

    pub(super) async fn restore_beside(
        &mut self,
        source: &str,
        pick: Pick,
        retention: Option<Millis>,
    ) -> Option<()> {
        let client = self.backup_client()?;
        let choice = self.choose(pick)?;
        let topic = TopicAt::new(Site::Main, &format!("restored-{}", self.name_count));
        let mut request = self.restore_request(source, &topic, &choice)?;
        request.configs.extend(retention.map(|ms| (Key::Retention.name().to_owned(), ms.to_string())));
        self.name_count += 1;
        self.restore_by_command(&client, &request, choice).await
    }

    /// Follows the README's example. The topic's `KafkaTopic`, if it has one, stays as it is.
    pub(super) async fn undelete(&mut self, name: &str) -> Option<()> {
        let topic = TopicAt::new(Site::Main, name);
        self.backup_client().filter(|_| self.ledger().home(name) == Site::Main)?;
        self.restore_request(name, &topic, &Choice::Latest)?;

        self.delete_topic(&topic).await?;
        self.harness.pause(0..5000).await;
        self.audit().await;

        let client = self.backup_client().filter(|_| !self.ledger().exists(&topic))?;
        let mut request = self.restore_request(name, &topic, &Choice::Latest)?;
        request.groups.extend(self.passes_options().then(|| GROUP.to_owned()));
        self.restore_by_command(&client, &request, Choice::Latest).await
    }

    async fn restore_by_command(
        &mut self,
        client: &Client<SimEnv>,
        request: &TopicRestore,
        choice: Choice,
    ) -> Option<()> {
        let topic = TopicAt::new(Site::Main, &request.topic);
        self.dry_run(client, request).await?;

        self.say_ottla(Site::Main, &restore_command(request));
        self.ledger().request_topic_restore(self.now(), &topic, choice, &request.groups);
        if let Err(refusal) = self.note_response(client.restore_topic(request).await)? {
            self.judge_refusal(request, &refusal.reason, &refusal.message);
            return None;
        }

        let deadline = self.now().max(self.faults_end) + RESTORE_TIME_MAX;
        loop {
            self.sleep(SECOND).await;
            let restores = reader::recovery(client).await.ok().flatten().unwrap_or_default().topic_restores;
            let state = restores.into_iter().find(|restore| restore.topic == topic.name);
            if state.as_ref().is_some_and(|state| state.is_complete()) {
                break;
            }
            if self.now() >= deadline {
                let problem = state.and_then(|state| state.problem);
                self.ledger()
                    .report(Symptom::RestoreFails, format!("the restore of {topic} waits: {problem:?}"));
                return None;
            }
        }
        self.sleep(RETENTION_CHECK_TIME).await;
        self.audit().await;
        Some(())
    }

    /// Follows `docs/backup/restore-a-topic.md` for a topic that is gone with its resource.
    pub(super) async fn restore_in_git(
        &mut self,
        name: &str,
        pick: Pick,
        restores_group: bool,
    ) -> Option<()> {
        let client = self.backup_client()?;
        let choice = self.choose(pick)?;
        let topic = TopicAt::new(Site::Main, name);
        let resource = Resource::Topic(topic.clone());
        if self.has_object_for(&resource)
            || self.ledger().exists(&topic)
            || self.ledger().home(name) != Site::Main
        {
            return None;
        }

        let mut request = self.restore_request(name, &topic, &choice)?;
        request.groups.extend(restores_group.then(|| GROUP.to_owned()));
        request.refuses_superseded = true;
        self.dry_run(&client, &request).await?;

        let topic_id = request.source_id.map(|id| id.to_string());
        let groups = restores_group.then_some(&request.groups);
        let fields = json!({"exact": null, "topicId": topic_id, "groups": groups});
        let restore = patched(manifests::restore_field(&choice), &fields);
        self.ledger().request_topic_restore(self.now(), &topic, choice, &request.groups);
        self.commit(self.git.with(manifests::topic(&topic, &json!({"restore": restore})))).await?;

        let is_ready = |team: &Self| team.live(&resource).is_some_and(|live| is_true(&live, "Ready"));
        self.wait_until(RESTORE_TIME_MAX, is_ready).await;
        self.sleep(RETENTION_CHECK_TIME).await;
        self.audit().await;
        Some(())
    }

    /// Follows "Point-in-time recovery" in that page to its end, where the topic gets its name back.
    pub(super) async fn roll_back(&mut self, name: &str, pick: Pick) -> Option<()> {
        let topic = TopicAt::new(Site::Main, name);
        let resource = Resource::Topic(topic.clone());
        self.backup_client().filter(|_| self.ledger().home(name) == Site::Main)?;
        self.restore_request(name, &topic, &self.choose(pick)?)?;

        let may_delete = self.git.patched(&resource, &json!({"spec": {"deletionPolicy": "Delete"}}))?;
        self.commit(may_delete).await;
        self.commit(self.git.without(&resource)).await?;
        self.wait_until(POINT_TIME_MAX, |team| !team.has_object_for(&resource)).await;
        self.audit().await;
        self.restore_in_git(name, pick, self.passes_options()).await
    }

    /// `None` unless a kept point has a topic of this name.
    fn restore_request(&self, source: &str, topic: &TopicAt, choice: &Choice) -> Option<TopicRestore> {
        let source_id = self.ledger().promised_topic(self.now() + CHOSEN_POINT_LIFE, choice, source)?;
        let field = manifests::restore_field(choice);
        // Ottla asks for the id only if several topics have had the name.
        let names_id = self.passes_options() || self.ledger().has_had_several_topics_named(source);

        Some(TopicRestore {
            topic: topic.name.clone(),
            source: source.to_owned(),
            source_id: names_id.then(|| source_id.parse().expect("a topic id")),
            point: field["point"].as_str().map(str::to_owned),
            until: field["until"].as_str().map(str::to_owned),
            ..TopicRestore::default()
        })
    }

    /// Returns `None` unless the dry run finds every partition whole.
    async fn dry_run(&self, client: &Client<SimEnv>, request: &TopicRestore) -> Option<()> {
        self.say_ottla(Site::Main, &format!("{} --dry-run", restore_command(request)));
        let began = self.now();
        let (plan, refusal) = self.note_response(client.plan_topic_restore(request).await)?;

        let partitions = plan.map(|plan| plan.partitions).unwrap_or_default();
        if let Some(partition) = partitions.iter().find(|partition| !partition.damage.is_empty()) {
            // While the store's listings are short, an object that is reported as missing may well be there.
            let symptom =
                if began < self.faults_end { Symptom::RestoreFails } else { Symptom::KeptPointCorrupt };
            let message =
                format!("the dry run of a kept point of topic {} says: {}", request.source, partition.damage);
            self.ledger().report(symptom, message);
            return None;
        }
        if let Some(refusal) = refusal {
            self.judge_refusal(request, &refusal.reason, &refusal.message);
            return None;
        }
        if let Some(partition) = partitions.iter().find(|partition| !partition.shortfall.is_empty()) {
            self.say(format!("# A partition is Incomplete: {}", partition.shortfall));
            // The team names only points that Ottla has called Complete.
            if let Some(point) =
                request.point.as_ref().filter(|_| partition.shortfall.contains("unavailable"))
            {
                let message =
                    format!("point {point} was Complete, and now lacks records of {}", request.source);
                self.ledger().report(Symptom::RestoreFails, message);
            }
            return None;
        }
        Some(())
    }

    fn judge_refusal(&self, request: &TopicRestore, reason: &str, message: &str) {
        self.say(format!("# It is refused with {reason}: {message}"));
        // The ledger does not know when the group first committed.
        let lacks_group = message.contains("has no offsets of group");
        // Every time is in the future of a clock that is hours behind.
        let has_wrong_clock = self.now() < self.wrong_clock_end && message.contains("is in the future");
        // No topic can be created while the only broker restarts.
        let is_restarting = message.contains("all brokers are fenced, shutting down");
        if !EXPECTED_REFUSALS.contains(&reason) && !lacks_group && !has_wrong_clock && !is_restarting {
            let message =
                format!("the restore of topic {} is refused with {reason}: {message}", request.source);
            self.ledger().report(Symptom::RestoreFails, message);
        }
    }

    pub(super) async fn release_retention(&self) -> Option<()> {
        let client = self.backup_client().filter(|_| self.ledger().has_holds())?;
        self.say_ottla(Site::Main, "backups release --all");
        self.note_response(client.release_retention(&[]).await).map(drop)
    }

    /// Follows "Erase records" in `docs/backup/back-up.md`.
    pub(super) async fn erase(&mut self, name: &str) -> Option<()> {
        let client = self.backup_client().filter(|_| self.ledger().home(name) == Site::Main)?;

        // Otherwise an object could have both erased records and later ones, and would stay.
        self.say("# Stop the producers.");
        self.applications.stop().await;
        let erased = self.delete_records_and_points(&client, &TopicAt::new(Site::Main, name)).await;
        self.say("# Start the producers.");
        self.applications.resume();
        erased
    }

    async fn delete_records_and_points(&mut self, client: &Client<SimEnv>, topic: &TopicAt) -> Option<()> {
        if self.ledger().exists(topic) {
            self.delete_records(topic).await?;
        }
        let pins = self.ledger().pins();
        for pin in pins {
            self.unpin(&pin).await?;
        }
        self.audit().await;

        // As `--before now` does after a wrong clock, whose points only a later one can date.
        self.create_point(client).await?;
        let before = manifests::utc_text(self.now() / SECOND * SECOND + SECOND);
        self.sleep(SECOND).await;
        let point = self.create_point(client).await?;
        self.say_ottla(Site::Main, &format!("backups delete --before {before} --execute"));
        let requested_at = self.now();
        self.ledger().delete_points_before(&point);
        let deleted = self.note_response(client.delete_recovery_points(&before).await)?;
        self.ledger().confirm_deletion(self.now(), &deleted);

        self.has_erased_with_wrong_clock = requested_at < self.wrong_clock_end;
        // If the cluster's own clock has followed a wrong one, it needs two deletion delays to come back.
        let clock_is_right_at =
            if self.wrong_clock_end > 0 { self.wrong_clock_end + 2 * DELETE_DELAY } else { 0 };
        self.ledger().erase(topic, requested_at, self.now().max(clock_is_right_at) + ERASURE_TIME);
        Some(())
    }
}

fn restore_command(request: &TopicRestore) -> String {
    let mut command = format!("backups restore {} --as {}", request.source, request.topic);
    command.extend(request.source_id.map(|id| format!(" --topic-id={id}")));
    command.extend(request.point.iter().map(|point| format!(" --point {point}")));
    command.extend(request.until.iter().map(|until| format!(" --until {until}")));
    command.extend(request.groups.iter().map(|group| format!(" --group {group}")));
    command.extend(request.configs.iter().map(|(key, value)| format!(" --config {key}={value}")));
    command
}
