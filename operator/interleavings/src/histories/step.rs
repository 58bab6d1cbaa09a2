//! The steps of a history, and how a seed draws them.
//!
//! A step is plain data, and does not depend on what the earlier ones did. One that makes no sense in the state that it
//! meets, such as a promotion without a link, is passed over and costs nothing. So any subset of a seed's steps is a
//! history too, and a procedure is whole or abandoned as its steps happen to follow each other.
//!
//! Each seed leaves out about half of the [`Theme`]s, and weighs the other steps in its own way. Features then meet far
//! more often than if every seed drew from all steps alike (swarm testing).

use std::collections::BTreeSet;

use model::zones::TRANSPORT_KEY;
use serde_json::{Value, json};
use sim::Rng;

use super::ledger::{Key, Millis, SECOND};
use super::manifests::{self, Resource};
use super::scale::{LONG_RETENTION, RETENTIONS, SHORT_RETENTION, UNLIMITED};
use super::site::{PRINCIPALS, PROTECTED_TOPIC, Site, TOPICS, TopicAt, USERS};
use crate::store::Omission;

/// How many steps are drawn. Most of them are passed over or never reached.
pub const DRAWN_COUNT: usize = 400;
pub const PINS: [&str; 2] = ["good", "before-release"];
/// How far a wrong clock is off.
pub const CLOCK_ERROR: Millis = 7200 * SECOND;

/// What a seed has drawn.
#[derive(Debug)]
pub struct History {
    pub setup: Setup,
    pub steps: Vec<Step>,
}

/// The first commit, and the load.
#[derive(Clone, Debug)]
pub struct Setup {
    pub themes: BTreeSet<Theme>,
    /// The brokers of the main cluster. The others have one.
    pub broker_count: i32,
    pub default_retention: Millis,
    /// The topics that the history uses, with the `spec` of each.
    pub topics: Vec<(&'static str, Value)>,
    pub is_protected: bool,
    /// How many producers write in transactions at once.
    pub transactor_count: usize,
    /// Whether a new topic is first loaded with records that have old timestamps.
    pub backfills: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, clap::ValueEnum)]
pub enum Theme {
    Commits,
    Requests,
    Users,
    Restores,
    Drills,
    Links,
    Disasters,
    Surroundings,
}

#[derive(Clone, Debug)]
pub struct Step {
    pub action: Action,
    /// How long the team then does nothing.
    pub pause: Millis,
}

#[derive(Clone, Debug)]
pub enum Action {
    /// Commits a new resource with this `spec`.
    Add(Resource, Value),
    /// Commits a merge patch of a resource.
    Patch(Resource, Value),
    Rename(Resource),
    Prune(Resource),
    /// Reverts the last commit.
    Revert,
    /// Deletes a resource and applies it again, as Argo CD's `Force=true` does.
    Replace(Resource),
    /// Gives a resource a new UID and no status, as a restore of Kubernetes' objects does.
    LoseStatus(Resource),

    /// Sets, or with `None` removes, configs of a topic in Kafka.
    AlterConfigs(TopicAt, Vec<(String, Option<String>)>),
    DeleteRecords(TopicAt),
    DeleteTopic(TopicAt),
    GrantRead {
        user: &'static str,
        topic: &'static str,
    },

    Pin(&'static str),
    Unpin(&'static str),
    /// Restores a topic under another name, with the command line.
    RestoreBeside {
        topic: &'static str,
        point: Pick,
        retention: Option<Millis>,
    },
    /// Restores a deleted topic with a commit.
    RestoreInGit {
        topic: &'static str,
        point: Pick,
        restores_group: bool,
    },
    /// Gets an earlier state under the topic's own name: prunes the topic, and then restores it with a commit.
    RollBack {
        topic: &'static str,
        point: Pick,
    },
    ReleaseRetention,
    /// Deletes a topic's records, unless the topic is gone, and then all points so far.
    Erase(&'static str),

    Drill {
        point: Pick,
        is_exact: bool,
        takes_over: bool,
    },
    DrillTakesOver,
    DeleteDrill,

    /// Commits a link from the cluster that the clients use to the other one. After a switch, that is the link back.
    Link {
        retention: Option<Millis>,
    },
    Promote {
        is_reverted: bool,
    },
    FailOver,

    /// Does what the status of an unsettled resource asks for, such as a takeover, an approval or an adoption.
    FollowStatus,

    LoseVolume,
    /// The machines of a cluster stop, and keep their volumes.
    Outage(Site),
    LoseCluster(Site),
    LoseNamespace,
    /// Ends the outages, and builds the lost clusters again.
    Recover {
        point: Pick,
        cleans_up: bool,
    },

    WrongClock {
        ahead: Millis,
        duration: Millis,
        restarts: bool,
    },
    ShortListings {
        omission: Omission,
        duration: Millis,
    },
    KeepEmptyFolders,
    CrashOperator {
        duration: Millis,
    },
}

/// Which state of the backup a step asks for.
#[derive(Clone, Copy, Debug)]
pub enum Pick {
    Latest,
    Pin(&'static str),
    /// One of the kept points, by this number modulo their count.
    Kept(usize),
    /// The time this long ago.
    Ago(Millis),
}

struct Draw {
    rng: Rng,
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
        restores_group: draw.rng.one_in(2),
    }),
    (Theme::Restores, 4, |draw| Action::RollBack { topic: draw.topic(), point: draw.pick() }),
    (Theme::Restores, 1, |_| Action::ReleaseRetention),
    (Theme::Restores, 1, |draw| Action::Erase(draw.topic())),
    (Theme::Drills, 5, |draw| Action::Drill {
        point: draw.pick(),
        is_exact: draw.rng.one_in(2),
        takes_over: draw.rng.one_in(4),
    }),
    (Theme::Drills, 3, |_| Action::DrillTakesOver),
    (Theme::Drills, 10, |_| Action::DeleteDrill),
    (Theme::Drills, 10, |_| Action::FollowStatus),
    (Theme::Links, 12, |draw| Action::Link { retention: draw.optional(&[UNLIMITED]) }),
    (Theme::Links, 8, |draw| Action::Promote { is_reverted: draw.rng.one_in(6) }),
    (Theme::Links, 3, |_| Action::FailOver),
    (Theme::Links, 3, |draw| {
        Action::Add(Resource::Topic(TopicAt::new(Site::Standby, draw.topic())), draw.topic_spec())
    }),
    (Theme::Links, 10, |_| Action::FollowStatus),
    (Theme::Disasters, 3, |_| Action::LoseVolume),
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
        let mut draw = Draw { rng: Rng::new(seed), topics: Vec::new(), has_standby: false, has_zones: false };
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
        json!({"partitions": self.choose(&[1, 2]), "config": config, "deletionPolicy": policy})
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
        match self.rng.below(4) {
            0 => json!({"partitions": 3}),
            1 => json!({"deletionPolicy": self.choose(&["Delete", "Retain"])}),
            2 => json!({"drift": {"mode": self.choose(&["Enforce", "Observe"])}}),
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
