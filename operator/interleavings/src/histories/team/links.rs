//! The procedures of `docs/operations/disaster-recovery.md`: a link, its promotion or failover, and the link back.

use admin::link::Promotion;
use api::mirror_worker::TopicState;
use serde_json::json;

use super::remedies::APPROVAL;
use super::{Team, is_true};
use crate::api_server::NAMESPACE;
use crate::histories::finding::Symptom;
use crate::histories::ledger::{FailoverPromise, Key, Millis, SECOND};
use crate::histories::manifests::{self, Resource};
use crate::histories::site::{Site, TopicAt};
use crate::object::{readiness, text};

const SWITCH_TIME_MAX: Millis = 120 * SECOND;
/// A lag of 0 counts only the records that are this much older than its measurement. An open transaction holds back later
/// records until its timeout, and a status has whole seconds.
const MEASUREMENT_MARGIN: Millis = 30 * SECOND;

/// The link that is in Git.
#[derive(Clone)]
pub(super) struct Link {
    name: String,
    source: Site,
    target: Site,
    promise: FailoverPromise,
}

impl Link {
    fn id(&self) -> String {
        format!("{NAMESPACE}.{}", self.name)
    }
}

impl Team {
    /// Creates the first link, or replaces one that has ended with the link back.
    pub(super) async fn create_link(&mut self, retention: Option<Millis>) -> Option<()> {
        let (source, target) = match &self.link {
            None => (Site::Main, Site::Standby),
            Some(link) if self.has_link_ended() => (link.target, link.source),
            Some(_) => return None,
        };
        self.git
            .find(&Resource::Cluster(target))
            .filter(|_| !self.is_down(source) && !self.is_down(target))?;

        // As `ottla mirror reverse` does, the link back leaves out the keys that were meant for the standby.
        let was_set =
            self.git.find(&Resource::Link).is_some_and(|old| old["spec"]["configs"]["set"].is_object());
        let configs = match retention {
            Some(retention) if target == Site::Standby => {
                json!({"set": {Key::Retention.name(): retention.to_string()}})
            }
            _ if was_set => json!({"exclude": [r"retention\.ms"]}),
            _ => json!(null),
        };

        let name = format!("dr-{}", self.name_count);
        let next = self.git.without(&Resource::Link).with(manifests::link(&name, source, target, &configs));
        self.commit(next).await?;
        self.name_count += 1;
        self.ledger().begin_link(target);
        self.link = Some(Link { name, source, target, promise: FailoverPromise::default() });
        self.count("links");

        self.wait_until(30 * SECOND, |team| team.link_has("Ready")).await;
        Some(())
    }

    /// Promotes the link if `ottla mirror status` calls that safe.
    pub(super) async fn promote(&mut self, is_reverted: bool) -> Option<()> {
        let link = self.link.clone().filter(|link| !self.is_down(link.source) && self.link_has("Ready"))?;
        let client = self.client(link.target)?;

        self.say_ottla(link.target, &format!("mirror status {}", link.name));
        let status = admin::link::Link::read(&client, &link.id(), /* has_state_topic */ true).await;
        let promotion = self.note_response(status)?.promotion();
        self.say(format!("# Promotion: {promotion:?}"));
        if promotion != Promotion::Safe {
            return None;
        }

        // The status is some seconds old, and what the last step did to the source may not have reached it.
        let was_calm = !self.has_faults() && self.unsettled().is_empty();
        self.set_link_state(&link, "Promoted").await?;
        if is_reverted {
            self.harness.pause(0..6000).await;
            self.commit(self.git.patched(&Resource::Link, &json!({"spec": {"state": "Mirroring"}}))?).await?;
            return Some(());
        }

        if !self.wait_until(SWITCH_TIME_MAX, |team| team.link_has("Promoted")).await && was_calm {
            let live = self.live(&Resource::Link)?;
            if !self.has_remedy(&live) {
                let message = format!("link {} reports {}", link.name, readiness(&live));
                self.ledger().report(Symptom::SafePromotionStalls, message);
            }
        }
        self.audit().await;
        Some(())
    }

    pub(super) async fn fail_over(&mut self) -> Option<()> {
        let mut link =
            self.link.clone().filter(|link| !self.is_down(link.target) && !self.has_link_ended())?;
        let live = self.live(&Resource::Link)?;
        // There is nothing to fail over to yet.
        live["status"]["topicsByState"].as_object()?;

        if is_true(&live, "Ready") && live["status"]["lagRecords"] == 0 {
            let measured_at = manifests::parse_time(text(&live["status"]["lagMeasuredAt"]));
            link.promise.copied_until =
                measured_at.filter(|time| *time <= self.now()).map(|time| time - MEASUREMENT_MARGIN);
        }
        link.promise.has_approval = live["metadata"]["annotations"][APPROVAL].is_string();
        self.set_link_state(&link, "FailedOver").await?;
        self.link = Some(link);

        self.wait_until(SWITCH_TIME_MAX, |team| team.link_has("FailedOver")).await;
        self.audit().await;
        Some(())
    }

    async fn set_link_state(&mut self, link: &Link, state: &str) -> Option<()> {
        let next = self
            .git
            .patched(&Resource::Link, &json!({"spec": {"state": state}}))
            .filter(|it| *it != self.git)?;
        self.ledger().request_switch(self.now(), link.target);
        self.commit(next).await
    }

    /// Moves the clients of every topic that the link has made writable on its target.
    pub(super) async fn follow_switches(&self, site: Site) -> Option<()> {
        let Some(link) = self.link.as_ref().filter(|link| link.target == site) else { return Some(()) };
        let states = mirror::switched_topics(&self.client(site)?, &link.id()).await.ok()?;

        for (name, state) in states {
            let topic = TopicAt::new(site, &name);
            let mut ledger = self.ledger();
            if ledger.home(&name) == site {
                continue;
            }
            match state {
                TopicState::Promoted => ledger.promote(self.now(), link.source, &topic),
                TopicState::FailedOver => ledger.fail_over(self.now(), link.source, &topic, link.promise),
                _ => continue,
            }
            self.say(format!("# The clients of {name} move to {site}."));
        }
        Some(())
    }

    /// The cluster that the link reads. Its view goes first, so that a switch hands over what that view owes.
    pub(super) fn link_source(&self) -> Site {
        self.link.as_ref().map_or(Site::Main, |link| link.source)
    }

    pub(super) fn has_link_ended(&self) -> bool {
        self.link_has("Promoted") || self.link_has("FailedOver")
    }

    fn link_has(&self, condition_type: &str) -> bool {
        self.live(&Resource::Link).is_some_and(|link| is_true(&link, condition_type))
    }
}
