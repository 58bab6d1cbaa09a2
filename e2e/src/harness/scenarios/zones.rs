//! The settings for zones that need no bucket: on the large cluster, and the checks of their effects.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::replicated::{CLUSTER, TOPIC, change};
use super::writer::while_writing;
use crate::harness::lab::Lab;
use crate::harness::lab::resources::patch;
use crate::harness::wait::eventually;

/// Runs `ottla` with these words against one cluster, and returns its standard output.
pub type Admin<'a> = &'a dyn Fn(&str) -> Result<String>;

/// Two of the large cluster's three brokers are in the other rack.
const ZONE: &str = "north";

pub fn switched_on(lab: &Lab) -> Result<()> {
    let ottla = |words: &str| on_large_cluster(lab, words);
    while_writing(lab, || {
        change(lab, json!({"rack": {"clientZones": {}}}))?;
        lab.wait(&format!("kafkacluster/{CLUSTER}"), "condition=ClientZonesReady")?;
        ensure!(has_client_zones(&ottla)?, "the brokers have no ottla.client.zones");

        set_leader_zone(lab, Some(ZONE))?;
        elect_leaders_in(ZONE, TOPIC, &ottla)
    })
}

/// Follows "Going back" in `docs/concepts/zones.md`.
pub fn switched_off(lab: &Lab) -> Result<()> {
    let ottla = |words: &str| on_large_cluster(lab, words);
    while_writing(lab, || {
        change(lab, json!({"rack": {"clientZones": null}}))?;
        set_leader_zone(lab, None)?;
        wait_until_removed(&[TOPIC], &ottla)
    })
}

fn on_large_cluster(lab: &Lab, words: &str) -> Result<String> {
    Ok(lab.ottla(CLUSTER, &Vec::from_iter(words.split(' ')), "")?.stdout)
}

fn set_leader_zone(lab: &Lab, zone: Option<&str>) -> Result<()> {
    let resource = format!("kafkatopic/{TOPIC}");
    patch(lab, &resource, &json!({"config": {"ottla.leader.zone": zone}}))?;
    lab.wait_ready(&resource)
}

/// Elects the preferred leaders of a topic, until all of them are brokers of this zone.
pub fn elect_leaders_in(zone: &str, topic: &str, ottla: Admin) -> Result<()> {
    let nodes: Value = serde_json::from_str(&ottla("nodes list -o=json")?)?;
    let nodes = nodes["items"].as_array().context("there is no list of nodes")?;
    let in_zone = Vec::from_iter(nodes.iter().filter(|node| node["rack"] == zone).map(|node| &node["node"]));

    eventually(&format!("the leaders of {topic} to be in {zone}"), || {
        ottla(&format!("elect {topic}"))?;
        let described: Value = serde_json::from_str(&ottla(&format!("topics describe {topic} -o=json"))?)?;
        let partitions = described["items"][0]["partitions"].as_array().context("it has no partitions")?;

        let elsewhere = partitions.iter().find(|partition| !in_zone.contains(&&partition["leader"]));
        ensure!(
            elsewhere.is_none(),
            "the zone has the brokers {in_zone:?}, and a partition is {elsewhere:?}"
        );
        Ok(())
    })
}

/// Waits until the operator has deleted the settings for zones from the broker defaults and from these topics.
pub fn wait_until_removed(topics: &[&str], ottla: Admin) -> Result<()> {
    eventually("the settings for zones to be deleted", || {
        ensure!(!has_client_zones(ottla)?, "the brokers still have ottla.client.zones");
        for topic in topics {
            let configs = ottla(&format!("configs describe topic {topic}"))?;
            let is_left = configs.contains("ottla.transport") || configs.contains("ottla.leader.zone");
            ensure!(!is_left, "{topic} still has these configs:\n{configs}");
        }
        Ok(())
    })
}

fn has_client_zones(ottla: Admin) -> Result<bool> {
    Ok(ottla("configs describe broker default")?.contains("ottla.client.zones"))
}
