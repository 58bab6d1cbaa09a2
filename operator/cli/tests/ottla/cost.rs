//! `ottla cost` against real brokers, and the metrics of zones that the chart uses. `admin::cost` tests the arithmetic.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::Stdio;

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

use crate::home::Home;

/// The JSON of a measurement that lasts until `meanwhile` has returned.
fn measure(home: &Home, meanwhile: impl FnOnce()) -> Value {
    let mut cost = home.command("ottla cost --duration 3s -o json").stderr(Stdio::piped()).spawn().unwrap();
    let mut notes = BufReader::new(cost.stderr.take().unwrap()).lines().map(Result::unwrap);
    assert!(notes.any(|line| line.contains("measuring 3 brokers")));

    kill_process(Pid::from_child(&cost), Signal::STOP).unwrap();
    let outcome = catch_unwind(AssertUnwindSafe(meanwhile));
    kill_process(Pid::from_child(&cost), Signal::CONT).unwrap();
    outcome.unwrap();

    serde_json::from_slice(&cost.wait_with_output().unwrap().stdout).unwrap()
}

fn scrape(url: &str) -> String {
    let address = url.trim_start_matches("http://").trim_end_matches("/metrics");
    let mut stream = TcpStream::connect(address).unwrap();
    stream.write_all(b"GET /metrics HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n").unwrap();
    let mut page = String::new();
    stream.read_to_string(&mut page).unwrap();
    page
}

#[test]
fn bytes_between_three_zones_are_priced_by_cause() {
    let home = Home::new();
    let up = home.up("zones");
    let bootstrap = up.text("/bootstrap");
    home.run(&format!("ottla profiles create local --use -b {bootstrap}"), "");
    home.run("ottla topics create doomed", "");
    home.run("ottla topics create orders --partitions 1 --replication-factor 3", "");
    fs::write(home.path("remote.properties"), "client.id=zone=elsewhere").unwrap();

    let estimate = measure(&home, || {
        let produce = format!("ottla produce orders -b {bootstrap} --command-config remote.properties");
        home.run(&produce, &"an order\n".repeat(1000));
        home.run("ottla consume orders --from-beginning --exit-at-end", "");
        home.run("ottla topics delete doomed", "");
    });

    // One leader has counted all three: two followers, and a consumer that crosses in two zones out of three.
    let orders = &estimate["topics"][0];
    assert_eq!(orders["name"], "orders", "{estimate}");
    let [produce, consume, replication] =
        ["produce", "consume", "replication"].map(|cause| orders[cause].as_f64().unwrap());
    assert!((replication / produce - 2.0).abs() < 0.01, "{estimate}");
    assert!((consume / produce - 2.0 / 3.0).abs() < 0.01, "{estimate}");
    assert!(estimate["assumptions"][0].as_str().unwrap().contains("evenly over the 3 zones"), "{estimate}");
    assert!(estimate["unknown"][0].as_str().unwrap().contains("(doomed): deleted"), "{estimate}");

    let text = home.run("ottla cost --duration 1s --disk-price 0", "");
    assert!(text.contains("spec.bucketTransport") && !text.contains("Not measured"), "{text}");

    // The cluster of the stage `monitoring` has no zones, so the chart's metrics of zones are checked here.
    let page = scrape(up.text("/nodes/0/metrics"));
    let dashboard = include_str!("../../../../charts/ottla/dashboards/cluster.json");
    let alerts = include_str!("../../../../charts/ottla/rules/alerts.yaml");
    let words = [dashboard, alerts].into_iter().flat_map(|text| text.split(['(', '{']));
    for name in words.filter(|word| word.starts_with("ottla_transport_") || word.contains("_zone_bytes_")) {
        assert!(page.contains(&format!("\n{name}{{")), "the broker has no series {name}");
    }
}

#[test]
fn without_racks_the_traffic_is_unknown() {
    let home = Home::new();
    let _up = home.quickstart();

    let output = home.output("ottla cost --duration 1s", "");

    let text = String::from_utf8(output.stdout).unwrap();
    assert_eq!(output.status.code(), Some(3), "{text}");
    let replication = text.lines().find(|line| line.contains("replication")).unwrap();
    assert!(replication.ends_with("unknown") && text.contains("no rack is set"), "{text}");
}

#[test]
fn a_bad_price_or_duration_is_refused() {
    let home = Home::new();

    for price in ["-0.02", "-0", "NaN", "inf", "1e308", "0,02", "$0.02"] {
        let errors = home.errors(&format!("ottla cost --cross-zone-price {price}"), 2);
        assert!(errors.contains("a price is a number from 0 to"), "{errors}");
    }
    assert!(home.errors("ottla cost --duration 0", 2).contains("at least 1s"));
}
