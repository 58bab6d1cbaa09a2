//! The stages of the group "Compatibility with Apache Kafka and its clients".

pub(super) mod acl_oracle;
pub(super) mod answers_oracle;
pub(super) mod clients;
pub(super) mod codec_oracle;
pub(super) mod compat_franz_go;
pub(super) mod compat_kafka_python;
pub(super) mod compat_kafka_tests;
pub(super) mod compat_kafka_tools;
pub(super) mod compat_librdkafka;
pub(super) mod compat_transport;
pub(super) mod migration;
pub(super) mod mixed_coordinators;
pub(super) mod scripts;
pub(super) mod share_groups;
pub(super) mod storage_oracle;
pub(super) mod tools_oracle;
