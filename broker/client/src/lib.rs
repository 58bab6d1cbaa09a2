//! A Kafka client on `Env`: connections, metadata, admin calls, produce, fetch and groups.
//!
//! The client has layers, and each can be used without those above it. [`Connection`] is one pipelined connection to one
//! node. [`Client`] caches cluster metadata and routes to leaders, coordinators and the controller, with retries by error
//! class under an overall deadline; the admin calls are its methods. [`Producer`], [`Fetcher`], [`GroupMember`] and
//! [`Consumer`] build on it, as do [`BatchFetcher`] and [`BatchProducer`], which move whole batches. [`ShareConsumer`]
//! reads in a share group.
//!
//! It needs no runtime beyond `Env` and the channels of `tokio::sync`, so it also runs in the simulator. Every queue,
//! cache and wait has a configured bound.
//!
//! Only [`BatchProducer`] writes in transactions. The client administers groups of KIP-848, but does not join them. TLS
//! is provided by the `Env`; SASL is configured with [`ConnectionConfig::sasl`].

mod admin;
mod batches;
mod client;
mod config;
mod connection;
mod consumer;
mod error;
mod failure_streak;
mod fetcher;
mod group;
mod metadata;
mod producer;
mod retry;
mod share;

pub use admin::{
    ActiveProducer, AlterConfig, AlterConfigOp, AttributedTopic, BackupState, BrokerProblem, BucketState,
    ClientConnection, ClientFilter, ConfigEntry, ConfigResource, ConfigResourceType, ConfigSource,
    ConnectedClients, ControllerListener, CreateTopic, CreatedTopic, DelegationToken, DescribedCluster,
    DescribedGroup, DescribedMember, DescribedPartition, DescribedSession, DescribedTopic,
    DescribedTransaction, ElectionType, Erasure, Feature, FollowerLag, HangingTransaction, ListedGroup,
    ListedOffset, ListedPoint, ListedTransaction, LogDir, LogDirReplica, MirrorChange, MirrorMark,
    MirrorTopic, NamedPoint, NewPartitions, OffsetCommit, OffsetKind, OffsetSpec, PointPage, PointRequest,
    PointSummary, PrivilegedUsers, Quorum, QuorumReplica, QuotaEntity, Reassignment, Recovery, RemoteProblem,
    RemoteReplica, RemoteReport, RemoteSelection, RemoteStorage, RestoreState, RetentionHold, ScramChange,
    ScramCredentials, ShareOffset, ShareOffsets, Standing, StoredCredentials, StreamsTasks, TopicRestore,
    TopicRestoreState, TopicUse, TopicZoneTraffic, TransactionFilter, UpgradeType, ZoneTraffic,
    call_separately, first_error,
};
pub use batches::{
    Acknowledged, BatchFetcher, BatchProducer, Epoch, FetchFailure, FetchPosition, IdempotentProducer,
    OpenTransaction, TransactionalProducer, TransferWindow,
};
pub use client::{Client, Lane};
pub use config::ClientConfig;
pub use connection::{
    ApiVersions, AwsSigner, Connection, ConnectionConfig, Response, Sasl, TicketSource, TokenSource, Tunnels,
};
pub use consumer::{Consumer, ConsumerConfig, StartAt};
pub use error::{BrokerError, ClientError, RetryClass, Subject};
pub use failure_streak::FailureStreak;
pub use fetcher::{Fetched, FetchedPartition, FetchedRecords, Fetcher, FetcherConfig, IsolationLevel};
pub use group::{Assignment, Assignor, GroupConfig, GroupMember, GroupStatus, Rank, RankedMember};
pub use metadata::{Broker, Metadata, Partition, Topic};
pub use producer::{Acks, Delivered, Delivery, Producer, ProducerConfig, ProducerRecord, murmur2};
pub use share::{Acquired, ShareConsumer};
