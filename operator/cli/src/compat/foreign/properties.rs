//! The `KEY=VALUE` properties of Kafka's console producer and consumer, and the `-X` options of rpk and kcat.

use super::line::Line;
use super::values;

/// A property of the record format: `--property`.
pub(super) fn format(line: &mut Line, property: &str) -> bool {
    let Some((key, value)) = property.split_once('=') else { return false };
    let is_true = value.trim().eq_ignore_ascii_case("true");
    match (line.path.as_str(), key) {
        ("produce", "parse.key") => line.key_parsing.0 = is_true,
        ("produce", "key.separator") => {
            line.key_parsing.1 = Some(value.to_owned());
            line.remark("--key-separator stands for both parse.key=true and key.separator");
        }
        ("produce", "null.marker") => line.push(["--null-marker", value]),
        ("consume", "print.key") if is_true => line.switch("--keys"),
        ("consume", "print.headers") if is_true => line.switch("--headers"),
        ("consume", "print.timestamp") if is_true => line.switch("--timestamps"),
        ("consume", "print.offset" | "print.partition") if is_true => line.switch("--offsets"),
        ("consume", "key.separator") => line.push(["--separator", value]),
        // Ottla's defaults.
        (
            "consume",
            "print.key" | "print.headers" | "print.timestamp" | "print.offset" | "print.partition",
        ) => {}
        ("consume", "print.value") if is_true => {}
        ("consume", "key.deserializer" | "value.deserializer") if value.ends_with(".StringDeserializer") => {}
        _ => return client(line, property),
    }
    true
}

/// A property of the client.
pub(super) fn client(line: &mut Line, property: &str) -> bool {
    let Some((key, value)) = property.split_once('=') else { return false };
    match (line.path.as_str(), key) {
        (_, "bootstrap.servers" | "brokers") => line.push(["--bootstrap-server", value]),
        ("produce", "acks") => line.push(["--acks", if value == "-1" { "all" } else { value }]),
        ("produce", "compression.type") => line.push(["--compression", value]),
        ("produce", "max.request.size") => line.push(["--max-record-bytes", value]),
        ("consume", "group.id") => line.push(["--group", value]),
        ("consume", "auto.offset.reset") if value == "earliest" => line.switch("--from-beginning"),
        ("consume", "auto.offset.reset") if value == "latest" => {}
        ("consume", "isolation.level") => return values::isolation_level(line, value),
        _ => {
            if ["security.", "sasl.", "ssl.", "tls.", "user", "pass", "client.id"]
                .iter()
                .any(|start| key.starts_with(start))
            {
                line.remark(
                    "TLS and SASL are set by the --tls and --sasl options, a profile or --command-config",
                );
            }
            line.unsupported.push(format!("the property {}", local::shell::quote(key)));
        }
    }
    true
}
