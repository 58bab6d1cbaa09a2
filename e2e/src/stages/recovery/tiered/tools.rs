//! `ottla remote verify` and `export`.

use std::fs;

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use super::site::{TOPIC, TieredSite, eventually, first_item};
use crate::harness::broker::{CLUSTER_ID, Kind};
use crate::harness::mirror::clients::same;
use crate::harness::mirror::start_broker;

/// The log starts within a compressed batch, and the bucket ends before the markers of two transactions.
pub(super) fn export(site: &mut TieredSite<'_>) -> Result<()> {
    let broker = site.start_with_topic(&[])?;
    let broker = site.restart(broker, &[])?;
    let address = &broker.bootstrap();
    site.clients.call::<i64>(
        "produce",
        address,
        json!({"topic": TOPIC, "count": 50, "settings": {"compression.type": "gzip"}}),
    )?;
    site.clients.produce_transactions(address, TOPIC)?;
    let first_start = site.clients.begin(address, "first", TOPIC, 3)?;
    site.clients.begin(address, "second", TOPIC, 3)?;

    let end = site.clients.begin(address, "open", TOPIC, 3)?;
    site.clients.end("first", true)?;
    site.clients.end("second", false)?;
    site.ottla(&broker, "topics delete-records orders --before-offset 120 --execute")?;
    eventually("the upload", || {
        let found = site.verify(&broker)?;
        ensure!(found["startOffset"] == 120 && found["endOffset"] == end, "{found}");
        Ok(())
    })?;

    // The export aborts "first" although it is committed here: without its marker, the bucket may have only a part of it.
    let (expected, unmarked): (Vec<_>, Vec<_>) =
        site.clients.read(address, TOPIC)?.into_iter().partition(|record| record.offset < first_start);
    ensure!(unmarked.len() == 3, "the source has {unmarked:?} from the first transaction on");

    let source = broker.kill()?;
    for kind in [Kind::Ottla, Kind::Kafka] {
        let target = start_broker(site.context, Kind::Ottla, CLUSTER_ID)?;
        target.create_topic(TOPIC, 1, &[])?;
        site.produce(&target, 1, 100)?;

        let volume = target.stop(&[])?.0;
        let metadata = fs::read_to_string(volume.partition(TOPIC, 0).join("partition.metadata"))?;
        let id = metadata.split_whitespace().last().context("no topic id")?;
        let words = format!(
            "remote export orders -c server.properties --to out --segment-bytes 2KiB --as-topic-id {id} -o json"
        );
        let output = site.run(&source, &words)?.success("export")?;
        ensure!(output.stderr.contains("orders-0: aborted 2 transaction(s)"), "{}", output.stderr);

        let exported = first_item(&output)?;
        ensure!(exported["addedMarkers"] == 2 && exported["segments"].as_u64() > Some(2), "{exported}");
        ensure!(site.run(&source, &words)?.stderr.contains("exists"), "an export was overwritten");

        fs::remove_dir_all(volume.partition(TOPIC, 0))?;
        fs::rename(source.file("out/orders-0"), volume.partition(TOPIC, 0))?;
        let target = volume.start(site.context, kind)?;
        same(&expected, &site.clients.read(&target.bootstrap(), TOPIC)?).context(kind)?;
        ensure!(
            site.clients.produce(&target.bootstrap(), TOPIC, 1)? == end + 2,
            "{kind} does not continue the log"
        );
    }
    Ok(())
}

pub(super) fn corruption(site: &mut TieredSite<'_>) -> Result<()> {
    let broker = site.start_with_topic(&[("ottla.remote.memory.bytes", "2097152")])?;
    // Enough objects for a page.
    site.produce(&broker, 530, 400_000)?;
    site.offload(&broker)?;

    let id = eventually("the deletion of replaced objects", || {
        let found = site.verify(&broker)?;
        ensure!(found["orphans"] == 0, "{found}");
        Ok(found["topicId"].as_str().context("no topic id")?.to_owned())
    })?;
    let volume = broker.kill()?;
    let url = site.store.properties(&site.prefix)?.remove(0).1;
    let folder = std::path::Path::new(url.trim_start_matches("file://")).join(format!("topics/{id}/0"));
    let mut names: Vec<_> =
        fs::read_dir(&folder)?.flatten().map(|it| it.file_name().display().to_string()).collect();
    names.sort();

    let data: Vec<_> = names.iter().filter(|name| name.ends_with(".data")).map(String::as_str).collect();
    let flip = |name: &str, from_end: usize| {
        let mut bytes = fs::read(folder.join(name))?;
        let index = bytes.len() - from_end;
        bytes[index] ^= 1;
        fs::write(folder.join(name), bytes)
    };

    let expect = |corrupt: &[&str], orphans: Option<u64>| {
        let output = site.run(&volume, "remote verify -c server.properties -o json")?;
        let found = first_item(&output)?;
        ensure!(output.status.code() == Some(3) && found["orphans"].as_u64() == orphans, "{found}");
        let problems = found["problems"].as_array().into_iter().flatten();
        same(corrupt, &problems.filter_map(|it| it["key"].as_str()?.rsplit('/').next()).collect::<Vec<_>>())
    };
    fs::rename(folder.join(data[1]), folder.join("orphan"))?;

    // A batch, the footer before the snapshot of two producers, and that snapshot.
    data[2..].iter().zip([5000, 110, 1]).try_for_each(|(name, from_end)| flip(name, from_end))?;
    fs::write(folder.join(data[5]), "")?;
    expect(&data[1..6], Some(1))?;

    let refused = site.run(&volume, "remote export orders -c server.properties --to out")?;
    ensure!(
        refused.stderr.contains(data[1]) && fs::read_dir(volume.file("out"))?.count() == 0,
        "{}",
        refused.text()
    );

    let first_offset = |index: usize| data[index][..20].parse::<i64>();
    for (option, field, offset) in
        [("to", "endOffset", first_offset(1)?), ("from", "startOffset", first_offset(data.len() - 1)?)]
    {
        let words = format!(
            "remote export orders -c server.properties --to {option} --{option}-offset {offset} -o json"
        );
        let exported = first_item(&site.run(&volume, &words)?.success("export")?)?;
        ensure!(exported[field] == offset && exported["sizeBytes"] != 0, "{exported}");
    }

    for name in [names.iter().find(|name| name.ends_with(".page")).context("there is no page")?, "head"] {
        flip(name, 9)?;
        expect(&[name], None)?;
    }

    let refused = site.run(&volume, "remote export orders -c server.properties --to out")?;
    ensure!(refused.stderr.contains("head is corrupt"), "{}", refused.text());
    Ok(())
}

/// The last object is replaced, and retention deletes the first ones.
pub(super) fn live(site: &mut TieredSite<'_>) -> Result<()> {
    let broker = site
        .start_with_topic(&[("ottla.remote.memory.bytes", "2097152"), ("log.retention.bytes", "1000000")])?;
    site.offload(&broker)?;
    for round in 0..25 {
        site.produce(&broker, 20, 5000)?;
        ensure!(site.verify(&broker)?["state"] == "Intact");
        site.ottla(&broker, &format!("remote export orders -c server.properties --to out-{round}"))?;
    }
    Ok(())
}
