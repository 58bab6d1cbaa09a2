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
    let is_topic =
        line.names.is_empty() && !topic.is_empty() && crate::terminal::time::parse_duration(topic).is_err();
    line.names.extend(is_topic.then(|| topic.to_owned()));
    is_topic
}

/// The offsets of rpk and kcat: `START`, `START:END`, and both as times after `@`. Ottla's `-o` is the output format.
pub(super) fn start_offset(line: &mut Line, range: &str) -> bool {
    let times = range.strip_prefix("s@").or(range.strip_prefix('@'));
    let (start, end) = times.map_or_else(|| range.split_once(':').unwrap_or((range, "")), split_times);
    let is_offset = |text: &str| text.parse::<i64>().is_ok() && !text.starts_with('+');
    let mut is_known = true;
    match start {
        "" if !end.is_empty() => line.switch("--from-beginning"),
        _ if times.is_some() && is_time(start) => line.push(["--from-time", start]),
        "start" | "oldest" | "beginning" | "+0" => line.switch("--from-beginning"),
        "end" | "newest" => line.push(["--offset", "latest"]),
        _ if times.is_none() && is_offset(start) => line.push(["--offset", start]),
        // Ottla's own values, and its users' mistakes.
        _ if range.is_empty() || is_among("text json jsonl earliest latest", range) => return false,
        _ if !line.is_rpk && !range.contains(['@', '+']) => return false,
        _ => is_known = false,
    }

    line.has_start = true;
    let range = local::shell::quote(range);
    if !is_known {
        line.unsupported.push(format!("the position {range}"));
        line.remark("it starts at --offset N, at --offset -N before the end, or at --from-time");
    } else if end == "end" {
        line.switch("--exit-at-end");
    } else if !end.is_empty() {
        line.unsupported.push(format!("the end of the range {range}"));
        line.remark("it stops with --max-messages or --exit-at-end");
    }
    true
}

/// Splits `START:END`, where a time of day has colons of its own and ends in `Z`.
fn split_times(times: &str) -> (&str, &str) {
    match times.split_once(':') {
        Some((start, end)) if !start.contains('T') => (start, end),
        _ => match times.find("Z:") {
            Some(position) => (&times[..=position], &times[position + 2..]),
            None => times.strip_suffix(":end").map_or((times, ""), |start| (start, "end")),
        },
    }
}

/// Whether `text` has the form of a Unix time, a date, or a duration before now.
fn is_time(text: &str) -> bool {
    match text.strip_prefix('-') {
        Some(ago) => ago.parse::<u64>().is_err() && crate::terminal::time::parse_duration(ago).is_ok(),
        None => text.split('-').next().is_some_and(|number| number.parse::<u64>().is_ok()),
    }
}

/// rpk's formats with one record a line: a value, or a key and a value with text between them.
pub(super) fn record_format(line: &mut Line, format: &str) -> bool {
    line.has_format = true;
    let is_consume = line.path == "consume";
    if is_consume && format == "json" {
        line.push(["-o", "jsonl"]);
        return true;
    }
    if is_consume {
        let is_valid = format.parse::<crate::terminal::template::Template>().is_ok();
        if is_valid {
            line.push(["--format", format]);
        }
        return is_valid;
    }

    let Some(before_value) = format.strip_suffix(r"%v\n").or(format.strip_suffix("%v\n")) else {
        return false;
    };

    let is_text =
        |text: &&str| !text.is_empty() && !text.contains(['%', '{', '}', '\n']) && !text.contains(r"\n");
    match before_value.strip_prefix("%k").filter(is_text) {
        Some(separator) => line.push(["--key-separator", separator]),
        None => return before_value.is_empty(),
    }
    true
}

/// `client-id=shop`.
pub(super) fn quota_entity(line: &mut Line, entity: &str) -> bool {
    let entity = entity.split_once('=').filter(|(kind, _)| is_among("user client-id", kind));
    entity.inspect(|(kind, name)| line.push([&format!("--{kind}"), name])).is_some()
}

pub(super) fn default_quota_entity(line: &mut Line, kind: &str) -> bool {
    let is_known = is_among("user client-id", kind);
    if is_known {
        line.switch(&format!("--default-{kind}"));
    }
    is_known
}

/// rpk's assignment is left out, because Ottla reads it from a file.
pub(super) fn moved_partition(line: &mut Line, _: &str) -> bool {
    line.is_rpk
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
