//! What `ottla backups list` prints, and that the other commands accept it.

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use super::lab::Lab;

pub(super) fn listed(lab: &mut Lab<'_>) -> Result<()> {
    lab.spec["config"]["ottla.remote.upload.interval.ms"] = 3_600_000.into();
    let (_cluster, bootstrap) = lab.original(1)?;
    let mut points = Vec::new();
    for record_count in [7, 3] {
        lab.clients.create(&bootstrap, "again", 1, serde_json::json!({}))?;
        for _ in 0..record_count {
            lab.ottla(&format!("produce again -b {bootstrap}"))?;
        }
        points.push(lab.item(&format!("backups create -b {bootstrap}"))?);
        lab.ottla(&format!("topics delete again --yes -b {bootstrap}"))?;
    }
    lab.ottla(&format!("backups create -b {bootstrap}"))?;
    tells_the_topics_apart(lab, &points)?;

    let name = points[1]["point"].as_str().context("no name")?;
    let time = points[1]["time"].as_str().context("no time")?;
    lab.exits(&format!("backups pin one --point {time} -b {bootstrap}"), 0, name)?;
    lab.exits(&format!("backups pin two --point recoverypoint/{name} -b {bootstrap}"), 0, name)?;
    lab.exits(&format!("backups list -b {bootstrap}"), 0, "one,two")?;
    for printed in [time, "two", "one,two", &format!("recoverypoint/{name}")] {
        lab.exits(&format!("backups describe {printed} --url BUCKET"), 0, name)?;
        lab.exits(&format!("backups verify {printed} --url BUCKET"), 0, name)?;
        lab.exits(&format!("backups delete {printed} --execute -b {bootstrap}"), 1, "backups unpin one")?;
    }

    for pin in ["one", "two"] {
        lab.ottla(&format!("backups unpin {pin} -b {bootstrap}"))?;
    }
    let before = lab.ottla("backups list --url BUCKET -o name")?;
    let delete = format!("backups delete {time} --execute -b {bootstrap}");
    lab.ottla(&delete)?;
    lab.exits(&delete, 1, "no recovery point has exactly")?;

    let after = lab.ottla(&format!("backups list -b {bootstrap} -o name"))?;
    ensure!(after == before.replace(&format!("recoverypoint/{name}\n"), ""), "of {before}, {after} is left");
    Ok(())
}

fn tells_the_topics_apart(lab: &Lab<'_>, points: &[Value]) -> Result<()> {
    const LIST: &str = "backups list --url BUCKET --topic again";
    lab.exits(LIST, 0, "2 topics have this name")?;

    let listed: Value = serde_json::from_str(&lab.ottla(&format!("{LIST} -o json"))?)?;
    let items = listed["items"].as_array().context("no points")?;
    let find =
        |point: &Value| items.iter().find(|item| item["point"] == point["point"]).context("not listed");
    let first = find(&points[0])?;
    let second = find(&points[1])?;
    ensure!(first["records"] == 7 && second["records"] == 3, "{listed}");
    ensure!(first["topicId"] != second["topicId"], "{listed}");
    Ok(())
}
