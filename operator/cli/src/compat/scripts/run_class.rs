//! `kafka-run-class`: runs the script that Kafka implements with a class.

use std::ffi::OsString;

use super::{Error, SCRIPTS, warn_of_no_effect};

/// Between Kafka 3 and 4, most classes moved from the first of these packages to the last.
const PACKAGES: [&str; 7] = [
    "kafka",
    "kafka.admin",
    "kafka.tools",
    "org.apache.kafka.tools",
    "org.apache.kafka.tools.consumer",
    "org.apache.kafka.tools.consumer.group",
    "org.apache.kafka.tools.reassign",
];
const SERVER: &str = "kafka-server-start";
const CLASSES: [(&str, &str); 15] = [
    ("AclCommand", "kafka-acls"),
    ("BrokerApiVersionsCommand", "kafka-broker-api-versions"),
    ("ClusterTool", "kafka-cluster"),
    ("ConfigCommand", "kafka-configs"),
    ("ConsoleConsumer", "kafka-console-consumer"),
    ("ConsoleProducer", "kafka-console-producer"),
    ("ConsumerGroupCommand", "kafka-consumer-groups"),
    ("DelegationTokenCommand", "kafka-delegation-tokens"),
    ("DeleteRecordsCommand", "kafka-delete-records"),
    ("GetOffsetShell", "kafka-get-offsets"),
    ("Kafka", SERVER),
    ("MetadataQuorumCommand", "kafka-metadata-quorum"),
    ("ReassignPartitionsCommand", "kafka-reassign-partitions"),
    ("StorageTool", "kafka-storage"),
    ("TopicCommand", "kafka-topics"),
];

/// Returns the exit code of the class's script.
pub fn run(args: Vec<OsString>) -> Result<u8, Error> {
    let refuse = |problem: &str| {
        let known = CLASSES.map(|(class, _)| class).join(", ");
        Error::failed(format!("{problem}; name one of these classes of Kafka, with its package: {known}"))
    };
    let mut args = args.into_iter();
    let mut daemon = None;
    let class = loop {
        let arg = args.next().unwrap_or_default().to_string_lossy().into_owned();
        match arg.as_str() {
            "" | "-h" | "--help" => return Err(refuse("usage: kafka-run-class [-daemon] CLASS [ARGUMENTS]")),
            "--version" => {
                super::print_line(super::KAFKA_VERSION);
                return Ok(0);
            }
            "-daemon" => daemon = Some(OsString::from("--daemon")),
            flag if flag.starts_with('-') => {
                if flag == "-name" {
                    args.next();
                }
                // The value of a -D option may be a password.
                warn_of_no_effect(flag.split('=').next().unwrap_or(flag), "there is no JVM");
            }
            _ => break arg,
        }
    };

    let found = script(&class).and_then(|script| SCRIPTS.into_iter().find(|(name, _)| *name == script));
    let (name, main) =
        found.ok_or_else(|| refuse(&format!("cannot run {class}, because there is no JVM")))?;
    if daemon.is_some() && name != SERVER {
        return Err(Error::failed(format!(
            "-daemon works only with kafka.Kafka; run {class} with & instead"
        )));
    }

    Ok(main(name, daemon.into_iter().chain(args).collect()))
}

fn script(class: &str) -> Option<&'static str> {
    let (_, name) = class.rsplit_once('.').filter(|(package, _)| PACKAGES.contains(package))?;
    CLASSES.into_iter().find(|(known, _)| *known == name).map(|(_, script)| script)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_kafkas_classes_have_a_script() {
        assert!(CLASSES.iter().all(|(_, script)| SCRIPTS.iter().any(|(name, _)| name == script)));
        assert_eq!(script("kafka.tools.GetOffsetShell"), Some("kafka-get-offsets"));
        assert_eq!(script("com.example.ConsoleProducer"), None);
    }
}
