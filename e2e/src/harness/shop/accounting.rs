//! Compares the applications' journals with the topics.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use super::applications::{Application, Applications};
use super::commands::{as_user, parse, records};
use super::{INVOICES, MAIN, ORDERS, Shop, Step, TICKS};
use crate::harness::lab::{Lab, text};

pub const CHECKED: Step = ("every acknowledged record is accounted for", |shop| check(shop));

/// How often each order occurs.
type Counts = BTreeMap<String, usize>;

fn count(ids: impl IntoIterator<Item = String>) -> Counts {
    let mut counts = Counts::new();
    ids.into_iter().for_each(|id| *counts.entry(id).or_default() += 1);
    counts
}

fn keys(records: &[Value]) -> Counts {
    count(records.iter().map(|record| text(record, "/key").to_owned()))
}

fn journals(runs: &[Applications], select: fn(&Applications) -> &Application) -> Result<Counts> {
    Ok(count(runs.iter().map(|run| select(run).finished()).collect::<Result<Vec<_>>>()?.concat()))
}

fn compare(what: &str, expected: &Counts, found: &Counts) -> Result<()> {
    let ids = BTreeSet::from_iter(expected.keys().chain(found.keys()));
    let counts = ids.into_iter().map(|id| (id, expected.get(id), found.get(id)));
    let wrong = Vec::from_iter(counts.filter(|(_, expected, found)| expected != found));
    ensure!(
        wrong.is_empty(),
        "{what}: {} orders differ; id, expected, found: {:?}",
        wrong.len(),
        &wrong[..wrong.len().min(10)]
    );
    Ok(())
}

/// The records of a topic, and those that the failback has removed from it.
fn with_saved(shop: &Shop, topic: &str) -> Result<Vec<Value>> {
    let mut all = records(shop.lab, MAIN, topic)?;
    // The saved records start before the failover if a transaction spans it.
    let mut saved = parse(shop.saved.get(topic).map_or("", String::as_str))?;
    saved.retain(|record| !all.contains(record));
    all.extend(saved);
    Ok(all)
}

/// Checks the cluster `main` while the applications and the connector are stopped.
pub fn check(shop: &Shop) -> Result<()> {
    let lab = shop.lab;
    let runs = &shop.runs;
    let ordered = journals(runs, |run| &run.ordering)?;
    let decode = ["consume", ORDERS, "--from-beginning", "--exit-at-end", "--decode", "-o=jsonl"];
    let orders = parse(&as_user(lab, MAIN, &decode, "")?)?;
    compare(ORDERS, &ordered, &keys(&orders))?;
    let unreadable = orders.iter().find(|order| order["value"]["id"] != order["key"]);
    ensure!(unreadable.is_none(), "the registry's schema does not decode {unreadable:?}");

    let billed = journals(runs, |run| &run.billing)?;
    compare(INVOICES, &billed, &keys(&with_saved(shop, INVOICES)?))?;
    // Only the failover may repeat orders.
    let (earlier, later) = runs.split_at(shop.runs_before_failover.unwrap_or(runs.len()));
    let first = journals(earlier, |run| &run.ordering)?;
    let mut repeated = journals(later, |run| &run.billing)?;
    repeated.retain(|id, _| first.contains_key(id));
    compare("billing", &count(ordered.keys().chain(repeated.keys()).cloned()), &billed)?;
    compare("shipping", &ordered, &count(journals(runs, |run| &run.shipping)?.into_keys()))?;
    let shipped_later = journals(&runs[1..], |run| &run.shipping)?;
    let old =
        shop.early_orders.iter().find(|id| repeated.contains_key(*id) || shipped_later.contains_key(*id));
    ensure!(old.is_none(), "a group has gone back to {old:?}");

    let ticks = with_saved(shop, TICKS)?;
    let ticks: BTreeSet<u64> =
        ticks.iter().map(|tick| text(tick, "/value").parse()).collect::<Result<_, _>>()?;
    let last = shop.committed_tick()?.max(*ticks.last().context("the connector has written nothing")?);
    let missing = (0..=last).find(|tick| !ticks.contains(tick));
    ensure!(missing.is_none(), "of the connector's ticks up to {last}, {missing:?} is missing");
    println!(
        "         {} orders, {} of them billed again; {} ticks",
        ordered.len(),
        repeated.len(),
        ticks.len()
    );
    Ok(())
}

/// Checks that another cluster has the records of `main`, at the same offsets.
pub fn check_copy(lab: &Lab, cluster: &str) -> Result<()> {
    for topic in [ORDERS, INVOICES, TICKS, "_schemas"] {
        let original = records(lab, MAIN, topic)?;
        let copy = records(lab, cluster, topic)?;
        ensure!(
            copy == original,
            "{topic}: its {} records differ from the original's {}",
            copy.len(),
            original.len()
        );
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lost_repeated_or_unknown_order_is_named() {
        let counts = |ids: &str| count(ids.split(' ').map(str::to_owned));
        compare("orders", &counts("a b"), &counts("b a")).unwrap();
        for (found, named) in [
            ("a", r#"("b", Some(1), None)"#),
            ("a b b", r#"("b", Some(1), Some(2))"#),
            ("a b c", r#"("c", None, Some(1))"#),
        ] {
            let error = compare("orders", &counts("a b"), &counts(found)).unwrap_err().to_string();
            assert!(error.contains(named), "{error}");
        }
    }
}
