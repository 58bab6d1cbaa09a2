//! The flags whose value decides what they become. Each function returns false for a value that it does not convert.

use jiff::{Span, SpanRelativeTo};

use super::is_among;
use super::line::Line;

pub(super) fn zookeeper(line: &mut Line, addresses: &str) -> bool {
    let host =
        addresses.split([':', ',', '/']).next().filter(|host| !host.is_empty() && !host.starts_with('['));
    line.push(["--bootstrap-server", &format!("{}:9092", host.unwrap_or("HOST"))]);
    line.remark("there is no ZooKeeper, so check that the address is a broker's");
    true
}

pub(super) fn added_partitions(line: &mut Line, _: &str) -> bool {
    line.placeholder("--partitions", "TOTAL", "it takes the new total, not the number to add");
    true
}

/// The offsets for Kafka's special timestamps are always shown.
pub(super) fn special_time(_: &mut Line, time: &str) -> bool {
    is_among("-1 -2 latest earliest", time)
}

/// `a:0,b:1`, where a comma separates topics.
pub(super) fn topic_partitions(line: &mut Line, list: &str) -> bool {
    line.names.extend(list.split(',').map(str::to_owned));
    true
}

pub(super) fn trim_offset(line: &mut Line, offset: &str) -> bool {
    match offset.strip_prefix('@') {
        Some(time) => line.push(["--before-time", time]),
        None if is_among("end -1", offset) => line.switch("--all"),
        None if offset.parse::<u64>().is_ok() => line.push(["--before-offset", offset]),
        None => return false,
    }
    true
}

pub(super) fn offset_file(line: &mut Line, _: &str) -> bool {
    line.names.push("TOPIC:PARTITION".to_owned());
    line.placeholder("--before-offset", "OFFSET", "it takes the partition and the offset instead of a file");
    true
}

pub(super) fn acks(line: &mut Line, acks: &str) -> bool {
    let is_known = is_among("-1 all 0 1", acks);
    if is_known {
        line.push(["--acks", if acks == "-1" { "all" } else { acks }]);
    }
    is_known
}

pub(super) fn codec(line: &mut Line, codec: &str) -> bool {
    line.push(["--compression", if codec.is_empty() { "gzip" } else { codec }]);
    true
}

/// Ottla's `-k` is the key separator.
pub(super) fn rpk_key(line: &mut Line, key: &str) -> bool {
    if line.is_rpk {
        line.push(["--key", key]);
    }
    line.is_rpk
}

/// `key:value`.
pub(super) fn rpk_header(line: &mut Line, header: &str) -> bool {
    let is_rpks = line.is_rpk && header.contains(':') && !header.contains('=');
    if is_rpks {
        line.push(["--header", &header.replacen(':', "=", 1)]);
    }
    is_rpks
}

/// Ottla's `-t` is the timeout.
pub(super) fn kcat_topic(line: &mut Line, topic: &str) -> bool {
    let is_topic = line.names.is_empty() && !topic.is_empty() && crate::time::parse_duration(topic).is_err();
    line.names.extend(is_topic.then(|| topic.to_owned()));
    is_topic
}

/// The offsets of rpk and kcat. Ottla's `-o` is the output format.
pub(super) fn start_offset(line: &mut Line, range: &str) -> bool {
    let (start, stops_at_end) = range.strip_suffix(":end").map_or((range, false), |start| (start, true));
    match start.strip_prefix("s@").or(start.strip_prefix('@')) {
        Some(time) => line.push(["--from-time", time]),
        None if is_among("start oldest beginning", start) || start.is_empty() && stops_at_end => {
            line.switch("--from-beginning")
        }
        None if is_among("end newest", start) => line.push(["--offset", "latest"]),
        None if start.parse::<i64>().is_ok() && !start.starts_with('+') => line.push(["--offset", start]),
        None => return false,
    }
    if stops_at_end {
        line.switch("--exit-at-end");
    }
    true
}

pub(super) fn isolation_level(line: &mut Line, level: &str) -> bool {
    if level == "read_committed" {
        line.switch("--read-committed");
    }
    is_among("read_committed read_uncommitted", level)
}

pub(super) fn formatter(_: &mut Line, class: &str) -> bool {
    class.ends_with(".DefaultMessageFormatter")
}

/// Without a value, Kafka's flag adds a column that Ottla always has.
pub(super) fn group_column(_: &mut Line, filter: &str) -> bool {
    filter.is_empty()
}

pub(super) fn seek_target(line: &mut Line, target: &str) -> bool {
    match target {
        "" => return false,
        "start" => line.switch("--to-earliest"),
        "end" => line.switch("--to-latest"),
        time => line.push(["--to-datetime", time]),
    }
    true
}

pub(super) fn seek_topics(line: &mut Line, topics: &str) -> bool {
    topics.split(',').for_each(|topic| line.push(["--topic", topic]));
    true
}

/// An ISO 8601 duration, such as `PT1H30M`.
pub(super) fn by_duration(line: &mut Line, duration: &str) -> bool {
    let duration =
        duration.parse().and_then(|span: Span| span.to_duration(SpanRelativeTo::days_are_24_hours()));
    let duration = duration.ok().filter(|duration| !duration.is_negative());
    duration
        .inspect(|duration| line.push(["--to-datetime", &format!("-{duration:#}").replace(' ', "")]))
        .is_some()
}

pub(super) fn host(line: &mut Line, host: &str) -> bool {
    if host != "*" {
        line.push(["--host", host]);
    }
    true
}

pub(super) fn pattern_type(line: &mut Line, pattern: &str) -> bool {
    match (line.path.as_str(), pattern.to_lowercase().as_str()) {
        ("acls list", _) | (_, "literal") => {}
        (_, "prefixed") => line.switch("--prefix"),
        _ => return false,
    }
    true
}

/// The password is left out, so that it is not printed.
pub(super) fn password(_: &mut Line, _: &str) -> bool {
    true
}

pub(super) fn election_type(line: &mut Line, kind: &str) -> bool {
    if kind.eq_ignore_ascii_case("unclean") {
        line.switch("--unclean");
        line.remark("it only lists the partitions unless you add --accept-data-loss");
    }
    is_among("unclean preferred", &kind.to_lowercase())
}

/// `kafka-features disable` names a feature without a level.
pub(super) fn feature(line: &mut Line, feature: &str) -> bool {
    let is_disabled = line.path == "features downgrade" && !feature.contains('=');
    line.names.push(if is_disabled { format!("{feature}=0") } else { feature.to_owned() });
    true
}

pub(super) fn release(line: &mut Line, release: &str) -> bool {
    line.names.push(format!("metadata.version={release}"));
    line.remark("other features change only if you name them");
    true
}
