//! Reads a cluster as a client does, and turns the responses into the ledger's views.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use client::{
    Client, ClientConfig, ClientError, ConfigResource, ConfigSource, IsolationLevel, OffsetSpec, Recovery,
    RemoteSelection, Sasl,
};
use model::{ErrorCode, Offset, PartitionIndex, TopicPartition, Uuid};
use security::scram::ScramMechanism;
use sim::SimEnv;

use super::ledger::{ClusterView, GROUP, Key, Leak, PartitionView, Place, RecordId, TopicView};
use super::manifests::SCRAM_PORT;
use super::site::Site;
use crate::harness::{self, Harness};

/// The port of the nodes' own listener. Its clients are super users, as `ottla` is in a broker's pod.
const NODE_PORT: u16 = 9091;
/// A fetch of tiered records is empty until the broker has downloaded them, and retention can overtake a reader.
const FRUITLESS_FETCH_COUNT_MAX: u32 = 10;
const FETCH_BACKOFF: Duration = Duration::from_millis(200);

/// A new client, which has cached nothing of an earlier cluster. `None` if the cluster has no StatefulSet.
pub fn super_user(harness: &Harness, site: Site) -> Option<Client<SimEnv>> {
    let bootstrap = harness.broker_addresses(site.name(), NODE_PORT);
    (!bootstrap.is_empty()).then(|| harness::client(&harness.env, bootstrap))
}

/// The state of the backup and of restores; `None` in a cluster without a bucket.
pub async fn recovery(client: &Client<SimEnv>) -> Result<Option<Recovery>, ClientError> {
    let responses = client.describe_remote_storage_of_all(RemoteSelection::None).await?;
    let responses: Vec<_> = responses.into_iter().map(|(_, response)| response).collect::<Result<_, _>>()?;
    Ok(Recovery::from_responses(&responses))
}

/// Reads every topic. Returns the view, and the error of each topic that it leaves unread.
pub async fn view(
    harness: &Harness,
    client: &Client<SimEnv>,
    recovery: Option<&Recovery>,
) -> Result<(ClusterView, BTreeMap<String, ClientError>), ClientError> {
    let mut view = ClusterView { began: harness.now_ms(), ..ClusterView::default() };
    let mut errors = BTreeMap::new();
    let topics = list_topics(client).await?;
    let committed = group_offsets(client).await?;

    for (name, (id, partition_count)) in &topics {
        let mut topic = TopicView { id: id.to_string(), ..TopicView::default() };
        let read = async {
            for index in 0..*partition_count {
                let partition = TopicPartition::new(name, PartitionIndex(index as i32));
                let mut read = read_partition(harness, client, &partition, &mut topic.records).await?;
                read.committed = committed.get(&partition).map(|offset| offset.0);
                topic.partitions.push(read);
            }
            // After the records, so that the view has every config that has deleted one.
            read_configs(client, name, &mut topic).await
        };
        match read.await {
            Ok(()) => drop(view.topics.insert(name.clone(), topic)),
            Err(error) => drop(errors.insert(name.clone(), error)),
        }
    }

    // A topic that was created, deleted or replaced meanwhile is left to the next view.
    let afterwards = list_topics(client).await?;
    let changed =
        topics.keys().chain(afterwards.keys()).filter(|name| topics.get(*name) != afterwards.get(*name));
    view.unread = changed.chain(errors.keys()).cloned().collect();
    view.topics.retain(|name, _| !view.unread.contains(name));

    // A hold that has lasted until after the read has lasted throughout it.
    if recovery.is_some()
        && let Some(recovery) = self::recovery(client).await?
    {
        add_restores(&recovery, &mut view);
    }
    view.ended = harness.now_ms();
    Ok((view, errors))
}

fn add_restores(recovery: &Recovery, view: &mut ClusterView) {
    for topic in view.topics.values_mut() {
        let restore = recovery.topic_restores.iter().find(|restore| restore.topic_id.to_string() == topic.id);
        topic.restored_from = restore.map(|restore| restore.source_id.to_string());
        topic.is_held = recovery.retention_holds.iter().any(|hold| hold.topic_id.to_string() == topic.id);
    }
}

/// The id and the partition count of each topic that is not Kafka's or a link's own.
async fn list_topics(client: &Client<SimEnv>) -> Result<BTreeMap<String, (Uuid, usize)>, ClientError> {
    let metadata = client.all_topics().await?;
    let topics = metadata.topics.values().filter(|topic| !topic.name.starts_with("__"));
    Ok(topics.map(|topic| (topic.name.clone(), (topic.id, topic.partitions.len()))).collect())
}

pub async fn group_offsets(client: &Client<SimEnv>) -> Result<BTreeMap<TopicPartition, Offset>, ClientError> {
    match client.fetch_offsets(GROUP, None).await {
        Err(error) if error.code() == Some(ErrorCode::GroupIdNotFound) => Ok(BTreeMap::new()),
        offsets => Ok(offsets?.into_iter().map(|(partition, commit)| (partition, commit.offset)).collect()),
    }
}

pub async fn start_offset(
    client: &Client<SimEnv>,
    partition: &TopicPartition,
) -> Result<Offset, ClientError> {
    listed_offset(client, partition, OffsetSpec::Earliest).await
}

pub async fn end_offset(client: &Client<SimEnv>, partition: &TopicPartition) -> Result<Offset, ClientError> {
    listed_offset(client, partition, OffsetSpec::Latest).await
}

async fn listed_offset(
    client: &Client<SimEnv>,
    partition: &TopicPartition,
    spec: OffsetSpec,
) -> Result<Offset, ClientError> {
    let request = [(partition.clone(), spec)].into();
    let listed = client.list_offsets(&request, IsolationLevel::ReadUncommitted).await.pop();
    let offset = listed.map(|(_, listed)| listed).transpose()?.and_then(|listed| listed.offset);
    offset.ok_or_else(|| ClientError::NotAvailable(format!("{partition} has no offset for {spec:?}")))
}

async fn read_partition(
    harness: &Harness,
    client: &Client<SimEnv>,
    partition: &TopicPartition,
    records: &mut BTreeSet<Place>,
) -> Result<PartitionView, ClientError> {
    let index = partition.partition.0 as usize;
    let mut start = start_offset(client, partition).await?;
    let mut next = start;

    let mut fruitless_count = 0;
    while fruitless_count < FRUITLESS_FETCH_COUNT_MAX {
        let fetched = match client.fetch_batches(partition, next).await {
            Err(error) if error.code() == Some(ErrorCode::OffsetOutOfRange) => {
                start = start_offset(client, partition).await?;
                next = start;
                records.retain(|place| place.partition != index);
                fruitless_count += 1;
                continue;
            }
            fetched => fetched?,
        };

        for record in fetched.records() {
            let record = record?;
            records.insert(Place { partition: index, offset: record.offset.0, record: record_id(&record) });
        }
        if fetched.next_offset >= fetched.last_stable_offset {
            // As in Kafka, a new leader's high watermark can be behind that of its predecessor. Only ListOffsets
            // waits until it has caught up.
            let listed_end = end_offset(client, partition).await?;
            let (stable_end, end) = (fetched.last_stable_offset.0, fetched.high_watermark.max(listed_end).0);
            return Ok(PartitionView { start: start.0, stable_end, end, committed: None });
        }

        if fetched.next_offset == next {
            fruitless_count += 1;
            harness.world.sleep(FETCH_BACKOFF).await;
        }
        next = fetched.next_offset;
    }
    Err(ClientError::NotAvailable(format!("fetches of {partition} return nothing at offset {next}")))
}

/// A record's id is its value, or the header of a tombstone.
pub fn record_id(record: &records::Record) -> RecordId {
    let text = record.value.as_ref().or_else(|| record.headers.first()?.value.as_ref());
    let id = text.and_then(|text| RecordId::from_value(text));
    id.unwrap_or_else(|| panic!("no producer has sent {record:?}"))
}

async fn read_configs(client: &Client<SimEnv>, name: &str, topic: &mut TopicView) -> Result<(), ClientError> {
    let keys = Key::ALL.map(|key| key.name().to_owned());
    let resources = [ConfigResource::topic(name)];

    for (_, entries) in client.describe_configs(&resources, Some(&keys), /* with_documentation */ false).await
    {
        for entry in entries? {
            let Some((key, value)) = Key::from_name(&entry.name).zip(entry.value) else { continue };
            let is_own = entry.source == ConfigSource::Topic;
            let configs = if is_own { &mut topic.own_configs } else { &mut topic.default_configs };
            configs.insert(key, value);
        }
    }
    Ok(())
}

/// Logs in to the main cluster, and returns which of the topics the user may read; `None` if the password is refused.
pub async fn try_login(
    harness: &Harness,
    user: &str,
    password: &str,
    topics: &BTreeSet<String>,
) -> Result<Option<BTreeSet<String>>, ClientError> {
    let login = Leak { user: user.to_owned(), token_id: None, secret: password.to_owned() };
    let Some(client) = log_in(harness, Site::Main, &login).await? else { return Ok(None) };

    let mut readable = BTreeSet::new();
    for topic in topics {
        // A fetch would report a topic that the user may not even describe as unknown.
        if client.topic(topic).await.is_err_and(|error| error.is_denied()) {
            continue;
        }

        // The broker checks the permission before the offset, and this offset spares it the read.
        let beyond_end = Offset(1 << 40);
        match client.fetch_batches(&TopicPartition::new(topic, PartitionIndex(0)), beyond_end).await {
            Err(error) if error.is_denied() => {}
            Err(error) if error.code() != Some(ErrorCode::OffsetOutOfRange) => return Err(error),
            _ => drop(readable.insert(topic.clone())),
        }
    }
    Ok(Some(readable))
}

/// Whether a password or a token logs in to a cluster.
pub async fn try_leak(harness: &Harness, site: Site, leak: &Leak) -> Result<bool, ClientError> {
    Ok(log_in(harness, site, leak).await?.is_some())
}

/// Creates a delegation token in the main cluster with a password.
pub async fn create_token(harness: &Harness, password: &Leak) -> Result<Leak, ClientError> {
    let client = log_in(harness, Site::Main, password).await?;
    let client = client.ok_or_else(|| ClientError::NotAvailable(format!("{password} is refused")))?;
    let token = client.create_delegation_token(None, &[], None).await?;

    // The broker learns of the token a moment after the controller.
    harness.world.sleep(Duration::from_secs(1)).await;
    Ok(Leak { user: password.user.clone(), token_id: Some(token.id), secret: token.hmac.expose().to_owned() })
}

/// `None` if the login is refused.
async fn log_in(harness: &Harness, site: Site, login: &Leak) -> Result<Option<Client<SimEnv>>, ClientError> {
    let mut config = ClientConfig {
        bootstrap: harness.broker_addresses(site.name(), SCRAM_PORT),
        deadline: Duration::from_secs(5),
        ..ClientConfig::default()
    };
    let mechanism = ScramMechanism::Sha512;
    let secret = login.secret.as_str().into();
    config.connection.sasl = Some(match login.token_id.clone() {
        Some(token_id) => Sasl::DelegationToken { mechanism, token_id, hmac: secret },
        None => Sasl::Scram { mechanism, user: login.user.clone(), password: secret },
    });
    let client = Client::new(harness.env.clone(), config)?;

    match client.any_broker().await {
        Err(ClientError::Authentication { .. }) => Ok(None),
        connection => connection.map(|_| Some(client)),
    }
}

/// The topics that one broker lets a user without ACLs read: as a member of `group`, and outside it.
///
/// The simulator has no identity provider, so the broker is asked as the schema registry asks it.
pub async fn readable_by_group(
    client: &Client<SimEnv>,
    group: &str,
    topics: &BTreeSet<String>,
) -> Result<[BTreeSet<String>; 2], ClientError> {
    let broker = client.any_broker().await?;
    let readable_with = async |groups| {
        let request = wire::DescribeAccessRequest {
            principal: Some("User:member".to_owned()),
            groups,
            topics: topics.iter().cloned().collect(),
            ..Default::default()
        };
        let response = broker.request(&request, Duration::from_secs(5)).await?;
        assert_eq!(response.topic_operations.len(), topics.len(), "{:?}", response.error_message);

        let may_read = |operations: i32| operations & 1 << security::acl::Operation::Read.code() != 0;
        let described = request.topics.into_iter().zip(response.topic_operations);
        Ok::<_, ClientError>(
            described.filter(|(_, operations)| may_read(*operations)).map(|(topic, _)| topic).collect(),
        )
    };
    Ok([readable_with(vec![group.to_owned()]).await?, readable_with(Vec::new()).await?])
}
