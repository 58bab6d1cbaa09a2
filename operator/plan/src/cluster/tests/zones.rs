//! The table of clients' zones, and `spec.bucketTransport`.

use model::zones::CLIENT_ZONES_KEY;

use super::remote::{BUCKET, running, start};
use super::*;

/// A running cluster with a bucket and racks.
fn with_racks() -> World {
    let mut world = running(BUCKET, 1);
    world.facts.cluster.spec.rack = Some(api::from_yaml("{topologyKey: zone}").unwrap());
    world.reconcile();
    start(&mut world, 1);
    world
}

/// The same with `clientZones`, and a Node in zone `a`.
fn detecting() -> World {
    let mut world = with_racks();
    world.facts.cluster.spec.rack = Some(api::from_yaml("{topologyKey: zone, clientZones: {}}").unwrap());
    list_nodes(&mut world, &["a"]);
    world
}

fn list_nodes(world: &mut World, zones: &[&str]) {
    let nodes = zones.iter().enumerate().filter_map(|(index, zone)| {
        let node = json!({"metadata": {"labels": {"zone": zone}}, "spec": {"podCIDRs": [format!("10.4.{index}.0/24")]}});
        NodeNetwork::from_node(&serde_json::from_value(node).unwrap(), "zone")
    });
    world.facts.node_networks = Some(Ok(nodes.collect()));
}

/// Reconciles, and returns the condition and the brokers' table.
fn outcome(world: &mut World) -> String {
    world.reconcile();
    let condition = world.condition("ClientZonesReady").map(|it| format!("{} {}", it.status, it.reason));
    let table = world.facts.configs.as_ref().and_then(|configs| configs.defaults.get(CLIENT_ZONES_KEY));
    format!("{}: {}", condition.as_deref().unwrap_or("-"), table.map_or("-", String::as_str))
}

#[test]
fn the_table_follows_the_nodes_without_a_restart_or_an_approval() {
    let mut world = detecting();
    assert_eq!(outcome(&mut world), "True AsWanted: a=10.4.0.0/24");
    assert_eq!(restarts(&world.plan()), [""; 0]);
    assert_eq!(world.plan().configs, []);

    world.facts.cluster.spec.changes.mode = api::ChangesMode::Approve;
    list_nodes(&mut world, &["a", "b"]);
    assert_eq!(outcome(&mut world), "True AsWanted: a=10.4.0.0/24;b=10.4.1.0/24");
    assert_eq!(world.health(), "True Ready -");

    world.facts.cluster.spec.changes.mode = api::ChangesMode::Automatic;
    world.facts.cluster.spec.rack.as_mut().unwrap().client_zones = None;
    assert_eq!(outcome(&mut world), "-: -");
}

#[test]
fn a_table_that_cannot_be_checked_or_set_stays_and_is_reported() {
    let check = |reason: &str, change: fn(&mut World)| {
        let mut world = detecting();
        world.reconcile();
        list_nodes(&mut world, &["b"]);
        change(&mut world);
        assert_eq!(outcome(&mut world), format!("False {reason}: a=10.4.0.0/24"));
        assert_eq!(world.health(), "True Ready -", "{reason}");
    };

    check("NodesNotListed", |world| world.facts.node_networks = Some(Err("forbidden".to_owned())));
    check("NoClientZones", |world| list_nodes(world, &[""]));
    check("Paused", |world| world.facts.cluster.spec.paused = true);
    check("ClientZonesPending", |world| {
        world.facts.refused_configs.insert(CLIENT_ZONES_KEY.to_owned(), "no".to_owned());
    });

    let mut unreachable = detecting();
    unreachable.reconcile();
    unreachable.facts.configs = None;
    assert_eq!(outcome(&mut unreachable), "False ClientZonesPending: -");
}

#[test]
fn the_bucket_transport_restarts_the_brokers_and_implies_the_table() {
    let mut world = with_racks();
    assert!(!world.template().to_string().contains("transport"));

    world.facts.cluster.spec.bucket_transport = Some(api::BucketTransport::default());
    list_nodes(&mut world, &["a"]);
    assert_eq!(outcome(&mut world), "True AsWanted: a=10.4.0.0/24");
    assert_eq!(restarts(&world.plan()), ["demo-nodes-0: bucket transport"]);
}

#[test]
fn older_brokers_get_neither_and_keep_their_settings() {
    let mut transporting = with_racks();
    transporting.facts.cluster.spec.bucket_transport = Some(api::BucketTransport::default());
    list_nodes(&mut transporting, &["a"]);

    for mut world in [detecting(), transporting] {
        let template = world.template();
        assert!(needs_zones_probe(&world.facts));
        world.facts.configs.as_mut().unwrap().known_keys.insert(CLIENT_ZONES_KEY.to_owned(), None);

        assert_eq!(outcome(&mut world), "False ImageTooOld: -");
        assert_eq!((world.health().as_str(), world.template()), ("False ImageTooOld Stalled", template));

        world.facts.cluster.spec.image = Some("ottla:2".to_owned());
        assert!(!needs_zones_probe(&world.facts));
        assert!(restarts(&world.reconcile())[0].contains("image ottla:2"));
    }
}
