//! What `ottla backups list` prints, and that the other commands accept it.

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use super::site::BackupSite;

pub(super) fn listed(site: &mut BackupSite<'_>) -> Result<()> {
    site.spec["config"]["ottla.remote.upload.interval.ms"] = 3_600_000.into();
    let (_cluster, bootstrap) = site.original(1)?;
    let mut points = Vec::new();
    for record_count in [7, 3] {
        site.clients.create(&bootstrap, "again", 1, serde_json::json!({}))?;
        for _ in 0..record_count {
            site.ottla(&format!("produce again -b {bootstrap}"))?;
        }
        points.push(site.item(&format!("backups create -b {bootstrap}"))?);
        site.ottla(&format!("topics delete again --yes -b {bootstrap}"))?;
    }
    site.ottla(&format!("backups create -b {bootstrap}"))?;
    tells_the_topics_apart(site, &points)?;

    let name = points[1]["point"].as_str().context("no name")?;
    let time = points[1]["time"].as_str().context("no time")?;
    site.exits(&format!("backups pin one --point {time} -b {bootstrap}"), 0, name)?;
    site.exits(&format!("backups pin two --point recoverypoint/{name} -b {bootstrap}"), 0, name)?;
    site.exits(&format!("backups list -b {bootstrap}"), 0, "one,two")?;
    for printed in [time, "two", "one,two", &format!("recoverypoint/{name}")] {
        site.exits(&format!("backups describe {printed} --url BUCKET"), 0, name)?;
        site.exits(&format!("backups verify {printed} --url BUCKET"), 0, name)?;
        site.exits(&format!("backups delete {printed} --execute -b {bootstrap}"), 1, "backups unpin one")?;
    }

    for pin in ["one", "two"] {
        site.ottla(&format!("backups unpin {pin} -b {bootstrap}"))?;
    }
    let before = site.ottla("backups list --url BUCKET -o name")?;
    let delete = format!("backups delete {time} --execute -b {bootstrap}");
    site.ottla(&delete)?;
    site.exits(&delete, 1, "no recovery point has exactly")?;

    let after = site.ottla(&format!("backups list -b {bootstrap} -o name"))?;
    ensure!(after == before.replace(&format!("recoverypoint/{name}\n"), ""), "of {before}, {after} is left");
    Ok(())
}

fn tells_the_topics_apart(site: &BackupSite<'_>, points: &[Value]) -> Result<()> {
    const LIST: &str = "backups list --url BUCKET --topic again";
    site.exits(LIST, 0, "2 topics have this name")?;

    let listed: Value = serde_json::from_str(&site.ottla(&format!("{LIST} -o json"))?)?;
    let items = listed["items"].as_array().context("no points")?;
    let find =
        |point: &Value| items.iter().find(|item| item["point"] == point["point"]).context("not listed");
    let first = find(&points[0])?;
    let second = find(&points[1])?;
    ensure!(first["records"] == 7 && second["records"] == 3, "{listed}");
    ensure!(first["topicId"] != second["topicId"], "{listed}");
    Ok(())
}
