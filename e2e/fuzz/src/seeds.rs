//! Seed corpora: random valid inputs for each target, written before the fuzzer reads its corpus.

use std::fs;
use std::io::Result;
use std::path::{Path, PathBuf};

use bytes::{BufMut, Bytes, BytesMut};
use coordinator::GroupRecord;
use model::{LeaderEpoch, Offset, ProducerEpoch, ProducerId, TimestampMs, Uuid};
use records::{Batch, BatchBuilder, Compression};
use storage::{LeaderEpochs, ProducerState, SegmentList};
use wire::alter_mirror_topics_request::{AlterMirrorTopic, AlterMirrorTopicsRequest};
use wire::alter_partition_reassignments_request::{ReassignablePartition, ReassignableTopic};
use wire::alter_partition_request::{BrokerState, PartitionData, TopicData};
use wire::broker_registration_request::{Feature, Listener};
use wire::fetch_request::{FetchPartition, FetchTopic};
use wire::group_metadata_value::{GroupMetadataValue, MemberMetadata};
use wire::mirror_append_request::{MirrorAppendPartition, MirrorAppendRequest, MirrorAppendTopic};
use wire::{
    AddRaftVoterRequest, AlterPartitionReassignmentsRequest, AlterPartitionRequest, ApiKey,
    BrokerHeartbeatRequest, BrokerRegistrationRequest, Encoder, FetchRequest, OffsetCommitKey,
    OffsetCommitValue, RemoveRaftVoterRequest,
};
use wire_views::{Kind, MESSAGES, MessageType, Random};

use crate::encode_request;

/// The environment variable with the corpus directory. Without it nothing is written.
const VARIABLE: &str = "OTTLA_FUZZ_SEEDS";
/// Instances of each message and version.
const EACH: u64 = 3;

/// Frames of requests.
pub fn requests() {
    messages(|message, version, body| {
        let Kind::Request(key) = message.kind else { return None };
        let mut input = BytesMut::new();
        input.put_i16(key);
        input.put_i16(version);
        input.put_i32(1);
        input.put_i16(-1);
        if ApiKey::from_i16(key)?.request_header_version(version) == 2 {
            input.put_u8(0);
        }
        input.put_slice(body);
        Some(input)
    });
}

/// Separates the parts of an input of `remote_objects`.
pub const REMOTE_SEPARATOR: &[u8] = b"||||";
/// The name of its recovery point.
pub const POINT_NAME: &str = "20270131T120000Z-0123456789ab";

/// The objects of a bucket, without their checksums.
pub fn remote_objects() {
    let Some(dir) = folder() else { return };
    let writer = remote::Writer { generation: 1, epoch: LeaderEpoch(0) };
    let now = TimestampMs(1);
    let mut batch = BatchBuilder::new();
    let mut epochs = LeaderEpochs::default();
    batch.push(now, None, Some(b"value"), &[]);

    let mut builder = remote::ObjectBuilder::new(Offset(0), Default::default(), (writer, 7), now);
    builder.push(batch.build(), Offset(1), &[], &epochs).expect("the batch is valid");
    let remote::BuiltObject { entry, parts, .. } = builder.finish(1).expect("it has a batch");
    epochs.assign(writer.epoch, Offset(0));

    let mut head = remote::Head::empty("t", writer, Offset(0));
    let page = remote::Page(vec![entry]);
    head.push(entry, &epochs);

    let objects = vec![remote::Entry { start: Offset(1), end: Offset(2), ..entry }];
    let paged = remote::Head { pages: vec![page.entry(writer, 8)], objects, ..head.clone() };
    let [head, paged] = [head, paged].map(|head| head.encode().expect("it has no gap"));
    let owner =
        remote::Owner { generation: 1, cluster_id: "c".to_owned(), name: "n".to_owned(), identity: Some(7) };
    let mark = remote::DeletionMark { generation: 1, time: now };
    let mut point = remote::RecoveryPoint::new(POINT_NAME.to_owned(), now, 1, "c".to_owned());
    let offset = Offset(1);
    let epoch = writer.epoch;
    let text = || "t".to_owned();
    let manifest = remote::ManifestName { point: POINT_NAME.to_owned(), random: 7 };
    write(&dir, "manifest-name", manifest.key("").as_bytes());

    let log = remote::SavedLog { start: Offset(0), fingerprint: 1, manifest: Some(manifest) };
    let contents = [remote::PointContent::LowerBound, remote::PointContent::Stale(log, now)];
    let partitions = contents.map(|content| remote::PointPartition { end: offset, epoch, content }).into();
    let (_, topics) = point.add_part(&[remote::PointTopic {
        name: text(),
        id: model::Uuid([1; 16]),
        replication_factor: 1,
        is_tiered: true,
        partitions,
    }]);

    let (_, metadata) = point.add_part(&[remote::SavedRecord(text().into())]);
    let (_, offsets) = point.add_part(&[remote::GroupOffset {
        is_share: false,
        group: text(),
        topic: text(),
        partition: 0,
        offset,
        epoch,
        metadata: text(),
    }]);

    let mut immutable = point.clone();
    immutable.details = Some(remote::PointDetails {
        finished: now,
        lacking_partition_count: 1,
        lacking_offsets_partitions: vec![1],
        excluded_topics: vec![text()],
        delete_delay_ms: 1,
    });

    let mut pins = remote::Pins::default();
    pins.add("pin", POINT_NAME).expect("the pin is valid");
    write(&dir, "name", POINT_NAME.as_bytes());
    write(&dir, "time", b"2027-01-31T12:00:01Z");
    write(&dir, "listed-time", b"2027-01-31T12:00:01.5Z");

    let restore = "unfinished/ID=Records\nID/source=t\nID/source-id=AAAAAAAAAAAAAAAAAAAAAQ\nID/points=a b\n\
                   ID/point-time=1\nID/until=2\nID/live-heads=true\nID/epoch=3\nID/bytes=4\nID/limit/0=5\nID/group/0=g";
    write(&dir, "topic-restore", restore.as_bytes());

    for (name, framed) in [
        ("pins", vec![pins.encode()]),
        ("immutable", vec![immutable.encode(), topics.clone()]),
        ("continued", vec![head.clone(), paged.clone()]),
        ("ends", vec![head.clone(), topics.clone()]),
        ("topics", vec![point.encode(), topics]),
        ("metadata", vec![point.encode(), metadata]),
        ("offsets", vec![point.encode(), offsets]),
        ("footer", vec![head, parts[1].clone()]),
        ("page", vec![paged, page.encode()]),
        ("owner", vec![owner.encode()]),
        ("mark", vec![mark.encode()]),
    ] {
        let all: Vec<&[u8]> = framed.iter().map(|it| &it[..it.len() - 4]).chain([&*parts[0]]).collect();
        write(&dir, name, &all.join(REMOTE_SEPARATOR));
    }
}

/// The files of `kafka-reassign-partitions`, in UTF-8 and UTF-16.
pub fn cli_input() {
    let Some(dir) = folder() else { return };
    let plan = r#"{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1,2],"log_dirs":["any","/d"]}]}"#;
    let printed = format!(
        "Current partition replica assignment\r\n{plan}\r\n\r\nProposed partition reassignment configuration\r\n{plan}\r\n"
    );
    write(&dir, "condition", br#"not (a.b[0] > 1e2 or header["x"] contains 'y') and key == null"#);
    write(&dir, "columns", b"a[*].b, .key\n{\"a\": [{\"b\": \"\\ud83d\\ude00\\n\"}], \"key\": 1}");

    for (name, text) in [("plan", plan), ("printed", &printed), ("topics", r#"{"topics":[{"topic":"t"}]}"#)] {
        write(&dir, name, text.as_bytes());
        let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        write(&dir, &format!("{name}-utf16"), &utf16);
    }
}

/// Two schemas and a value in each schema language.
pub fn schemas() {
    let Some(dir) = folder() else { return };
    for (index, seed) in schemas::fuzzing::SEEDS.iter().enumerate() {
        write(&dir, &format!("schemas-{index}"), seed.as_bytes());
    }
}

/// The cluster of the target `conversations`.
pub const CLUSTER_ID: &str = "MkU3OEVBNTcwNTJENDM2Qg";
/// That cluster's topic.
pub const TOPIC: &str = "t";

/// The values that the node assigned before a conversation starts.
pub struct Known {
    /// The epoch of broker 2.
    pub broker_epoch: i64,
    /// The id of [`TOPIC`].
    pub topic_id: Uuid,
}

/// The registration of broker 2.
pub fn registration() -> BrokerRegistrationRequest {
    let listener =
        Listener { name: "PLAINTEXT".to_owned(), host: "two".to_owned(), port: 9092, security_protocol: 0 };
    let feature = |(name, min_supported_version, max_supported_version): (&str, i16, i16)| Feature {
        name: name.to_owned(),
        min_supported_version,
        max_supported_version,
    };

    let features = [
        ("metadata.version", 7, 30),
        ("eligible.leader.replicas.version", 0, 1),
        ("kraft.version", 0, 1),
        ("ottla.mirror.version", 0, 1),
    ];

    BrokerRegistrationRequest {
        broker_id: 2,
        cluster_id: CLUSTER_ID.to_owned(),
        incarnation_id: Uuid([3; 16]),
        listeners: vec![listener],
        features: features.map(feature).into(),
        log_dirs: vec![Uuid([2; 16])],
        previous_broker_epoch: -1,
        ..BrokerRegistrationRequest::default()
    }
}

/// A heartbeat of broker 2, which has caught up.
pub fn heartbeat(broker_epoch: i64) -> BrokerHeartbeatRequest {
    BrokerHeartbeatRequest {
        broker_id: 2,
        broker_epoch,
        current_metadata_offset: 1 << 20,
        ..Default::default()
    }
}

/// Requests to a node: a few of each API alone, and those of a broker that becomes a follower, a leader and a voter.
pub fn conversations(Known { broker_epoch, topic_id }: Known) {
    let Some(dir) = folder() else { return };
    let encode = |conversation: &[(u8, Bytes)]| {
        let mut input = BytesMut::new();
        for (listener, frame) in conversation {
            input.put_u8(*listener);
            input.put_u16(frame.len() as u16);
            input.put_slice(frame);
        }
        input
    };

    for message in MESSAGES {
        let Kind::Request(key) = message.kind else { continue };
        let version = *message.versions.end();
        let Some(header_version) = ApiKey::from_i16(key).map(|key| key.request_header_version(version))
        else {
            continue;
        };

        for seed in 0..EACH {
            let mut frame = BytesMut::new();
            frame.put_i16(key);
            frame.put_i16(version);
            frame.put_i32(1);
            frame.put_i16(-1);
            if header_version == 2 {
                frame.put_u8(0);
            }
            frame.put_slice(&body(message, version, seed));
            let frame = frame.freeze();
            write(&dir, &format!("{}-{seed}", message.name), &encode(&[(0, frame.clone()), (1, frame)]));
        }
    }

    let partition = |index| FetchPartition {
        partition: index,
        partition_max_bytes: 1 << 20,
        replica_directory_id: Uuid([2; 16]),
        ..FetchPartition::default()
    };

    let fetch = |topic: &str, version| {
        let topics = vec![FetchTopic {
            topic: topic.to_owned(),
            partitions: vec![partition(0)],
            ..FetchTopic::default()
        }];
        let cluster_id = Some(CLUSTER_ID.to_owned());
        encode_request(
            &FetchRequest { cluster_id, replica_id: 2, topics, ..FetchRequest::default() },
            version,
        )
    };

    let moved = ReassignableTopic {
        name: TOPIC.to_owned(),
        partitions: vec![ReassignablePartition { partition_index: 0, replicas: Some(vec![2, 1]) }],
    };
    let reassignment = AlterPartitionReassignmentsRequest { topics: vec![moved], ..Default::default() };
    let isr =
        vec![BrokerState { broker_id: 1, broker_epoch: -1 }, BrokerState { broker_id: 2, broker_epoch: -1 }];
    let changed = TopicData {
        partitions: vec![PartitionData {
            partition_index: 1,
            new_isr_with_epochs: isr,
            ..PartitionData::default()
        }],
        topic_id,
    };

    let alter_partition = AlterPartitionRequest { broker_id: 2, broker_epoch, topics: vec![changed] };
    let voter = AddRaftVoterRequest {
        cluster_id: Some(CLUSTER_ID.to_owned()),
        voter_id: 2,
        voter_directory_id: Uuid([2; 16]),
        ..AddRaftVoterRequest::default()
    };

    let removed =
        RemoveRaftVoterRequest { cluster_id: Some(CLUSTER_ID.to_owned()), voter_id: 1, ..Default::default() };
    let conversation = [
        (1, encode_request(&registration(), 4)),
        (1, encode_request(&heartbeat(broker_epoch), 1)),
        (1, fetch("__cluster_metadata", 12)),
        (0, encode_request(&reassignment, 0)),
        (0, fetch(TOPIC, 12)),
        (1, encode_request(&alter_partition, 3)),
        (1, encode_request(&voter, 0)),
        (1, encode_request(&removed, 0)),
    ];
    write(&dir, "a-broker-joins", &encode(&conversation));
    for codec in Compression::ALL {
        write(&dir, &format!("a-link-appends-{}", codec.name()), &encode(&mirroring(codec)));
    }
}

/// A link marks the topic, and appends batches with gaps within and between them.
fn mirroring(codec: Compression) -> [(u8, Bytes); 2] {
    let name = TOPIC.to_owned();
    let link = "link".to_owned();
    let mark = AlterMirrorTopic { name: name.clone(), link: link.clone(), ..Default::default() };
    let mut records = BytesMut::new();
    for base in [3, 1 << 40] {
        let mut builder = BatchBuilder::new().base_offset(Offset(base)).compression(codec, None);
        for delta in [0, 4] {
            builder.push_at(delta, TimestampMs(1), None, Some(b"value"), &[]);
        }
        records.put_slice(&builder.build());
    }

    let records = Some(records.freeze().into());
    let partitions = vec![MirrorAppendPartition { expected_end_offset: 0, records, ..Default::default() }];
    let topics = vec![MirrorAppendTopic { name, partitions, ..Default::default() }];
    [
        (0, encode_request(&AlterMirrorTopicsRequest { timeout_ms: 100, topics: vec![mark] }, 0)),
        (0, encode_request(&MirrorAppendRequest { link, timeout_ms: 100, topics }, 0)),
    ]
}

/// Response bodies, each after its API key and version.
pub fn responses() {
    messages(|message, version, body| {
        let request = message.name.strip_suffix("Response")?.to_owned() + "Request";
        let Kind::Request(key) = named(&request)?.kind else { return None };
        let mut input = BytesMut::new();
        input.put_i16(key);
        input.put_i16(version);
        input.put_slice(body);
        Some(input)
    });
}

/// Values of the metadata log.
pub fn metadata_records() {
    messages(|message, version, body| {
        let Kind::Metadata(number) = message.kind else { return None };
        let mut input = BytesMut::from(&[1, number as u8, version as u8][..]);
        input.put_slice(body);
        Some(input)
    });
}

/// Keys and values of the internal topics.
pub fn keyed_records() {
    messages(|message, version, value_body| {
        let Kind::Value(number) = message.kind else { return None };
        let key = named(&message.name.replace("Value", "Key"))?;
        let key_body = body(key, *key.versions.end(), 0);
        let topic = match message.name {
            "TransactionLogValue" => 1,
            "ShareSnapshotValue" | "ShareUpdateValue" => 2,
            _ => 0,
        };

        let mut input = BytesMut::new();
        input.put_u8(topic);
        input.put_u16(2 + key_body.len() as u16);
        input.put_i16(number);
        input.put_slice(&key_body);
        input.put_i16(version);
        input.put_slice(value_body);
        Some(input)
    });
}

/// A snapshot of a share group's state.
pub fn share_state() {
    let Some(dir) = folder() else { return };
    let batch =
        wire::share_snapshot_value::StateBatch { first_offset: 2, last_offset: 5, ..Default::default() };
    let value = wire::ShareSnapshotValue { state_batches: vec![batch; 3], ..Default::default() };
    write(&dir, "snapshot", &wire::encode_versioned(&value, 0).expect("a seed's value"));
}

/// A transaction in each state, in both versions of the record.
pub fn transaction_log() {
    let Some(dir) = folder() else { return };
    for transaction_status in 0..6 {
        let topic = wire::transaction_log_value::PartitionsSchema {
            topic: "a".to_owned(),
            partition_ids: vec![0, 1],
        };
        let value = wire::TransactionLogValue {
            transaction_status,
            transaction_partitions: Some(vec![topic]),
            ..Default::default()
        };
        for version in 0..2 {
            let bytes = wire::encode_versioned(&value, version).expect("the value fits both versions");
            write(&dir, &format!("state-{transaction_status}-v{version}"), &bytes);
        }
    }
}

/// Short logs of one coordinator: a group with members and offsets that is loaded, changed and deleted.
pub fn group_log() {
    let Some(dir) = folder() else { return };
    let member = |id: &str, instance_id: Option<&str>| MemberMetadata {
        member_id: id.to_owned(),
        group_instance_id: instance_id.map(str::to_owned),
        rebalance_timeout: 300_000,
        session_timeout: 45_000,
        // ConsumerProtocolSubscription version 0: one topic, no user data.
        subscription: Bytes::from_static(b"\0\0\0\0\0\x01\0\x01t\xff\xff\xff\xff"),
        ..MemberMetadata::default()
    };

    let group = |generation, members: Vec<MemberMetadata>| GroupRecord::Group {
        group_id: "g".to_owned(),
        value: Some(GroupMetadataValue {
            protocol_type: "consumer".to_owned(),
            generation,
            protocol: (!members.is_empty()).then(|| "range".to_owned()),
            leader: members.first().map(|member| member.member_id.clone()),
            current_state_timestamp: 1_700_000_000_000,
            members,
        }),
    };

    let offset = |offset: Option<i64>| GroupRecord::Offset {
        key: OffsetCommitKey { group: "g".to_owned(), topic: "t".to_owned(), partition: 0 },
        value: offset.map(|offset| OffsetCommitValue { offset, ..OffsetCommitValue::default() }),
    };
    let deleted = || GroupRecord::Group { group_id: "g".to_owned(), value: None };
    let members = || vec![member("a", None), member("b", Some("static"))];
    let logs = [
        ("members", vec![group(1, members()), offset(Some(5)), group(2, vec![member("a", None)])]),
        ("empty", vec![offset(Some(5)), group(3, Vec::new()), offset(None)]),
        ("deleted", vec![group(1, members()), offset(Some(5)), offset(None), deleted()]),
        ("consumer", consumer_group()),
    ];

    for (name, records) in logs {
        for flags in [0, 2, 6, 14] {
            let mut input = BytesMut::new();
            for record in &records {
                let (key, value) = record.encode().expect("a seed can be written");
                input.put_u8(flags | u8::from(value.is_none()));
                let value = value.unwrap_or_default();
                input.put_u16(key.len() as u16);
                input.put_u16(value.len() as u16);
                input.put_slice(&key);
                input.put_slice(&value);
            }
            write(&dir, &format!("{name}-{flags}"), &input);
        }
    }
}

/// A consumer group whose only member must revoke a partition.
fn consumer_group() -> Vec<GroupRecord> {
    use wire::consumer_group_current_member_assignment_value::TopicPartitions;
    use wire::{GroupRecordKey as Key, GroupRecordValue as Value};
    let group_id = || "g".to_owned();
    let member_id = || "a".to_owned();
    let held = |index| {
        vec![TopicPartitions {
            topic_id: Uuid([1; 16]),
            partitions: vec![index],
            assignment_epochs: Some(vec![2]),
        }]
    };

    let records: [(Key, Value); 3] = [
        (
            wire::ConsumerGroupMetadataKey { group_id: group_id() }.into(),
            Value::ConsumerGroupMetadata(wire::ConsumerGroupMetadataValue { epoch: 3, metadata_hash: 1 }),
        ),
        (
            wire::ConsumerGroupMemberMetadataKey { group_id: group_id(), member_id: member_id() }.into(),
            Value::ConsumerGroupMemberMetadata(wire::ConsumerGroupMemberMetadataValue {
                subscribed_topic_names: vec!["t".to_owned()],
                subscribed_topic_regex: Some("t.*".to_owned()),
                ..Default::default()
            }),
        ),
        (
            wire::ConsumerGroupCurrentMemberAssignmentKey { group_id: group_id(), member_id: member_id() }
                .into(),
            Value::ConsumerGroupCurrentMemberAssignment(wire::ConsumerGroupCurrentMemberAssignmentValue {
                member_epoch: 2,
                previous_member_epoch: 2,
                state: 1,
                assigned_partitions: held(0),
                partitions_pending_revocation: held(1),
            }),
        ),
    ];

    let record = |(key, value): (Key, Value)| {
        let key = key.encode().expect("a seed's key");
        let value = value.encode(0).expect("a seed's value");
        GroupRecord::decode(key, Some(value)).expect("a seed's record")
    };
    records.map(record).into()
}

/// Producer snapshots, leader epochs and segment lists.
pub fn storage_files() {
    let Some(dir) = folder() else { return };
    let mut epochs = LeaderEpochs::default();
    for (epoch, start) in [(0, 0), (3, 17), (4, 1 << 40)] {
        epochs.assign(LeaderEpoch(epoch), Offset(start));
    }

    let mut producers = ProducerState::default();
    for id in 1..=3 {
        let mut builder = BatchBuilder::new().producer(ProducerId(id), ProducerEpoch(1), 0);
        builder.push(TimestampMs(1), None, Some(b"value"), &[]);
        let batch = builder.build();
        let batch = Batch::parse(&batch).expect("a seed can be read");
        producers.apply(&batch.header, batch.body());
    }

    let segments = SegmentList { bases: [0, 17, 1 << 40].map(Offset).into(), cleaned_end: Offset(17) };
    for (which, name, file) in [
        (0, "no-producers", ProducerState::default().to_snapshot()),
        (0, "producers", producers.to_snapshot()),
        (1, "no-epochs", LeaderEpochs::default().to_file()),
        (1, "epochs", epochs.to_file()),
        (2, "segments", segments.encode().into()),
    ] {
        write(&dir, name, &[&[which], &file[..]].concat());
    }
}

/// Batches of every codec.
pub fn record_batches() {
    let Some(dir) = folder() else { return };
    for codec in Compression::ALL {
        for record_count in [1u8, 5, 60] {
            let builder = BatchBuilder::new().compression(codec, None);
            let mut builder = builder.producer(ProducerId(7), ProducerEpoch(1), 0);
            for index in 0..record_count {
                let key = [index];
                let value = vec![index; usize::from(index) * 7];
                let key = (index % 3 > 0).then_some(&key[..]);
                builder.push(TimestampMs(1_700_000_000_000 + i64::from(index)), key, Some(&value), &[]);
            }
            write(&dir, &format!("{}-{record_count}", codec.name()), &builder.build());
        }
    }
}

/// A `server.properties` in each encoding.
pub fn properties() {
    let Some(dir) = folder() else { return };
    let text = "\u{feff}# comment\r\nprocess.roles = broker,controller\nnode.id:1\rlog.dirs /ü,\\\n  /\\u0062\\t\n\
                metadata.log.dir=/\\ud83d\\ude00\nlisteners=A://[::1]:9092,B://:9093\n";
    let utf16 = |bytes_of: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(bytes_of).collect::<Vec<u8>>();
    write(&dir, "utf-8", text.as_bytes());
    write(&dir, "utf-16le", &utf16(u16::to_le_bytes));
    write(&dir, "utf-16be", &utf16(u16::to_be_bytes));
}

/// A POM, its parent, a list of versions and a relocated dependency, separated by NUL.
pub fn maven_poms() {
    let Some(dir) = folder() else { return };
    let documents = [
        "<project><parent><artifactId>p</artifactId></parent><dependencies><dependency><artifactId>a</artifactId>\
         <exclusions><exclusion><groupId>*</groupId></exclusion></exclusions></dependency></dependencies></project>",
        "<project><dependencyManagement><dependencies><dependency><artifactId>a</artifactId><version>${v}</version>\
         <scope>runtime</scope></dependency></dependencies></dependencyManagement><profiles><profile><activation>\
         <jdk>[9,)</jdk></activation><properties><v>[1,&#50;)</v></properties></profile></profiles></project>",
        "<metadata><versioning><versions><version>1.1-rc1</version></versions></versioning></metadata>",
        "<project><distributionManagement><relocation><groupId>n</groupId></relocation></distributionManagement></project>",
        "<project/>",
    ];
    write(&dir, "graph", documents.join("\0").as_bytes());
}

/// A zip file, and a tar file whose long names can change without a new checksum.
pub fn plugin_archives() {
    let Some(dir) = folder() else { return };
    let mut archive = tar::Builder::new(Vec::new());
    let long = format!("lib/{}.jar", "a".repeat(100));
    let mut header = tar::Header::new_gnu();
    header.set_size(0);
    archive.append_data(&mut header, &long, &[][..]).expect("it is in memory");
    header.set_entry_type(tar::EntryType::Symlink);
    archive.append_link(&mut header, format!("{long}.1"), format!("../{long}")).expect("it is in memory");
    write(&dir, "tar", &archive.into_inner().expect("it is in memory"));

    let zip = || {
        let mut archive = rawzip::ZipArchiveWriter::new(Vec::new());
        let (mut entry, config) = archive.new_file("lib/a.jar").start()?;
        let (_, descriptor) = config.wrap(&mut entry).finish()?;
        entry.finish(descriptor)?;
        archive.finish()
    };
    write(&dir, "zip", &zip().expect("it is in memory"));
}

/// A valid input of each kind, after the byte that selects the kind.
pub fn authentication() {
    const NONCE: &str = "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";
    let Some(dir) = folder() else { return };
    let scram = format!("n,a=u,n=u,r=x,a=b\nc=bixhPXUs,r=x{NONCE},p=AAAA");
    let inputs = [
        "u\0u\0password",
        &scram,
        &scram,
        "n,,\x01auth=Bearer eyJhbGciOiJSUzI1NiJ9.e30.AAAA\x01\x01\n{\"keys\":[{\"kty\":\"RSA\",\"n\":\"AQAB\",\"e\":\"AQAB\"}]}",
        &format!("r={NONCE}x,s=AAAA,i=4096\nv=AAAA"),
        "a.PlainLoginModule required /* c */ user_a=\"b\\101\" c='d' e=f;",
        "RULE:^CN=(?<n>.*?),O=\\/.*$/$1${n}/L,DEFAULT\nCN=a,O=/b",
        "serial=00:AB # c\n0x1",
        "-----BEGIN ENCRYPTED PRIVATE KEY-----\nMAA=\n-----END ENCRYPTED PRIVATE KEY-----\n",
    ];
    numbered(&inputs.map(str::as_bytes));
    write(
        &dir,
        "jaas-file",
        b"\x05a.KafkaServer { M required a=\"b\"; // c\n N optional; };\nKafkaClient {};",
    );
    write(&dir, "jks", &[&[8][..], include_bytes!("../../../broker/security/testdata/keytool.jks")].concat());
}

/// Each input after a byte with its index.
pub fn numbered(inputs: &[&[u8]]) {
    let Some(dir) = folder() else { return };
    for (kind, input) in inputs.iter().enumerate() {
        write(&dir, &kind.to_string(), &[&[kind as u8], *input].concat());
    }
}

/// Manifest files in YAML and JSON, in UTF-8 and UTF-16.
pub fn manifests() {
    const ALIASES: &str = "%YAML 1.1\n---\n{apiVersion: ottla.dev/v1alpha1, kind: KafkaTopicList, items: [\
                           &t {metadata: {name: a}, spec: {cluster: !!str c}}, {<<: [*t], status: {}}]}\n...\n";
    const JSON: &str = r#"{"apiVersion": "v1", "kind": "Namespace"}
        {"apiVersion": "ottla.dev/v1alpha1", "kind": "KafkaTopic", "metadata": {"name": "a"}, "spec": {"cluster": "c"}}"#;

    let Some(dir) = folder() else { return };
    let files = [
        include_str!("../../data/valid/everything.yaml"),
        include_str!("../../data/valid/config-values.yaml"),
    ];
    let strimzi = include_str!("../../../operator/import/tests/strimzi.yaml");
    for (index, text) in files.into_iter().chain([ALIASES, JSON, strimzi]).enumerate() {
        write(&dir, &format!("utf8-{index}"), text.as_bytes());
        let utf16: Vec<u8> = format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        write(&dir, &format!("utf16-{index}"), &utf16);
    }
}

/// Record batches, workers' files, and MirrorMaker 2's records.
pub fn mirror() {
    const FILE: &str = "name: dr\nmode: MirrorMaker2\nsource: {bootstrapServers: 'a:9092', tls: {}}\n\
                        target: {bootstrapServers: 'b:9092'}\ntopics: {include: ['(a|b)+\\..*']}\n\
                        mirrorMaker2: {sourceAlias: a, takeOver: {}}\nmaxBytesPerSecond: 1Mi\n";
    record_batches();

    let Some(dir) = folder() else { return };
    write(&dir, "file", FILE.as_bytes());
    write(
        &dir,
        "report",
        br#"{"workers":1,"topics":{"t":{"lagRecords":1}},"problems":[{"reason":"Diverged","message":""}]}"#,
    );
    write(&dir, "state", br#"{"next":9,"epochs":[[0,0],[3,5]],"skipped":[1,2,3]}"#);
    write(&dir, "mark", br#"{"link":"dr","stage":"Promoted","sourceClusterId":"a","origins":["a"]}"#);

    let records: [(&str, &[u8], &[u8]); 3] = [
        (
            "progress",
            br#"["MirrorSourceConnector",{"cluster":"a","partition":0,"topic":"t"}]"#,
            br#"{"offset":41}"#,
        ),
        ("checkpoint", b"\0\x01g\0\x03a.t\0\0\0\x02", b"\0\0\0\0\0\0\0\0\0\x0a\0\0\0\0\0\0\0\x07\0\0"),
        ("sync", b"\0\x01t\0\0\0\x02", b"\0\0\0\0\0\0\0\x0a\0\0\0\0\0\0\0\x07"),
    ];
    for (name, key, value) in records {
        // The first byte is the position of the value.
        write(&dir, name, &[&[key.len() as u8 + 1], key, value].concat());
    }
}

/// Writes the input that `input` builds from instances of every message and version.
fn messages(input: impl Fn(&MessageType, i16, &[u8]) -> Option<BytesMut>) {
    let Some(dir) = folder() else { return };
    for message in MESSAGES {
        for version in message.versions.clone() {
            for seed in 0..EACH {
                if let Some(input) = input(message, version, &body(message, version, seed)) {
                    write(&dir, &format!("{}-{version}-{seed}", message.name), &input);
                }
            }
        }
    }
}

fn folder() -> Option<PathBuf> {
    std::env::var_os(VARIABLE).map(PathBuf::from)
}

fn write(dir: &Path, name: &str, bytes: &[u8]) {
    let written: Result<()> = fs::create_dir_all(dir).and_then(|()| fs::write(dir.join(name), bytes));
    written.unwrap_or_else(|error| panic!("{}: {error}", dir.display()));
}

fn named(name: &str) -> Option<&'static MessageType> {
    MESSAGES.iter().find(|message| message.name == name)
}

fn body(message: &MessageType, version: i16, seed: u64) -> Bytes {
    let value = (message.sample)(&mut Random::new(seed), version);
    let mut encoder = Encoder::new();
    value.encode(&mut encoder, version).expect("a sample can be written");
    encoder.into_bytes().expect("it is in memory")
}
