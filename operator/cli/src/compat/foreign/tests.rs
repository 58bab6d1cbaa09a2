use clap::CommandFactory;

use super::*;

fn explained(typed: &str) -> Option<CommandError> {
    let arguments: Vec<String> = typed.split(' ').map(str::to_owned).collect();
    let line = ["ottla"].into_iter().chain(typed.split(' '));
    assert!(crate::Cli::command().try_get_matches_from(line).is_err(), "{typed} is valid");
    explain(&arguments, crate::Cli::command())
}

/// Each line is what is typed, and the hint without `ottla`.
const FORMS: &str = r"
topics --bootstrap-server b:1 --topic t --create --partitions 3 => topics create t --partitions 3 --bootstrap-server b:1
topics create --topic=t --dry-run => topics create t --validate-only
kafka-topics.sh --zookeeper zk:2181/kafka --list => topics list --bootstrap-server zk:9092
topics --describe --under-replicated-partitions => topics describe --under-replicated
-b b:1 topics list => topics list -b b:1
produce --broker-list b:1 --topic t --producer.config f => produce t --command-config f --bootstrap-server b:1
produce t --property key.separator=; --property parse.key=true => produce t --key-separator ';'
produce --topic t --property parse.key=true --producer-property acks=-1 => produce t --acks all --key-separator '\t'
console-consumer --topic t --from-beginning --property print.key=true => consume t --from-beginning --keys
consume t --timeout-ms 500 --isolation-level read_committed => consume t --timeout 500ms --read-committed
consume -t t -o beginning -e => consume t --from-beginning -e
consumer-groups --list --state => groups list
groups --describe --group a$b --members => groups describe 'a$b' --members
groups reset-offsets g --to-earliest --dry-run --topic t => groups reset-offsets g --to-earliest --topic t
groups --group g --reset-offsets --all-topics --by-duration P1DT30M --execute => groups reset-offsets g --all-topics --to-datetime -24h30m --execute
groups --reset-offsets --group g --topic t --shift-by -2 => groups reset-offsets g --topic t --shift-by -2
configs --entity-type topics --entity-name t --alter --add-config a=1,b=[x,y] => configs set topic t a=1 b=x,y
configs set topic t --add-config a=1 => configs set topic t a=1
configs --alter --broker-defaults --delete-config a,b => configs delete broker default a b
configs describe --topic t --all => configs describe topic t --all
configs --alter --user u --client-defaults --add-config producer_byte_rate=1 => quotas set producer_byte_rate=1 --user u --default-client-id
configs --alter --entity-type users --entity-name u --add-config SCRAM-SHA-256=[password=x] => users set u --mechanism scram-sha-256
acls --add --allow-principal User:* --operation Read --topic t --resource-pattern-type prefixed => acls add --allow 'User:*' --operation Read --topic t --prefix
get-offsets --topic t --partitions 0,1 --time -1 => topics offsets t:0,1
delete-records --offset-json-file f => topics delete-records TOPIC:PARTITION --before-offset OFFSET
reassign-partitions --generate --topics-to-move-json-file f --broker-list 1,2 => reassign plan --topics-to-move-json-file f --onto 1,2
leader-election --election-type PREFERRED --topic t --partition 0 => elect t:0
features --bootstrap-server b:1 disable --feature group.version => features downgrade group.version=0 --bootstrap-server b:1
metadata-quorum describe --status => quorum describe
dump-log --files a,b --print-data-log --deep-iteration => dump-log a b --records
topic create t -p3 -r 1 --brokers b:1 => topics create t -p3 -r 1 --bootstrap-server b:1
topic list -X brokers=b:1 => topics list --bootstrap-server b:1
topic consume t -n 1 => consume t -n 1 --from-beginning
topic consume t -o -5:end => consume t --offset -5 --exit-at-end
topic consume t -o 2: => consume t --offset 2
topic consume t -o :end => consume t --from-beginning --exit-at-end
topic consume t -o -5 => consume t --offset -5
topic consume t -o start => consume t --from-beginning
topic consume t -o end => consume t --offset latest
topic consume t -o end -g g => consume t -g g
topic consume t -o @1795370400000 => consume t --from-time 1795370400000
topic consume t -o @-1h: => consume t --from-time -1h
topic consume t -o @:end => consume t --from-beginning --exit-at-end
topic consume t -o @2026-11-22T18:00:00Z:end => consume t --from-time 2026-11-22T18:00:00Z --exit-at-end
topic consume t -f %k=%v\n => consume t --format '%k=%v\n' --from-beginning
topic describe t -p => topics offsets t
topic describe --print-partitions t => topics offsets t
topic produce t -f %k:%v\n => produce t --key-separator :
topic produce t --format %v\n => produce t
cluster quotas alter --add producer_byte_rate=1 --name client-id=c => quotas set producer_byte_rate=1 --client-id c
cluster quotas alter --delete producer_byte_rate --default user => quotas remove producer_byte_rate --default-user
cluster partitions move t -p 0:1,2 => reassign execute FILE
topic produce t -k a -H b:c => produce t --key a --header b=c
topic alter-config t --set a=1 --delete b => topics alter t --config a=1 --delete-config b
topic add-partitions t --num 2 => topics alter t --partitions TOTAL
topic trim-prefix t -o 5 -p 0 => topics delete-records t:0 --before-offset 5
groups --delete-offsets --group g --topic t => groups delete-offsets g --topic t
group offset-delete g -t t:0 => groups delete-offsets g -t t:0
groups delete g --topic=t => groups delete-offsets GROUP --topic TOPIC
group seek g --to start => groups reset-offsets g --to-earliest --all-topics
acl list => acls list
acl user create u -p x => users set u
cluster info => nodes list
cluster health => status
cluster config set log.retention.ms 1 => configs set broker default log.retention.ms=1
topic => topics --help
";

#[test]
fn the_hint_is_the_same_command_in_ottlas_form() {
    for row in FORMS.trim().lines() {
        let (typed, expected) = row.split_once(" => ").unwrap();
        let failure = explained(typed).unwrap_or_else(|| panic!("{typed} is not explained"));
        assert_eq!(failure.next, format!("ottla {expected}"), "{typed}: {}", failure.message);
        assert_eq!(failure.exit, failure::USAGE);
    }
}

#[test]
fn a_command_that_would_do_something_else_is_not_offered() {
    for (typed, named) in [
        ("topics --delete --topic t --dry-run", "no equivalent of --dry-run"),
        ("topic delete -r t", "no equivalent of -r"),
        ("configs --alter --topic t --add-config a=1 --delete-config b", "no equivalent of --delete-config"),
        ("acls --remove --topic t --resource-pattern-type match", "no equivalent of --resource-pattern-type"),
        ("produce t --producer-property linger.ms=5", "no equivalent of the property linger.ms"),
        ("topics --create --partitions 3", "`ottla topics create --partitions 3`, but"),
        ("groups --group g", "needs one of these commands"),
        ("topic consume t -o 2:4", "the rest is `ottla consume t --offset 2`"),
        ("topic consume t -o :4", "no equivalent of the end of the range :4"),
        ("topic consume t -o +2", "the rest is `ottla consume t`"),
        ("topic consume t -o @1h", "no equivalent of the position @1h"),
        ("topic consume t -o @-2h:1h", "the rest is `ottla consume t --from-time -2h`"),
        (
            "topic consume t -o @2026-11-22T18:00:00Z:2026-11-23T18:00:00Z",
            "--from-time 2026-11-22T18:00:00Z`",
        ),
        (r"topic produce t -f %p:%k:%v\n", "no equivalent of -f"),
    ] {
        let CommandError { message, next, .. } = explained(typed).unwrap();
        assert!(message.contains(named) && next.ends_with(" --help"), "{typed}: {message}; {next}");
    }
}

#[test]
fn what_only_a_script_does_points_to_its_link() {
    for (typed, named, script) in [
        ("topics --delete --topic ord.*", "take no patterns", "kafka-topics"),
        ("topics --list --topic a|b", "take no patterns", "kafka-topics"),
        ("topic delete -r ord.*", "take no patterns", "kafka-topics"),
        ("get-offsets --topic ord.*", "take no patterns", "kafka-get-offsets"),
        ("consume --whitelist ord.*", "take no patterns", "kafka-console-consumer"),
        ("groups --validate-regex a", "--validate-regex", "kafka-consumer-groups"),
        ("groups reset-offsets g --all-topics --to-current", "--to-current", "kafka-consumer-groups"),
        ("topics --describe --topics-with-overrides", "--topics-with-overrides", "kafka-topics"),
        ("topics --list --topic t", "unexpected argument", "kafka-topics"),
        ("configs --alter --topic t --add-config-file f", "--add-config-file", "kafka-configs"),
        ("kafka-server-start.sh f", "starting a node", "kafka-server-start"),
    ] {
        let CommandError { message, next, .. } = explained(typed).unwrap();
        assert!(message.contains(named) && message.contains("ottla install-scripts"), "{typed}: {message}");
        assert!(!message.contains("groups delete"), "{typed}: {message}");
        assert_eq!(next, format!("{script} --help"), "{typed}");
    }
}

#[test]
fn each_row_of_the_docs_shows_its_command_and_flags() {
    let page = include_str!("../../../../../docs/migrate/commands.md");
    let rows: Vec<&str> = page.lines().skip_while(|row| !row.starts_with("| List brokers")).collect();
    assert!(rows.len() > 25);

    for row in rows.into_iter().take_while(|row| row.starts_with('|')) {
        let cells: Vec<&str> = row.split('|').collect();
        for typed in [cells[2], cells[4]].into_iter().filter_map(|cell| cell.split('`').nth(1)) {
            let failure = explained(&typed.replace('\'', "")).unwrap_or_else(|| panic!("{typed}"));
            let text = format!("{} {}", failure.message, failure.next);
            let is_shown = |form: &str| {
                let is_name = |word: &&str| word.starts_with(|first: char| first.is_ascii_lowercase());
                let command: Vec<&str> = form.split(' ').take_while(is_name).collect();
                let has = |flag: &str| text.contains(flag) || text.contains(&format!(" {} ", &flag[1..3]));
                text.contains(&format!("ottla {}", command.join(" ")))
                    && form.split(' ').filter(|word| word.starts_with("--")).all(has)
            };
            assert!(cells[5].split('`').skip(1).step_by(2).any(is_shown), "{typed}: {text}");
            assert!(!text.contains("no equivalent"), "{typed}: {text}");
        }
    }
}

#[test]
fn passwords_are_not_repeated() {
    for typed in [
        "produce --topic t --producer-property sasl.jaas.config=hunter2",
        "topic list -X pass=hunter2 --password hunter2",
        "security user create u --password=hunter2",
        "configs --alter --user u --add-config SCRAM-SHA-512=[iterations=4096,password=hunter2]",
    ] {
        assert!(!format!("{:?}", explained(typed).unwrap()).contains("hunter2"), "{typed}");
    }
}

#[test]
fn ordinary_mistakes_are_left_to_clap() {
    for typed in [
        "nonsense",
        "topics delet t",
        "topics create",
        "topics create t --partitons 3",
        "consume t -o yaml",
        "--x",
        "consume t --offset 3 --group g",
    ] {
        assert!(explained(typed).is_none(), "{typed}");
    }
}
