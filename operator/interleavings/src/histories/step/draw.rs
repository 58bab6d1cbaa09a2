//! How a seed draws its setup and its steps.
//!
//! Each seed leaves out about half of the [`Theme`]s, and weighs the other steps in its own way. Features then meet far
//! more often than if every seed drew from all steps alike (swarm testing).

use std::collections::BTreeSet;

use model::zones::TRANSPORT_KEY;
use serde_json::{Value, json};
use sim::Rng;

use super::{
    Absence, Accident, Action, CLOCK_ERROR, DRAWN_COUNT, Habit, History, PINS, Pick, Setup, Step, Theme,
};
use crate::histories::ledger::{Key, Millis, SECOND};
use crate::histories::manifests::{self, Resource};
use crate::histories::scale::{LONG_RETENTION, RETENTIONS, SHORT_RETENTION, UNLIMITED};
use crate::histories::site::{PRINCIPALS, PROTECTED_TOPIC, Site, TOPICS, TopicAt, USERS};
use crate::store::Omission;

/// The team of every so many seeds has read the manual. That is not drawn, so that a few consecutive seeds have both habits.
const MANUAL_SEED_INTERVAL: u64 = 4;

struct Draw {
    rng: Rng,
    habit: Habit,
    topics: Vec<&'static str>,
    has_standby: bool,
    has_zones: bool,
}

/// A kind of step: its theme, its usual weight, and how its arguments are drawn.
type Kind = (Theme, u64, fn(&mut Draw) -> Action);

const KINDS: &[Kind] = &[
    (Theme::Commits, 4, |draw| Action::Add(draw.topic_resource(), draw.topic_spec())),
    (Theme::Commits, 4, |draw| {
        Action::Patch(draw.topic_resource(), json!({"spec": {"config": draw.configs()}}))
    }),
    (Theme::Commits, 2, |draw| Action::Patch(draw.topic_resource(), json!({"spec": draw.topic_fields()}))),
    (Theme::Commits, 3, |draw| {
        Action::Patch(Resource::Cluster(draw.site()), json!({"spec": draw.cluster_fields()}))
    }),
    (Theme::Commits, 5, |draw| Action::Rename(draw.topic_resource())),
    (Theme::Commits, 3, |draw| Action::Prune(draw.topic_resource())),
    (Theme::Commits, 3, |_| Action::Revert),
    (Theme::Commits, 2, |draw| {
        let topic = draw.topic_resource();
        let accident = draw.choose(&[Accident::Prune(topic.clone()), Accident::Rename(topic)]);
        Action::Undo { accident, after: draw.revert_delay(), meanwhile: None }
    }),
    (Theme::Commits, 1, |draw| Action::Undo {
        accident: Accident::PruneAll,
        after: draw.revert_delay(),
        meanwhile: None,
    }),
    (Theme::Commits, 1, |draw| Action::Replace(draw.any_resource())),
    (Theme::Commits, 2, |draw| Action::LoseStatus(draw.any_resource())),
    (Theme::Requests, 5, |draw| Action::AlterConfigs(draw.topic_at(), draw.config_requests())),
    (Theme::Requests, 3, |draw| Action::DeleteRecords(draw.topic_at())),
    (Theme::Requests, 1, |draw| Action::DeleteTopic(draw.topic_at())),
    (Theme::Users, 6, |draw| Action::Add(draw.user(), json!({"authorization": draw.authorization()}))),
    (Theme::Users, 3, |draw| {
        Action::Patch(draw.user(), json!({"spec": {"authorization": draw.authorization()}}))
    }),
    (Theme::Users, 2, |draw| {
        Action::Patch(Resource::User(draw.choose(&USERS)), manifests::new_password(draw.rng.below(1000)))
    }),
    (Theme::Users, 3, |_| Action::Patch(Resource::Cluster(Site::Main), manifests::secret_backup())),
    (Theme::Users, 4, |draw| Action::Prune(draw.user())),
    (Theme::Users, 1, |draw| Action::Rename(draw.user())),
    (Theme::Users, 1, |draw| Action::LoseStatus(draw.user())),
    (Theme::Users, 2, |draw| {
        let user = draw.user();
        let accident = draw.choose(&[Accident::Prune(user.clone()), Accident::Rename(user)]);
        Action::Undo { accident, after: draw.revert_delay(), meanwhile: None }
    }),
    (Theme::Users, 2, |draw| Action::Undo {
        accident: draw.choose(&[Accident::Prune(Resource::Cluster(Site::Main)), Accident::PruneAll]),
        after: draw.revert_delay(),
        meanwhile: Some(draw.user()),
    }),
    (Theme::Users, 2, |draw| Action::CureLeak {
        user: draw.choose(&USERS),
        absence: draw.absence(),
        returns: draw.rng.one_in(2),
    }),
    (Theme::Users, 1, |draw| Action::GrantRead { user: draw.choose(&USERS), topic: draw.topic() }),
    (Theme::Users, 1, |draw| {
        let enforces = draw.choose(&[true, true, false]);
        Action::Patch(
            Resource::Cluster(Site::Main),
            json!({"spec": {"authorization": {"enforce": enforces}}}),
        )
    }),
    (Theme::Restores, 5, |draw| Action::Pin(draw.choose(&PINS))),
    (Theme::Restores, 1, |draw| Action::Unpin(draw.choose(&PINS))),
    (Theme::Restores, 5, |draw| {
        let retention = draw.choose(&[None, Some(SHORT_RETENTION), Some(LONG_RETENTION)]);
        Action::RestoreBeside { topic: draw.topic(), point: draw.pick(), retention }
    }),
    (Theme::Restores, 2, |draw| Action::Prune(Resource::Topic(TopicAt::new(Site::Main, draw.topic())))),
    (Theme::Restores, 30, |draw| Action::RestoreInGit {
        topic: draw.topic(),
        point: draw.pick(),
        restores_group: draw.passes_option(),
    }),
    (Theme::Restores, 2, |draw| Action::Undelete(draw.topic())),
    (Theme::Restores, 4, |draw| Action::RollBack { topic: draw.topic(), point: draw.pick() }),
    (Theme::Restores, 1, |_| Action::ReleaseRetention),
    (Theme::Restores, 2, |draw| Action::Erase(draw.topic())),
    (Theme::Drills, 5, |draw| Action::Drill {
        point: draw.pick(),
        is_exact: draw.passes_option(),
        takes_over: draw.rng.one_in(4),
    }),
    (Theme::Drills, 3, |_| Action::DrillTakesOver),
    (Theme::Drills, 10, |_| Action::DeleteDrill),
    (Theme::Drills, 10, |_| Action::FollowStatus),
    (Theme::Links, 12, |draw| Action::Link { retention: draw.optional(&[UNLIMITED]) }),
    (Theme::Links, 8, |draw| Action::Promote { is_reverted: draw.rng.one_in(6) }),
    (Theme::Links, 5, |_| Action::FailOver),
    (Theme::Links, 3, |draw| {
        Action::Add(Resource::Topic(TopicAt::new(Site::Standby, draw.topic())), draw.topic_spec())
    }),
    (Theme::Links, 10, |_| Action::FollowStatus),
    // A restart raises the leader epochs, which a running consumer takes along to the other cluster.
    (Theme::Links, 2, |draw| {
        Action::Patch(Resource::Cluster(draw.site()), manifests::restart(draw.rng.below(1000)))
    }),
    (Theme::Disasters, 3, |_| Action::LoseVolume),
    (Theme::Disasters, 1, |draw| Action::DeletePvcs { restarts: !draw.rng.one_in(4) }),
    (Theme::Disasters, 2, |draw| Action::Outage(draw.site())),
    (Theme::Disasters, 3, |draw| Action::LoseCluster(draw.site())),
    (Theme::Disasters, 1, |_| Action::LoseNamespace),
    (Theme::Disasters, 1, |draw| Action::Replace(Resource::Cluster(draw.site()))),
    (Theme::Disasters, 30, |draw| Action::Recover { point: draw.pick(), cleans_up: !draw.rng.one_in(4) }),
    (Theme::Disasters, 3, |_| Action::FollowStatus),
    (Theme::Surroundings, 2, |draw| {
        let ahead = draw.choose(&[CLOCK_ERROR, -CLOCK_ERROR]);
        Action::WrongClock { ahead, duration: draw.duration(), restarts: draw.rng.one_in(3) }
    }),
    (Theme::Surroundings, 4, |draw| Action::ShortListings {
        omission: draw.omission(),
        duration: draw.duration(),
    }),
    (Theme::Surroundings, 2, |_| Action::KeepEmptyFolders),
    (Theme::Surroundings, 2, |draw| Action::CrashOperator { duration: draw.duration() }),
];

/// The further steps of a cluster with several zones, whatever the themes.
const TRANSPORT_KINDS: &[fn(&mut Draw) -> Action] = &[
    |draw| {
        let topic = Resource::Topic(TopicAt::new(Site::Main, draw.topic()));
        Action::Patch(topic, json!({"spec": {"config": {TRANSPORT_KEY: draw.transport()}}}))
    },
    |draw| {
        let config = (TRANSPORT_KEY.to_owned(), draw.transport().map(str::to_owned));
        Action::AlterConfigs(TopicAt::new(Site::Main, draw.topic()), vec![config])
    },
    |draw| {
        let transport =
            draw.choose(&[Value::Null, json!({"url": null}), json!({"url": manifests::PACKS_URL})]);
        Action::Patch(Resource::Cluster(Site::Main), json!({"spec": {"bucketTransport": transport}}))
    },
];
/// One in this many steps of such a cluster is of those kinds.
const TRANSPORT_ONE_IN: u64 = 8;

impl History {
    pub fn draw(seed: u64) -> Self {
        let habit = if seed.is_multiple_of(MANUAL_SEED_INTERVAL) { Habit::Manual } else { Habit::Defaults };
        let mut draw =
            Draw { rng: Rng::new(seed), habit, topics: Vec::new(), has_standby: false, has_zones: false };
        let setup = draw.setup();

        // A kind stands here as many times as its weight.
        let mut kinds = Vec::new();
        for (_, weight, action) in KINDS.iter().filter(|(theme, ..)| setup.themes.contains(theme)) {
            let factor = draw.choose(&[1, 2, 6]);
            kinds.extend(std::iter::repeat_n(*action, (weight * factor) as usize));
        }

        let step = |_| {
            let is_transport = draw.has_zones && draw.rng.one_in(TRANSPORT_ONE_IN);
            let action = draw.choose(if is_transport { TRANSPORT_KINDS } else { &kinds })(&mut draw);
            Step { action, pause: draw.choose(&[1, 1, 3, 8, 8, 20, 20, 70]) * SECOND }
        };
        Self { steps: (0..DRAWN_COUNT).map(step).collect(), setup }
    }
}

impl Draw {
    fn setup(&mut self) -> Setup {
        let all = BTreeSet::from_iter(KINDS.iter().map(|(theme, ..)| *theme));
        let mut themes = BTreeSet::new();
        while themes.len() < 2 {
            // Every other theme is mostly interesting together with commits.
            let percent = |theme: &Theme| if *theme == Theme::Commits { 70 } else { 40 };
            themes = all.iter().copied().filter(|theme| self.rng.below(100) < percent(theme)).collect();
        }

        self.has_standby = themes.contains(&Theme::Links);
        self.topics = TOPICS[..self.choose(&[1, 1, 2, 3])].to_vec();
        let has_replicas = themes.contains(&Theme::Disasters) && self.rng.one_in(4);
        self.has_zones = has_replicas;
        Setup {
            themes,
            habit: self.habit,
            broker_count: if has_replicas { 3 } else { 1 },
            default_retention: self.choose(&RETENTIONS),
            topics: self.topics.clone().into_iter().map(|topic| (topic, self.topic_spec())).collect(),
            is_protected: self.rng.one_in(3),
            transactor_count: self.choose(&[0, 3]),
            backfills: !self.rng.one_in(3),
        }
    }

    fn choose<T: Clone>(&mut self, items: &[T]) -> T {
        self.rng.choose(items).clone()
    }

    fn optional<T: Clone>(&mut self, items: &[T]) -> Option<T> {
        if self.rng.one_in(2) { None } else { Some(self.choose(items)) }
    }

    fn passes_option(&mut self) -> bool {
        self.habit == Habit::Manual && !self.rng.one_in(4)
    }

    /// At once, within the operator's delay before it deletes a topic, and after that.
    fn revert_delay(&mut self) -> Millis {
        self.choose(&[0, 5, 60]) * SECOND
    }

    fn duration(&mut self) -> Millis {
        self.choose(&[10, 30, 90]) * SECOND
    }

    fn omission(&mut self) -> Omission {
        let prefix = self.choose(&["", "points/", "topics/"]);
        Omission { prefix, percent: self.choose(&[30, 80]), salt: self.rng.next_u64() }
    }

    fn site(&mut self) -> Site {
        if self.has_standby && self.rng.one_in(3) { Site::Standby } else { Site::Main }
    }

    fn topic(&mut self) -> &'static str {
        self.rng.choose::<&str>(&self.topics)
    }

    fn topic_at(&mut self) -> TopicAt {
        TopicAt::new(self.site(), self.topic())
    }

    fn topic_resource(&mut self) -> Resource {
        Resource::Topic(self.topic_at())
    }

    fn user(&mut self) -> Resource {
        Resource::User(self.choose(&PRINCIPALS))
    }

    fn absence(&mut self) -> Absence {
        let lost = Absence::Lost(self.pick());
        let store = Absence::Store { loses_cluster: self.rng.one_in(2) };
        self.choose(&[Absence::Nothing, Absence::Finalizer, Absence::Stopped, Absence::Pruned, lost, store])
    }

    fn any_resource(&mut self) -> Resource {
        match self.rng.below(6) {
            0 => Resource::Cluster(self.site()),
            1 => self.user(),
            2 => Resource::Link,
            _ => self.topic_resource(),
        }
    }

    fn pick(&mut self) -> Pick {
        match self.rng.below(8) {
            0..=2 => Pick::Latest,
            3 | 4 => Pick::Pin(self.choose(&PINS)),
            5 | 6 => Pick::Kept(self.rng.below(100) as usize),
            _ => Pick::Ago(self.choose(&[15, 40, 70]) * SECOND),
        }
    }

    fn topic_spec(&mut self) -> Value {
        let mut config = match self.rng.below(6) {
            0 => json!({Key::CleanupPolicy.name(): "compact"}),
            1 | 2 => manifests::tiering(),
            _ => json!({}),
        };
        if let Some(retention) = self.choose(&[
            None,
            Some(UNLIMITED),
            Some(UNLIMITED),
            Some(SHORT_RETENTION),
            Some(LONG_RETENTION),
        ]) {
            config[Key::Retention.name()] = json!(retention);
        }
        if self.has_zones {
            config[TRANSPORT_KEY] = json!("bucket");
        }

        let policy = self.choose(&["Delete", "Delete", "Retain"]);
        let mut spec = json!({});
        if self.choose(&[false, true]) {
            spec["partitions"] = json!(2);
        }
        if config != json!({}) {
            spec["config"] = config;
        }
        if self.habit == Habit::Manual {
            spec["deletionPolicy"] = json!(policy);
        }
        spec
    }

    fn transport(&mut self) -> Option<&'static str> {
        self.choose(&[None, Some("direct"), Some("bucket"), Some("bucket")])
    }

    /// A merge patch of a topic's configs.
    fn configs(&mut self) -> Value {
        match self.rng.below(8) {
            0..=3 => json!({Key::Retention.name(): self.optional(&RETENTIONS)}),
            4 => json!({Key::CleanupPolicy.name(): self.optional(&["compact", "delete", "compact,delete"])}),
            5 => manifests::tiering(),
            _ => manifests::untiering(),
        }
    }

    fn config_requests(&mut self) -> Vec<(String, Option<String>)> {
        let configs = self.configs();
        crate::object::fields(&configs)
            .map(|(key, value)| (key.clone(), manifests::config_text(value)))
            .collect()
    }

    fn topic_fields(&mut self) -> Value {
        match (self.rng.below(4), self.habit) {
            (0, _) => json!({"partitions": 3}),
            (1, Habit::Manual) => json!({"deletionPolicy": self.choose(&["Delete", "Retain"])}),
            (2, Habit::Manual) => json!({"drift": {"mode": self.choose(&["Enforce", "Observe"])}}),
            _ => json!({"restore": null}),
        }
    }

    fn cluster_fields(&mut self) -> Value {
        match self.rng.below(6) {
            0..=2 => json!({"config": {manifests::DEFAULT_RETENTION: self.choose(&RETENTIONS)}}),
            3 | 4 => json!({"topicPolicies": self.optional(&[manifests::protection(PROTECTED_TOPIC)])}),
            _ => json!({"config": {manifests::EXCLUDED_TOPICS: self.optional(&self.topics.clone())}}),
        }
    }

    fn authorization(&mut self) -> Value {
        let named = manifests::read_acl("allow", self.topic());
        let acls = match self.rng.below(4) {
            0 => vec![manifests::read_acl("allow", "*")],
            1 => vec![manifests::read_acl("allow", "*"), manifests::read_acl("deny", self.topic())],
            _ => vec![named],
        };
        json!({"type": "simple", "acls": acls})
    }
}
