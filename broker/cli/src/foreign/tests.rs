use super::*;

fn explained(typed: &str) -> Option<Failure> {
    let arguments: Vec<String> = typed.split(' ').map(str::to_owned).collect();
    let line = ["ottla"].into_iter().chain(typed.split(' '));
    assert!(crate::Cli::command().try_get_matches_from(line).is_err(), "{typed} is valid");
    explain(&arguments)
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
topic produce t -k a -H b:c => produce t --key a --header b=c
topic alter-config t --set a=1 --delete b => topics alter t --config a=1 --delete-config b
topic add-partitions t --num 2 => topics alter t --partitions TOTAL
topic trim-prefix t -o 5 -p 0 => topics delete-records t:0 --before-offset 5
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
        ("groups --delete-offsets --group g", "needs one of these commands"),
    ] {
        let Failure { message, next, .. } = explained(typed).unwrap();
        assert!(message.contains(named) && next.ends_with(" --help"), "{typed}: {message}; {next}");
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
