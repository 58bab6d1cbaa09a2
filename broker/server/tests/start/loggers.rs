//! Log levels that change at run time, and the request times in `/metrics`.

use client::{AlterConfig, AlterConfigOp, ConfigResource, ConfigResourceType};

use super::*;

const DEADLINE: Duration = Duration::from_secs(120);

fn loggers() -> ConfigResource {
    ConfigResource { kind: ConfigResourceType::BrokerLogger, name: "1".to_owned() }
}

fn set(broker: &Broker, resource: ConfigResource, name: &str, value: &str) -> Result<(), String> {
    let change = AlterConfig { name: name.to_owned(), op: AlterConfigOp::Set, value: Some(value.to_owned()) };
    broker.with_client(DEADLINE, async move |client| {
        let outcomes = client.incremental_alter_configs(&[(resource, vec![change])].into(), false).await;
        outcomes.into_iter().try_for_each(|(_, outcome)| outcome.map_err(|error| error.to_string()))
    })
}

fn level(broker: &Broker, logger: &'static str) -> String {
    broker.with_client(DEADLINE, async move |client| {
        let (_, entries) =
            client.describe_configs(&[loggers()], None, false).await.into_iter().next().unwrap();
        entries.unwrap().into_iter().find(|entry| entry.name == logger).unwrap().value.unwrap()
    })
}

#[test]
fn a_logger_changes_until_the_restart_and_the_config_beyond_it() {
    let place = Place::formatted();
    let mut broker = place.start(&[]);
    assert_eq!(level(&broker, "ottla.node.network"), "INFO");
    assert!(set(&broker, loggers(), "root", "LOUD").unwrap_err().contains("not a log level"));
    assert!(
        set(&broker, ConfigResource::broker(None), "ottla.log.level", "x=INFO")
            .unwrap_err()
            .contains("logger x")
    );

    set(&broker, loggers(), "ottla.node.network", "DEBUG").unwrap();
    assert_eq!(
        (level(&broker, "ottla.node.network"), level(&broker, "root")),
        ("DEBUG".into(), "INFO".into())
    );
    assert_eq!(broker.read_until("level", "DEBUG")["target"], "ottla_node::network::connection");

    set(&broker, ConfigResource::broker(None), "ottla.log.level", "info,ottla.storage=trace").unwrap();
    kill_process(broker.pid(), Signal::TERM).unwrap();
    broker.wait_for_exit();
    let broker = place.start(&[]);
    assert_eq!(level(&broker, "ottla.node.network"), "INFO");
    assert_eq!(level(&broker, "ottla.storage"), "TRACE");
}

#[test]
fn the_phases_of_a_request_add_up_to_its_total_time() {
    let place = Place::formatted();
    let broker = place.start(&[]);
    broker.create_topic("timed").unwrap();

    let sum_ms = |page: &str, phase: &str| {
        let series = format!("kafka_network_requestmetrics_{phase}timems_sum{{request=\"CreateTopics\"}} ");
        page.lines().find_map(|line| line.strip_prefix(&series)).unwrap().parse::<f64>().unwrap()
    };

    // A request is recorded just after its response is sent, and its total time last.
    let is_recorded = (0..10_000).any(|_| sum_ms(&broker.get("/metrics").1, "total") > 0.0);
    assert!(is_recorded);

    let page = broker.get("/metrics").1;
    let phases = ["requestqueue", "local", "remote", "responsequeue", "responsesend"]
        .map(|phase| sum_ms(&page, phase));
    assert!(phases[2] > 0.0, "it waits for the metadata log: {phases:?}");
    assert!((phases.iter().sum::<f64>() - sum_ms(&page, "total")).abs() < 0.1, "{phases:?}");
}
