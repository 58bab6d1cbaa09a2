//! The command to try after an error of the cluster. Where the error itself says what to change, there is none.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use clap::parser::ValueSource;
use clap::{ArgMatches, Command};
use client::{BrokerError, ClientError, Subject};
use local::shell::quote;
use model::ErrorCode;

/// The command to try after a failure to authenticate.
pub const WITH_PROPERTIES: &str = "ottla topics list --command-config FILE";
const NODES: &str = "ottla nodes list";
const UNHEALTHY: &str = "ottla topics describe --unhealthy";

/// The options by which the command line names its cluster, and their values.
static CONNECTION: OnceLock<Vec<(&str, String)>> = OnceLock::new();
/// Builds the definition of all commands, which says which options the command of a hint accepts.
static COMMANDS: OnceLock<fn() -> Command> = OnceLock::new();
/// Whether this command has found nothing at its bootstrap address, which is on this machine.
static LACKS_LOCAL_CLUSTER: AtomicBool = AtomicBool::new(false);

/// Remembers that nothing listens at the local bootstrap address, so that the hint is to start a cluster.
pub fn remember_missing_local_cluster() {
    LACKS_LOCAL_CLUSTER.store(true, Ordering::Relaxed);
}

/// Remembers the connection options of the command line for [`for_this_cluster`].
pub fn remember_connection(mut matches: &ArgMatches, commands: fn() -> Command) {
    COMMANDS.get_or_init(|| commands);

    while let Some((_, inner)) = matches.subcommand() {
        matches = inner;
    }

    let typed = |(id, option): (&str, &'static str)| {
        let values: Vec<_> = matches.try_get_raw(id).ok()??.map(|value| value.to_string_lossy()).collect();
        (matches.value_source(id) == Some(ValueSource::CommandLine)).then(|| (option, values.join(",")))
    };
    let options = [
        ("bootstrap_server", "--bootstrap-server"),
        ("command_config", "--command-config"),
        ("schema_registry", "--schema-registry"),
        ("profile", "--profile"),
        ("sasl_username", "--sasl-username"),
        ("sasl_password_file", "--sasl-password-file"),
        ("sasl_mechanism", "--sasl-mechanism"),
        ("tls", "--tls"),
        ("tls_ca", "--tls-ca"),
        ("tls_client_cert", "--tls-client-cert"),
        ("tls_client_key", "--tls-client-key"),
    ];
    CONNECTION.get_or_init(|| options.into_iter().filter_map(typed).collect());
}

/// Whether a connection option, such as `--bootstrap-server`, is on the command line and not only in a variable.
pub fn is_typed(option: &str) -> bool {
    CONNECTION.get().into_iter().flatten().any(|(typed, _)| *typed == option)
}

/// `hint` with the connection options that the user has typed, so that it does not run against another cluster.
pub fn for_this_cluster(hint: &str) -> String {
    match (CONNECTION.get(), COMMANDS.get()) {
        (Some(options), Some(commands)) => with_options(hint, options, *commands),
        // Kafka's scripts, and a command line that cannot be parsed.
        _ => hint.to_owned(),
    }
}

fn with_options(hint: &str, options: &[(&str, String)], commands: fn() -> Command) -> String {
    let mut result = hint.to_owned();
    let Some(words) = hint.strip_prefix("ottla ") else { return result };

    // The option `--schema-registry` of `up` has another meaning.
    if options.is_empty() || hint.ends_with("--help") || words.starts_with("up") {
        return result;
    }

    let root = commands();
    let command =
        words.split(' ').fold(&root, |command, word| command.find_subcommand(word).unwrap_or(command));

    // The credentials that were denied cannot administer ACLs.
    let needs_other_user = words.starts_with("acls ");
    for (option, value) in options {
        let argument =
            command.get_arguments().find(|argument| argument.get_long() == option.strip_prefix("--"));
        let Some(argument) = argument.filter(|_| !hint.contains(option)) else { continue };

        result += &format!(" {option}");
        if !argument.get_action().takes_values() {
            continue;
        }

        let value = match *option {
            "--command-config" | "--sasl-password-file" | "--tls-client-cert" | "--tls-client-key"
                if needs_other_user =>
            {
                "ADMIN-FILE".to_owned()
            }
            "--profile" | "--sasl-username" if needs_other_user => "ADMIN".to_owned(),
            // The URL has a password.
            "--schema-registry" if value.contains('@') => "URL".to_owned(),
            _ => quote(value),
        };
        result += &format!(" {value}");
    }
    result
}

/// The most helpful command after a client error; empty if there is none.
pub fn after(error: &ClientError) -> String {
    let next = match error {
        ClientError::Deadline { last, .. } => return after(last),
        ClientError::Broker(error) => return after_code(error).unwrap_or_default(),
        // These errors say what to do, and neither the address nor the file is missing.
        ClientError::Connect { reason, .. } | ClientError::Authentication { reason, .. }
            if ["a Kerberos ticket", "GSSAPI login", "delegation token"]
                .iter()
                .any(|cause| reason.contains(cause)) =>
        {
            ""
        }
        ClientError::Connect { is_refused: true, .. } if LACKS_LOCAL_CLUSTER.load(Ordering::Relaxed) => {
            "ottla up -d"
        }
        ClientError::Connect { .. } | ClientError::Closed { .. } | ClientError::Malformed { .. } => {
            "ottla topics list --bootstrap-server HOST:PORT"
        }
        ClientError::RequestTimeout { .. } | ClientError::NotAvailable(_) => NODES,
        ClientError::Authentication { .. } if is_typed("--profile") => "ottla profiles list -o wide",
        ClientError::Authentication { .. } if is_typed("--sasl-username") => "",
        ClientError::Authentication { .. } => WITH_PROPERTIES,
        ClientError::DeliveryTimeout { .. } => UNHEALTHY,
        // A controller's listener supports few APIs.
        ClientError::Unsupported { .. } => "ottla topics list --bootstrap-server BROKER:PORT",
        ClientError::Invalid(_) | ClientError::LimitReached(_) | ClientError::ShutDown => "",
        ClientError::Corrupt { partition, .. } => return format!("ottla dump-log LOG-DIR/{partition}"),
    };
    next.to_owned()
}

fn after_code(error: &BrokerError) -> Option<String> {
    let says = |text: &str| error.message.as_ref().is_some_and(|message| message.contains(text));
    let topic = error.subject.topic_name().map(quote);
    let group = error.subject.group_id().map(quote);
    let is_valid_topic =
        matches!(&error.subject, Subject::Topic(name) if model::validate_topic_name(name).is_ok());
    let acls_of = |option: &str, name: Option<String>| {
        name.map_or("ottla acls list".to_owned(), |name| format!("ottla acls list {option} {name}"))
    };
    Some(match error.code {
        ErrorCode::UnknownTopicOrPartition | ErrorCode::UnknownTopicId => "ottla topics list".to_owned(),
        ErrorCode::TopicAlreadyExists if says("being restored") => "ottla backups status".to_owned(),
        ErrorCode::TopicAlreadyExists => format!("ottla topics describe {}", topic?),
        // A refused automatic creation has no message. An explicit one names the policy or the colliding topic.
        ErrorCode::InvalidTopicException if is_valid_topic && error.message.is_none() => {
            format!("ottla topics create {} --validate-only", topic?)
        }
        // The message has the limit, and a tenant may not describe the policies.
        ErrorCode::PolicyViolation if says(" policy '") => return None,
        // Only a link's target has its status, and the message says where to produce.
        ErrorCode::PolicyViolation if says("whose promotion") => return None,
        ErrorCode::PolicyViolation if says("mirror link") => "ottla mirror status".to_owned(),
        ErrorCode::PolicyViolation if says("restore") => "ottla backups status".to_owned(),
        ErrorCode::MessageTooLarge | ErrorCode::RecordListTooLarge => {
            format!("ottla topics alter {} --config max.message.bytes=BYTES", topic?)
        }
        ErrorCode::InvalidRecord if says("key") => format!("ottla produce {} --key-separator :", topic?),
        ErrorCode::OffsetOutOfRange => format!("ottla topics offsets {}", topic?),
        ErrorCode::GroupIdNotFound => "ottla groups list".to_owned(),
        ErrorCode::NonEmptyGroup | ErrorCode::InconsistentGroupProtocol => {
            format!("ottla groups describe {} --members", group?)
        }
        ErrorCode::TransactionalIdNotFound => "ottla transactions list".to_owned(),
        ErrorCode::InvalidReplicationFactor
        | ErrorCode::InvalidReplicaAssignment
        | ErrorCode::CoordinatorNotAvailable => NODES.to_owned(),
        ErrorCode::InvalidUpdateVersion => "ottla features describe".to_owned(),
        ErrorCode::TopicAuthorizationFailed => acls_of("--topic", topic),
        ErrorCode::GroupAuthorizationFailed => acls_of("--group", group),
        ErrorCode::ClusterAuthorizationFailed => "ottla acls list --cluster".to_owned(),
        ErrorCode::TransactionalIdAuthorizationFailed => "ottla acls list".to_owned(),
        ErrorCode::NotController => "ottla quorum describe".to_owned(),
        code if !code.is_retriable() => return None,
        _ => match error.subject {
            Subject::Topic(_) => format!("ottla topics describe {}", topic?),
            Subject::Partition(_) => UNHEALTHY.to_owned(),
            _ => NODES.to_owned(),
        },
    })
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::terminal::failure::{CommandError, ERROR, TIMEOUT};

    fn partition_0(topic: &str) -> Subject {
        Subject::Partition(model::TopicPartition::new(topic, model::PartitionIndex(0)))
    }

    #[test]
    fn errors_of_the_cluster_suggest_a_command_that_inspects_it() {
        let limit = std::time::Duration::from_secs(2);
        let timed_out = |subject, code| {
            let last = ClientError::Broker(BrokerError { subject, code, message: None });
            ClientError::Deadline { what: "Call".to_owned(), limit, last: Box::new(last) }
        };
        let undelivered =
            ClientError::DeliveryTimeout { partition: "t-0".to_owned(), limit, reason: String::new() };
        let corrupt = ClientError::Corrupt { partition: "t-0".to_owned(), reason: String::new() };

        for (error, next, exit) in [
            (
                timed_out(
                    Subject::Other("coordinator of group g".to_owned()),
                    ErrorCode::CoordinatorNotAvailable,
                ),
                "ottla nodes list",
                TIMEOUT,
            ),
            (
                timed_out(partition_0("t"), ErrorCode::LeaderNotAvailable),
                "ottla topics describe --unhealthy",
                TIMEOUT,
            ),
            (timed_out(Subject::topic("t"), ErrorCode::RequestTimedOut), "ottla topics describe t", TIMEOUT),
            (undelivered, "ottla topics describe --unhealthy", TIMEOUT),
            (ClientError::NotAvailable("no controller".to_owned()), "ottla nodes list", ERROR),
            (corrupt, "ottla dump-log LOG-DIR/t-0", ERROR),
        ] {
            let failure = CommandError::from(error);
            assert_eq!((failure.next.as_str(), failure.exit), (next, exit), "{}", failure.message);
        }
    }

    #[test]
    fn a_hint_names_the_object_or_is_left_out() {
        use ErrorCode::*;
        for (subject, code, message, expected) in [
            (
                partition_0("t"),
                PolicyViolation,
                "read-only because of mirror link 'dr'",
                "ottla mirror status",
            ),
            (
                partition_0("t"),
                PolicyViolation,
                "read-only because of mirror link 'dr', whose promotion moves it",
                "",
            ),
            (Subject::topic("restored"), PolicyViolation, "topic 'restored' violates policy 'p'", ""),
            (Subject::topic("t"), PolicyViolation, "too many partitions", ""),
            (Subject::topic("t"), InvalidPartitions, "", ""),
            (Subject::topic("t"), InvalidConfig, "", ""),
            (Subject::Other("ACLs".to_owned()), SecurityDisabled, "", ""),
            (Subject::topic("t"), InvalidReplicationFactor, "", NODES),
            (Subject::topic("t"), TopicAlreadyExists, "", "ottla topics describe t"),
            (
                partition_0("a-b"),
                MessageTooLarge,
                "",
                "ottla topics alter a-b --config max.message.bytes=BYTES",
            ),
            (partition_0("t"), InvalidRecord, "a record has no key", "ottla produce t --key-separator :"),
            (partition_0("t"), InvalidRecord, "wrong count", ""),
            (partition_0("t"), TopicAuthorizationFailed, "", "ottla acls list --topic t"),
            (Subject::group("a;b"), NonEmptyGroup, "", "ottla groups describe 'a;b' --members"),
        ] {
            let error = BrokerError { subject, code, message: Some(message.to_owned()) };
            assert_eq!(after(&ClientError::Broker(error)), expected, "{code}");
        }
    }

    #[test]
    fn hints_go_to_the_cluster_that_the_user_named() {
        let options = [("--bootstrap-server", "b:1".to_owned()), ("--command-config", "my file".to_owned())];
        for (hint, added) in [
            (NODES, " --bootstrap-server b:1 --command-config 'my file'"),
            (WITH_PROPERTIES, " --bootstrap-server b:1"),
            ("ottla acls list", " --bootstrap-server b:1 --command-config ADMIN-FILE"),
            ("ottla topics list --help", ""),
            ("ottla storage random-uuid", ""),
            ("df -h", ""),
        ] {
            assert_eq!(with_options(hint, &options, crate::Cli::command), format!("{hint}{added}"));
        }
    }
}
