//! What each flag of Kafka's scripts and of rpk is in Ottla.

use std::collections::VecDeque;

use super::line::Line;
use super::{is_among, is_flag, properties, split_flag, values};

/// What a flag becomes.
#[derive(Clone, Copy)]
enum To {
    /// Its value is a positional argument.
    Name,
    /// Its value is a list of positional arguments.
    Names,
    /// Its value selects partitions of the named topics.
    Partitions,
    /// This flag, without a value.
    Switch(&'static str),
    /// This flag, with the same value.
    Value(&'static str),
    /// This flag, whose value is a duration. The original is in milliseconds.
    Millis(&'static str),
    /// Nothing, because Ottla behaves like that anyway. It has no value.
    Nothing,
    /// What the function makes of its value, which may be empty. If it returns false, the next rule is tried.
    With(fn(&mut Line, &str) -> bool),
}

use To::{Millis, Name, Names, Nothing, Partitions, Switch, Value, With};

/// The commands, or their first words, separated by commas; the flags; and what they become. The first match counts.
#[rustfmt::skip] // a table: one row a rule
const RULES: &[(&str, &str, To)] = &[
    ("reassign plan", "--broker-list", Value("--onto")),
    ("", "--broker-list --brokers --bootstrap-controller --bootstrap-servers", Value("--bootstrap-server")),
    ("", "--zookeeper", With(values::zookeeper)),
    ("", "--producer.config --consumer.config --admin.config --config-file", Value("--command-config")),
    ("", "-X --command-property --producer-property --consumer-property", With(properties::client)),
    ("topics,produce,consume,elect,transactions producers,transactions find-hanging,transactions abort", "--topic", Name),
    ("topics create", "--replicas", Value("--replication-factor")),
    ("topics create", "--topic-config", Value("--config")),
    ("topics list", "-i", Switch("--internal")),
    ("topics list,topics offsets", "--exclude-internal --exclude-internal-topics", Nothing),
    ("topics describe", "--under-replicated-partitions", Switch("--under-replicated")),
    ("topics describe", "--under-min-isr-partitions", Switch("--under-min-isr")),
    ("topics describe", "--at-min-isr-partitions", Switch("--at-min-isr")),
    ("topics describe", "--unavailable-partitions", Switch("--unavailable")),
    ("topics describe", "-p --print-partitions -c --print-configs -s --print-summary -a --print-all", Nothing),
    ("topics alter", "--set -s --add-config", Value("--config")),
    ("topics alter", "--delete -d", Value("--delete-config")),
    ("topics alter", "--num -n", With(values::added_partitions)),
    ("topics offsets", "--time", With(values::special_time)),
    ("topics offsets", "--topic-partitions", With(values::topic_partitions)),
    ("topics offsets,topics delete-records,elect,transactions", "--partition --partitions -p", Partitions),
    ("topics delete-records", "--offset -o", With(values::trim_offset)),
    ("topics delete-records", "--offset-json-file", With(values::offset_file)),
    ("produce,consume", "--property --reader-property --formatter-property", With(properties::format)),
    ("produce", "--request-required-acks --acks", With(values::acks)),
    ("produce", "--compression-codec", With(values::codec)),
    ("produce", "--sync --allow-auto-topic-creation", Nothing),
    ("produce", "-k", With(values::rpk_key)),
    ("produce", "-H --header", With(values::rpk_header)),
    ("produce", "-t", Name),
    ("produce,consume", "-f --format", With(values::record_format)),
    ("consume", "-t", With(values::kcat_topic)),
    ("consume", "-o --offset", With(values::start_offset)),
    ("consume", "--num -c", Value("--max-messages")),
    ("consume", "--partitions", Value("--partition")),
    ("consume", "--timeout-ms", Millis("--timeout")),
    ("consume", "--isolation-level", With(values::isolation_level)),
    ("consume", "--formatter", With(values::formatter)),
    ("consume", "--new-consumer", Nothing),
    ("groups", "--group", Name),
    ("groups", "--timeout", Millis("--request-timeout")),
    ("groups list", "--state --type", With(values::group_column)),
    ("groups list", "--states -s", Value("--state")),
    ("groups describe", "--all-groups --offsets --state --verbose -s --print-summary -c --print-commits", Nothing),
    ("groups reset-offsets", "--to", With(values::seek_target)),
    ("groups reset-offsets", "--topics", With(values::seek_topics)),
    ("groups reset-offsets", "--by-duration", With(values::by_duration)),
    ("groups reset-offsets", "--allow-new-topics", Nothing),
    ("acls list", "--allow-principal --deny-principal", Value("--principal")),
    ("acls", "--allow-principal", Value("--allow")),
    ("acls", "--deny-principal", Value("--deny")),
    ("acls", "--allow-host --deny-host", With(values::host)),
    ("acls", "--resource-pattern-type", With(values::pattern_type)),
    ("acls", "--force", Nothing),
    ("users set", "-p --password --new-password", With(values::password)),
    ("users", "--new-username", Name),
    ("quotas set", "--add", Names),
    ("quotas set,quotas remove", "--name", With(values::quota_entity)),
    ("quotas set,quotas remove", "--default", With(values::default_quota_entity)),
    ("reassign execute", "-p --partition", With(values::moved_partition)),
    ("nodes unregister", "--id -i", Name),
    ("reassign", "--reassignment-json-file", Name),
    ("elect", "--all-topic-partitions", Switch("--all-topics")),
    ("elect", "--election-type", With(values::election_type)),
    ("quorum describe", "--status --replication --human-readable", Nothing),
    ("quorum remove-controller", "--controller-id -i", Name),
    ("features", "--feature", With(values::feature)),
    ("features", "--metadata --release-version", With(values::release)),
    ("transactions describe", "--transactional-id", Name),
    ("transactions list", "--duration-filter", Millis("--older-than")),
    ("dump-log", "--files", Names),
    ("dump-log", "--print-data-log --deep-iteration", Switch("--records")),
    ("dump-log", "--cluster-metadata-decoder --offsets-decoder --transaction-log-decoder", Switch("--records")),
    ("", "--no-confirm", Nothing),
];

/// Adds `words` to `line`. Returns whether any of them was another tool's flag.
pub(super) fn convert(mut words: VecDeque<String>, line: &mut Line) -> bool {
    let mut is_converted = false;
    while let Some(word) = words.pop_front() {
        if !is_flag(&word) {
            line.names.push(word);
            continue;
        }

        let (flag, attached) = split_flag(&word);
        let following = words.front().filter(|next| attached.is_none() && !is_flag(next)).cloned();
        let value = attached.or(following.as_deref()).unwrap_or_default();
        let path = line.path.clone();
        let is_for_command = |commands: &str| commands.split(',').any(|command| path.starts_with(command));
        let mut rules =
            RULES.iter().filter(|(commands, flags, _)| is_for_command(commands) && is_among(flags, flag));
        let applied = rules.find_map(|(.., to)| apply(*to, value, line)).or_else(|| dry_run(flag, line));
        is_converted |= applied.is_some() && !line.ends_with(flag, value);

        let has_value = applied.unwrap_or_else(|| copy(&word, following.as_deref(), line));
        if has_value && following.is_some() {
            words.pop_front();
        }
    }

    add_defaults(line);
    is_converted
}

/// Whether the flag has a value; `None` if the rule does not apply to this value.
fn apply(to: To, value: &str, line: &mut Line) -> Option<bool> {
    match to {
        Switch(flag) => line.switch(flag),
        Nothing => {}
        With(convert) => convert(line, value).then_some(())?,
        _ if value.is_empty() => return None,
        Name => line.names.push(value.to_owned()),
        Names => line.names.extend(value.split(',').map(str::to_owned)),
        Partitions => line.partitions.push(value.to_owned()),
        Value(flag) => line.push([flag, value]),
        Millis(flag) => line.push([flag, &format!("{}ms", value.parse::<u64>().ok()?)]),
    }
    Some(!matches!(to, Switch(_) | Nothing))
}

/// Like [`apply`], for the flag of a dry run. It does not apply to a command that would make the change.
fn dry_run(flag: &str, line: &mut Line) -> Option<bool> {
    if !is_among("--dry-run --dry", flag) || line.own(flag).is_some() {
        return None;
    }
    if line.own("--validate-only").is_some() {
        line.switch("--validate-only");
    } else if line.own("--execute").is_some() {
        line.remark(DRY_RUN);
    } else {
        line.unsupported.push(flag.to_owned());
    }
    Some(false)
}

const DRY_RUN: &str = "it is a dry run unless you add --execute";

/// Copies one of Ottla's own flags, or records an unknown one. Returns whether it has a value.
fn copy(word: &str, following: Option<&str>, line: &mut Line) -> bool {
    let flag = split_flag(word).0;
    let Some(own) = line.own(flag) else {
        line.unsupported.push(flag.to_owned());
        return true;
    };
    line.push([word]);
    let value = following.filter(|_| own.get_action().takes_values());
    value.inspect(|value| line.push([value])).is_some()
}

/// Spells out the other tool's defaults where Ottla's differ.
fn add_defaults(line: &mut Line) {
    if let (true, separator) = std::mem::take(&mut line.key_parsing) {
        line.push(["--key-separator", separator.as_deref().unwrap_or(r"\t")]);
    }
    if line.own("--execute").is_some() && !line.has_any("--execute") {
        line.remark(DRY_RUN);
    }
    match line.path.as_str() {
        "consume" if line.is_rpk => add_rpk_consume_defaults(line),
        "topics offsets" if line.is_rpk => {
            line.remark("'ottla topics describe' shows the leaders and replicas")
        }
        "reassign execute" if line.is_rpk => {
            line.names = vec!["FILE".to_owned()];
            line.remark(
                "it takes the partitions and their replicas in a file, which 'ottla reassign plan' writes",
            );
        }
        "groups reset-offsets" if line.is_rpk && !line.has_any("--topic -t") => line.switch("--all-topics"),
        "users set" if !line.has_any("--password-file") => {
            line.remark("it reads the password from standard input, or from --password-file")
        }
        "configs set" if line.is_rpk && line.names.len() == 4 && !line.names[2].contains('=') => {
            let pair = line.names.split_off(2).join("=");
            line.names.push(pair);
        }
        "configs describe" if line.is_rpk => line.names.truncate(2),
        _ => {}
    }
}

fn add_rpk_consume_defaults(line: &mut Line) {
    if !line.has_start && !line.has_any("--offset --from-time -B") {
        line.switch("--from-beginning");
    }
    // A group takes no --offset, and starts at the end by default.
    if line.has_any("--group -g") {
        line.remove("--offset", "latest");
    }
    if !line.has_format && !line.has_any("--output -o") {
        line.remark("it prints only the values unless you add -o jsonl");
    }
}
