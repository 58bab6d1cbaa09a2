//! A broker whose resource limits are lowered while it runs, which only Linux can do.

use rustix::process::{Resource, Rlimit, getrlimit, prlimit};
use wire::ProduceRequest;
use wire::produce_request::{PartitionProduceData, TopicProduceData};

use super::*;

/// While no file can be opened, clients get retriable errors and the node keeps running.
#[test]
fn the_node_survives_running_out_of_file_descriptors() {
    let place = Place::formatted();
    let broker = place.start(&[]);
    let pid = broker.pid();
    let port = broker.ports["PLAINTEXT"];
    let produce = move |client: Client<machine::Machine>| async move {
        let topic = CreateTopic {
            name: "starved".to_owned(),
            partition_count: Some(1),
            replication_factor: Some(1),
            assignments: Vec::new(),
            configs: [("segment.bytes".to_owned(), "1048576".to_owned())].into(),
        };
        client.create_topics(&[topic], false).await.remove(0).1.unwrap();
        let producer = Producer::new(client.clone(), ProducerConfig::default());
        // Every second record rolls a segment, which needs new files.
        let value = vec![7; 600 << 10];
        let record = || ProducerRecord {
            topic: "starved".to_owned(),
            value: Some(value.clone().into()),
            ..ProducerRecord::default()
        };
        producer.send(record()).await.unwrap().wait().await.unwrap();
        let connection = client.any_broker().await.unwrap();
        let mut batch = records::BatchBuilder::new();
        batch.push(env::Env::wall_clock(client.env()), None, Some(&value), &[]);
        let partition_data = vec![PartitionProduceData { index: 0, records: Some(batch.build().into()) }];
        let topic = TopicProduceData { name: "starved".to_owned(), partition_data, ..Default::default() };
        let request = ProduceRequest { acks: 1, topic_data: vec![topic], ..Default::default() };

        let none_left = Rlimit { current: Some(3), ..getrlimit(Resource::Nofile) };
        let before = prlimit(Some(pid), Resource::Nofile, none_left).unwrap();
        let delivery = producer.send(record()).await.unwrap();
        // More failures than the log may have warnings.
        for _ in 0..20 {
            let response = connection.request_at(&request, 12, Duration::from_secs(60)).await.unwrap();
            let code = model::ErrorCode::from_code(response.responses[0].partition_responses[0].error_code);
            assert!(code.is_retriable(), "{code}");
        }
        prlimit(Some(pid), Resource::Nofile, before).unwrap();
        delivery.wait().await.unwrap();
    };
    with_client_at(port, Duration::from_secs(60), produce);
    kill_process(pid, Signal::TERM).unwrap();

    let (code, log, other) = broker.wait_for_exit();
    assert_eq!((code, &other[..]), (Some(0), &[][..]), "{log:#?}");
    assert!(log.iter().all(|event| event["level"] != "ERROR"), "{log:#?}");

    let count = log.iter().filter(|event| event["level"] == "WARN").count();
    assert!((1..10).contains(&count), "{log:#?}");
}

/// When writes fail at run time, the node logs the error and exits. After a restart it has all earlier data.
#[test]
fn a_write_failure_at_run_time_exits_with_code_20() {
    let place = Place::formatted();
    let mut command = Command::new("sh");
    // Ignore SIGXFSZ, so that writes beyond the limit fail instead of killing the process.
    command.args(["-c", "trap '' XFSZ; exec \"$0\" \"$@\"", env!("CARGO_BIN_EXE_ottla-broker")]);
    command.arg(place.properties());
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped());
    let mut broker = Broker::wait_ready(command);
    broker.create_topic("before").unwrap();
    prlimit(Some(broker.pid()), Resource::Fsize, Rlimit { current: Some(0), maximum: None }).unwrap();
    // The first request that reaches the broker makes it exit, so no response is waited for.
    while broker.process.0.try_wait().unwrap().is_none() {
        broker.create_topic_within(Duration::from_secs(1), "after").unwrap_err();
    }
    let (code, log, other) = broker.wait_for_exit();
    assert_eq!(code, Some(20), "{log:#?}");
    assert!(
        log.iter()
            .any(|event| event["level"] == "ERROR" && event["message"] == "the node failed; shutting down")
    );
    assert_eq!(other.len(), 1, "{other:?}");
    assert!(other[0].starts_with("ottla-broker: the node failed: "), "{other:?}");

    let broker = place.start(&[]);
    assert!(broker.create_topic("before").unwrap_err().contains("TOPIC_ALREADY_EXISTS"));
    kill_process(broker.pid(), Signal::TERM).unwrap();
    broker.assert_clean_shutdown(&["SIGTERM"]);
}
