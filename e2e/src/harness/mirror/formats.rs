//! Reads the internal topics of a link in mode `MirrorMaker2` with MirrorMaker 2's classes.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use crate::harness::mirror::clients::Clients;
use crate::harness::wait::eventually;

/// Checks that there are offset syncs of partition 0 on the target, and that each names the same record on both sides.
pub fn check_syncs(clients: &mut Clients, source: &str, target: &str, topic: &str) -> Result<()> {
    let syncs = eventually("an offset sync", || {
        let mut syncs = decode(clients, target, "mm2-offset-syncs.a.internal", "sync")?;
        syncs.retain(|sync| sync[0] == format!("{topic}-0"));
        ensure!(!syncs.is_empty(), "there is none of {topic}-0");
        Ok(syncs)
    })?;

    let sides = [clients.read(source, topic)?, clients.read(target, &format!("a.{topic}"))?];
    for sync in syncs {
        let [original, copy] = [0, 1].map(|side| {
            let record =
                sides[side].iter().find(|record| record.partition == 0 && sync[side + 1] == record.offset);
            record.map(|record| &record.content)
        });
        ensure!(original.is_some() && original == copy, "the sync {sync} pairs {original:?} with {copy:?}");
    }
    Ok(())
}

pub fn decode(clients: &mut Clients, bootstrap: &str, topic: &str, format: &str) -> Result<Vec<Value>> {
    clients.call("decode", bootstrap, json!({"topic": topic, "format": format}))
}
