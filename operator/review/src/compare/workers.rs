//! The states of links, and the restarts of the workers of links and of Connect.
//!
//! Workers restart when their pod template or their revision changes, so both are built as the operator builds them.
//! Addresses and credentials, which only it knows, are represented by the fields that they follow from.

use std::collections::BTreeSet;

use api::Listener;
use api::kafka_mirror_link::{LinkState, OnGap, Side};
use api::mirror_worker::Endpoint;
use plan::kinds::connect::ManagedConnect;
use plan::kinds::links::{Connection, ManagedLink, Runtime, WorkerObjects};
use serde_json::{Value, json};

use super::retention::{self, Effective};
use super::{Fleets, Lines, Pair};
use crate::Reason;
use crate::brokers::{Brokers, texts};
use crate::fleet::Fleet;
use crate::input::{Entry, Kind};
use crate::report::listed;

pub(super) fn link_creation(lines: &mut Lines<'_>) {
    let Some(link) = lines.entry.link() else { return };
    lines.add(Reason::Created, "", "is created");

    // A new link continues the copies of an earlier one with its name, so a state that switches
    // them is reported as a change from `Mirroring`.
    let mut earlier = link.clone();
    earlier.spec.settings.state = LinkState::Mirroring;
    earlier.spec.settings.topics.overrides.iter_mut().for_each(|topic| topic.state = None);
    if link.spec.settings.wants(LinkState::Promoted) || link.spec.settings.wants(LinkState::FailedOver) {
        add_states(Pair { old: &earlier, new: &link }, lines);
    }
}

pub(super) fn link_update(fleets: Fleets<'_>, entries: Pair<&Entry>, lines: &mut Lines<'_>) {
    let Some(links) = entries.and_then(Entry::link) else { return };
    let links = links.as_ref();
    add_states(links, lines);
    add_losses(fleets, links, lines);

    // A link that has failed over has no workers.
    if [links.old, links.new].iter().any(|link| link.spec.settings.state == LinkState::FailedOver) {
        return;
    }

    let secrets = Side::BOTH.into_iter().flat_map(|side| links.new.spec.side(side).secret_refs());
    let has_other_secrets =
        !fleets.changed_secret_keys(entries.new, secrets.map(|(_, source)| source)).is_empty();
    match has_other_pods(fleets, links) {
        Some(false) if !has_other_secrets => {}
        Some(_) => {
            lines.add(Reason::PodsRestart, "", "its workers restart, and continue where they were");
        }
        None if lines.has_changed_fields() && !lines.is_refused() => {
            lines.add(
                Reason::UnresolvedValue,
                "",
                "one side is not a valid spec, so it is not known whether the workers restart",
            );
        }
        None => {}
    }
}

/// Reports the losses from the keys of `configs.set` that both sides have. For any other key, one
/// side is the source's value, which is not known.
fn add_losses(fleets: Fleets<'_>, links: Pair<&ManagedLink>, lines: &mut Lines<'_>) {
    let configs = links.map(|link| texts(&link.spec.settings.configs.set));
    let kafkas = Brokers::default();
    let target = fleets.new.link_cluster(links.new, Side::Target).map(|cluster| cluster.entry.id.clone());
    let backup = retention::backup(fleets, target, None);

    for loss in retention::losses(configs.as_ref().map(|own| Effective { own, brokers: &kafkas })) {
        if configs.old.contains_key(loss.key) && configs.new.contains_key(loss.key) {
            let message = format!("{}, in every copy", loss.message);
            lines.add_loss(
                loss.reason,
                &format!("spec.configs.set.{}", loss.key),
                message,
                loss.backup(backup),
            );
        }
    }
}

fn add_states(links: Pair<&ManagedLink>, lines: &mut Lines<'_>) {
    let settings = links.map(|link| &link.spec.settings);
    add_state(settings.map(|settings| settings.state), "state", "spec.state", lines);

    let overrides = settings.old.topics.overrides.iter().chain(&settings.new.topics.overrides);
    for topic in BTreeSet::from_iter(overrides.map(|topic| &topic.name)) {
        let field = format!("spec.topics.overrides[{topic}]");
        if settings.map(|settings| settings.override_of(topic).and_then(|topic| topic.state)).differs() {
            add_state(
                settings.map(|settings| settings.state_of(topic)),
                &format!("topic {topic}"),
                &format!("{field}.state"),
                lines,
            );
        }

        let on_gap = settings.map(|settings| settings.on_gap_of(topic));
        if on_gap.differs() && on_gap.new == OnGap::Skip {
            let message =
                format!("topic {topic}: the copy continues without records that the source has deleted");
            lines.add(Reason::RecordsSkipped, &format!("{field}.onGap"), message);
        }
    }
}

fn add_state(states: Pair<LinkState>, title: &str, field: &str, lines: &mut Lines<'_>) {
    let (reason, effect) = match (states.old, states.new) {
        _ if !states.differs() => return,
        (_, LinkState::FailedOver) => (
            Reason::FailedOver,
            "the copies become writable for good, without the records that are not copied yet",
        ),
        (_, LinkState::Promoted) => {
            (Reason::Promoted, "the source becomes read-only, and the copies writable for good")
        }
        (LinkState::Promoted | LinkState::FailedOver, _) => {
            (Reason::DependsOnLiveState, "copies that have become writable stay so")
        }
        (_, LinkState::Paused) => {
            (Reason::Stopped, "nothing is copied, while the source's retention goes on")
        }
        (_, LinkState::Mirroring) => (Reason::Changed, "copying continues"),
    };
    lines.add(reason, field, format!("{title} becomes {:?}: {effect}", states.new));
}

/// Whether the Deployment gets another pod template; `None` if one side gets no Deployment.
fn has_other_pods(fleets: Fleets<'_>, links: Pair<&ManagedLink>) -> Option<bool> {
    let objects = |fleet: &Fleet<'_>, link: &ManagedLink, secret| {
        let settings =
            link.workload_settings(|side| Some(fleet.link_cluster(link, side)?.grants.workloads.clone()));
        let live = WorkerObjects { secret, settings, ..WorkerObjects::default() };
        let runtime = Runtime { image: "ottla", upgrades: false, image_pull_secrets: &[] };
        link.worker_objects(
            "link",
            Side::BOTH.map(|side| link_connection(fleet, link, side)),
            &live,
            &runtime,
        )
        .ok()
    };

    // The Secret comes first, and has the key of the revision. The Deployment comes last.
    let old = objects(fleets.old, links.old, None)?;
    let new = objects(fleets.new, links.new, old.first().cloned())?;
    let templates =
        Pair { old, new }.and_then(|objects| Some(objects.last()?.to_json()["spec"]["template"].take()))?;
    Some(templates.differs())
}

fn link_connection(fleet: &Fleet<'_>, link: &ManagedLink, side: Side) -> Connection {
    let access = fleet
        .link_cluster(link, side)
        .and_then(|cluster| link.access(side, &cluster.for_users, &cluster.grants, None).ok());
    let access = access.map(|access| json!([client_view(&access.listener.spec), access.grant]));
    let external = fleet
        .link_cluster(link, side)
        .and_then(|cluster| Some(cluster.grants.external.as_ref()?.spec.connection()));

    Connection {
        endpoint: Endpoint { bootstrap_servers: format!("{side}:9092"), ..Endpoint::default() },
        files: [(side.to_string(), json!([link.spec.side(side), access, external]).to_string().into_bytes())]
            .into(),
    }
}

pub(super) fn connect_update(fleets: Fleets<'_>, entries: Pair<&Entry>, lines: &mut Lines<'_>) {
    let Some(connects) = entries.and_then(Entry::connect) else { return };
    let sides = fleets.zip(connects.as_ref());
    let restarting_count = connects.old.spec.replicas.min(connects.new.spec.replicas);
    if restarting_count == 0 || lines.has_reason(Reason::Moved.name()) {
        return;
    }

    let specs = sides.map(|(fleet, connect)| {
        let for_cluster = fleet
            .cluster_for(entries.new)
            .map(|cluster| cluster.grants.workloads.clone())
            .unwrap_or_default();
        json!(connect.with_inherited_metadata(&connect.workload_settings(&for_cluster)).revised_spec())
    });
    let fields =
        [&specs.old, &specs.new].into_iter().filter_map(Value::as_object).flat_map(|spec| spec.keys());
    let mut causes: BTreeSet<String> =
        fields.filter(|field| specs.old[field] != specs.new[field]).cloned().collect();

    if connects.new.request.is_some() && connects.new.request != connects.old.request {
        causes.insert("the restart annotation".to_owned());
    }
    let addresses =
        fleets.map(|fleet| fleet.external_for(entries.new).map(|cluster| &cluster.spec.bootstrap_servers));
    if addresses.differs()
        || sides.map(|(fleet, connect)| connect_connection(fleet, entries.new, connect)).differs()
    {
        causes.insert("their listener or credentials".to_owned());
    }
    causes.extend(
        fleets
            .changed_secrets(entries.new, &connects.new.spec.secrets)
            .iter()
            .map(|name| format!("Secret '{name}'")),
    );

    if !causes.is_empty() {
        lines.add(
            Reason::PodsRestart,
            "",
            format!("{restarting_count} worker(s) restart one at a time: {} changed", listed(causes)),
        );
    }
}

/// What the workers' client settings follow from, as far as the fleet has it.
fn connect_connection(fleet: &Fleet<'_>, entry: &Entry, connect: &ManagedConnect) -> Option<Value> {
    let cluster = fleet.cluster_for(entry);
    let Some(name) = &connect.spec.user else {
        let listeners =
            Vec::from_iter(cluster?.for_users.listeners.iter().map(|listener| listener.spec.clone()));
        return plan::rules::peers::anonymous_listener(&listeners).map(client_view);
    };

    let user = fleet.get(&entry.neighbour(Kind::User, name))?.user()?;
    let listener = cluster
        .and_then(|cluster| cluster.for_users.listener_of(&user).ok()?)
        .map(|listener| client_view(&listener.spec));
    let password = user.spec.password_ref().and_then(|source| {
        let secret = &fleet.get(&entry.neighbour(Kind::Secret, &source.name))?.object;
        Some([&secret["data"][&source.key], &secret["stringData"][&source.key]])
    });
    Some(json!([listener, user.spec.authentication_type(), user.spec.password_ref(), password, user.request]))
}

/// The fields of a listener that reach the settings of its clients.
fn client_view(listener: &Listener) -> Value {
    let issuer = listener.certificate.as_ref().filter(|_| !listener.uses_listener_ca());
    let issuer = issuer.map(|certificate| (&certificate.secret_name, &certificate.issuer_ref));
    json!([
        listener.kind,
        listener.given_bootstrap_host(),
        listener.bootstrap_port(),
        listener.tls,
        listener.authentication_type(),
        issuer
    ])
}
