// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, PartialEq)]
pub struct RestoreTopicRequest {
    pub topic: String,
    pub source: String,
    pub source_id: Uuid,
    pub point: String,
    pub until: String,
    pub is_exact: bool,
    pub groups: Vec<String>,
    pub has_all_groups: bool,
    pub replication_factor: i16,
    pub configs: Vec<RestoredConfig>,
    pub requester: String,
    pub refuses_superseded: bool,
    pub superseded_id: Uuid,
    pub validate_only: bool,
}

impl Default for RestoreTopicRequest {
    fn default() -> Self {
        Self {
            topic: String::new(),
            source: String::new(),
            source_id: Uuid::ZERO,
            point: String::new(),
            until: String::new(),
            is_exact: false,
            groups: Vec::new(),
            has_all_groups: false,
            replication_factor: -1,
            configs: Vec::new(),
            requester: String::new(),
            refuses_superseded: false,
            superseded_id: Uuid::ZERO,
            validate_only: false,
        }
    }
}

impl Message for RestoreTopicRequest {
    const NAME: &'static str = "RestoreTopicRequest";
    const VERSIONS: RangeInclusive<i16> = 0..=0;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let topic = d.string(true)?;
        let source = d.string(true)?;
        let source_id = d.uuid()?;
        let point = d.string(true)?;
        let until = d.string(true)?;
        let is_exact = d.bool()?;
        let groups = d.array(true, |d| d.string(true))?;
        let has_all_groups = d.bool()?;
        let replication_factor = d.i16()?;
        let configs = d.array(true, |d| RestoredConfig::decode(d, version))?;
        let requester = d.string(true)?;
        let refuses_superseded = d.bool()?;
        let superseded_id = d.uuid()?;
        let validate_only = d.bool()?;
        d.skip_tagged_fields()?;
        Ok(Self {
            topic,
            source,
            source_id,
            point,
            until,
            is_exact,
            groups,
            has_all_groups,
            replication_factor,
            configs,
            requester,
            refuses_superseded,
            superseded_id,
            validate_only,
        })
    }

    fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        encodable_version::<Self>(version)?;
        e.string(&self.topic, true)?;
        e.string(&self.source, true)?;
        e.uuid(self.source_id);
        e.string(&self.point, true)?;
        e.string(&self.until, true)?;
        e.bool(self.is_exact);
        e.array_len(self.groups.len(), true)?;
        for item in &self.groups {
            e.string(item, true)?;
        }
        e.bool(self.has_all_groups);
        e.i16(self.replication_factor);
        e.array_len(self.configs.len(), true)?;
        for item in &self.configs {
            item.encode(e, version)?;
        }
        e.string(&self.requester, true)?;
        e.bool(self.refuses_superseded);
        e.uuid(self.superseded_id);
        e.bool(self.validate_only);
        e.no_tagged_fields();
        Ok(())
    }
}

impl Request for RestoreTopicRequest {
    const API_KEY: ApiKey = ApiKey::RestoreTopic;
    type Response = super::RestoreTopicResponse;
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct RestoredConfig {
    pub name: String,
    pub value: String,
}

impl RestoredConfig {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let name = d.string(true)?;
        let value = d.string(true)?;
        d.skip_tagged_fields()?;
        Ok(Self { name, value })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.string(&self.name, true)?;
        e.string(&self.value, true)?;
        e.no_tagged_fields();
        Ok(())
    }
}
