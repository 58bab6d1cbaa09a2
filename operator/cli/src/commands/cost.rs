//! `ottla cost`: measures a cluster, and prints the estimate of `admin::cost`.

use std::time::Duration;

use admin::cost::{Estimate, Item, Measurement, Prices, Reading, estimate};
use admin::terminal::{printable, printable_json};
use clap::Args;
use env::machine::Machine;
use serde_json::{Value, json};

use crate::session::connect::{Connect, GRACE};
use crate::terminal::failure::{CommandError, CommandResult, DIFFERENT, note};
use crate::terminal::output::{self, Row, SummaryFormat, counted};
use crate::terminal::time::parse_duration;

/// The most topics in the text. JSON has all.
const TOPICS_SHOWN_MAX: usize = 10;
/// Keeps every product of a price finite.
const PRICE_MAX: f64 = 1e6;

/// Estimate a cluster's monthly bill for traffic between zones, bucket requests and disks, and what would lower it.
///
/// Measures the running cluster, and extends that to 30 days. It sends no records. Needs Describe on the cluster.
#[derive(Debug, Args)]
#[command(
    after_help = "The default prices are AWS's list prices for us-east-1 (S3 Standard, gp3 volumes) as known in 2025.
They have not been checked since: pass your own. A GB is 10^9 bytes.

Exit code 3: the estimate is too low, because a part of the cluster was not measured.

Examples:
  ottla cost
  ottla cost --duration 10m --cross-zone-price 0.01 -o json"
)]
pub struct Cost {
    #[command(flatten)]
    connect: Connect,
    /// How long to measure
    #[arg(long, value_name = "DURATION", default_value = "1m", value_parser = duration)]
    duration: Duration,
    /// Dollars for a GB that crosses zones, both sides together
    #[arg(long, value_name = "PRICE", default_value = "0.02", value_parser = price, allow_negative_numbers = true)]
    cross_zone_price: f64,
    /// Dollars for 1,000 writes to a bucket
    #[arg(long, value_name = "PRICE", default_value = "0.005", value_parser = price, allow_negative_numbers = true)]
    write_price: f64,
    /// Dollars for 1,000 reads from a bucket
    #[arg(long, value_name = "PRICE", default_value = "0.0004", value_parser = price, allow_negative_numbers = true)]
    read_price: f64,
    /// Dollars for a GB of a volume, for a month
    #[arg(long, value_name = "PRICE", default_value = "0.08", value_parser = price, allow_negative_numbers = true)]
    disk_price: f64,
    /// Output format
    #[arg(short, long, value_enum, default_value_t)]
    output: SummaryFormat,
}

pub async fn run(env: Machine, args: Cost) -> CommandResult {
    let client = args.connect.client(env)?;
    let limit = client.config().deadline + GRACE;
    let prices = Prices {
        cross_zone_gb: args.cross_zone_price,
        thousand_writes: args.write_price,
        thousand_reads: args.read_price,
        disk_gb_month: args.disk_price,
    };

    let first = Reading::take(&client, limit).await?;
    let has_counters = first.brokers.values().any(|broker| broker.traffic.is_ok());
    let waited = if has_counters { args.duration } else { Duration::ZERO };
    let second = if has_counters {
        note(&format!("measuring {} for {waited:?}", counted(first.brokers.len(), "broker")));
        tokio::time::sleep(waited).await;
        Reading::take(&client, limit).await?
    } else {
        first.clone()
    };

    let estimate = estimate(&Measurement::between(&first, second, waited), &prices);
    if estimate.total.is_none() {
        let causes = printable(&estimate.unknown.join("; "));
        return Err(CommandError::new(format!("cannot measure the cluster ({causes})"), ""));
    }

    output::write(&match args.output {
        SummaryFormat::Text => to_text(&estimate, &prices),
        SummaryFormat::Json => printable_json(&format!("{}\n", to_json(&estimate, &prices, waited))),
    })?;
    Ok(if estimate.unknown.is_empty() { 0 } else { DIFFERENT })
}

fn duration(text: &str) -> Result<Duration, String> {
    let duration = parse_duration(text)?;
    if duration < Duration::from_secs(1) {
        return Err("measure for at least 1s".to_owned());
    }
    Ok(duration)
}

fn price(text: &str) -> Result<f64, String> {
    match text.parse::<f64>() {
        Ok(price) if price.is_sign_positive() && price <= PRICE_MAX => Ok(price),
        _ => Err(format!("a price is a number from 0 to {PRICE_MAX}, such as 0.02")),
    }
}

fn to_json(estimate: &Estimate, prices: &Prices, waited: Duration) -> Value {
    let mut document = json!(estimate);
    document["apiVersion"] = json!(output::API_VERSION);
    document["kind"] = json!("CostEstimate");
    document["measuredSeconds"] = json!(waited.as_secs_f64());
    document["prices"] = json!(prices);
    document
}

fn to_text(estimate: &Estimate, prices: &Prices) -> String {
    let mut sections = vec![bill(estimate, prices)];

    if !estimate.topics.is_empty() {
        let rows = estimate.topics.iter().take(TOPICS_SHOWN_MAX).map(|topic| {
            let [produce, consume, replication, total] =
                [topic.produce, topic.consume, topic.replication, topic.total].map(dollars);
            [printable(&topic.name), produce, consume, replication, total]
        });
        sections.push(table(["LARGEST TOPICS", "PRODUCE", "CONSUME", "REPLICATION", "TOTAL"], rows));
    }

    if !estimate.fallbacks.is_empty() {
        let rows =
            estimate.fallbacks.iter().map(|(cause, amount)| [printable(cause), format!("{amount:.1} GB")]);
        sections.push(table(["FALLBACK FROM THE BUCKET", "AMOUNT"], rows));
    }

    if let Some(savings) = &estimate.savings {
        let rows = [
            ("spec.rack.clientZones: {}", savings.client_zones, "the consumers' addresses show their zones"),
            (
                "spec.bucketTransport: {}",
                savings.bucket_transport,
                "all topics set ottla.transport=bucket; its requests are deducted",
            ),
            ("ottla.leader.zone=ZONE", savings.leader_zone, "each topic's producers run in that one zone"),
        ];
        let rows = rows
            .map(|(setting, saving, condition)| [setting.to_owned(), dollars(saving), condition.to_owned()]);
        sections.push(table(["SETTING", "SAVES UP TO", "IF"], rows));
    }

    let mut remarks = "This estimate extends the measured load to 30 days. It leaves out compute, the bucket's storage and \
        protocol overhead.\n"
        .to_owned();
    for (label, lines) in [("Assumed", &estimate.assumptions), ("Not measured", &estimate.unknown)] {
        remarks.extend(lines.iter().map(|line| format!("{label}: {}.\n", printable(line))));
    }
    sections.push(remarks);
    sections.join("\n")
}

fn bill(estimate: &Estimate, prices: &Prices) -> String {
    let unknown = || "unknown".to_owned();
    let gigabytes = |name: &str, item: Option<Item>, price: f64| {
        let amount = item.map_or_else(unknown, |item| format!("{:.1} GB", item.amount));
        [
            name.to_owned(),
            amount,
            format!("${price} a GB"),
            item.map_or_else(unknown, |item| dollars(item.cost)),
        ]
    };
    let requests = |name: &str, item: Option<Item>, price: f64| {
        let amount = item.map_or_else(unknown, |item| format!("{:.0}", item.amount));
        [
            name.to_owned(),
            amount,
            format!("${price} for 1,000"),
            item.map_or_else(unknown, |item| dollars(item.cost)),
        ]
    };

    let bill = &estimate.bill;
    let total_name = if estimate.unknown.is_empty() { "Total" } else { "Total of what was measured" };
    let total = estimate.total.map_or_else(unknown, dollars);
    let rows = [
        gigabytes("Between zones: produce", bill.produce, prices.cross_zone_gb),
        gigabytes("Between zones: consume", bill.consume, prices.cross_zone_gb),
        gigabytes("Between zones: replication", bill.replication, prices.cross_zone_gb),
        requests("Bucket writes", bill.bucket_writes, prices.thousand_writes),
        requests("Bucket reads", bill.bucket_reads, prices.thousand_reads),
        gigabytes("Disks", bill.disks, prices.disk_gb_month),
        [total_name.to_owned(), String::new(), String::new(), total],
    ];
    table(["ESTIMATE FOR 30 DAYS", "AMOUNT", "PRICE", "COST"], rows)
}

fn table<const N: usize>(columns: [&str; N], rows: impl IntoIterator<Item = [String; N]>) -> String {
    let rows =
        rows.into_iter().map(|cells| Row { name: String::new(), cells: cells.into(), json: Value::Null });
    output::table(&columns, &rows.collect::<Vec<_>>(), /* no_headers */ false)
}

fn dollars(amount: f64) -> String {
    let sign = if amount < 0.0 { "-" } else { "" };
    format!("{sign}${:.2}", amount.abs())
}
