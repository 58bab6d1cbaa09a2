// Made from `schemas` by `cargo run --example generate`; not to be edited.

use crate::generated_code::*;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct AlterMirrorTopicsRequest {
    pub timeout_ms: i32,
    pub topics: Vec<AlterMirrorTopic>,
}

impl Message for AlterMirrorTopicsRequest {
    const NAME: &'static str = "AlterMirrorTopicsRequest";
    const VERSIONS: RangeInclusive<i16> = 0..=1;
    const FLEXIBLE: Option<i16> = Some(0);

    fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        known_version::<Self>(version)?;
        let timeout_ms = d.i32()?;
        let topics = d.array(true, |d| AlterMirrorTopic::decode(d, version))?;
        d.skip_tagged_fields()?;
        Ok(Self { timeout_ms, topics })
    }

    fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        encodable_version::<Self>(version)?;
        e.i32(self.timeout_ms);
        e.array_len(self.topics.len(), true)?;
        for item in &self.topics {
            item.encode(e, version)?;
        }
        e.no_tagged_fields();
        Ok(())
    }
}

impl Request for AlterMirrorTopicsRequest {
    const API_KEY: ApiKey = ApiKey::AlterMirrorTopics;
    type Response = super::AlterMirrorTopicsResponse;
}

#[derive(Clone, Debug, PartialEq)]
pub struct AlterMirrorTopic {
    pub name: String,
    pub topic_id: Uuid,
    pub expected_link: String,
    pub expected_info: String,
    pub link: String,
    pub info: String,
    pub partition_count: i32,
    pub cuts: Option<Vec<AlterMirrorTopicCut>>,
}

impl Default for AlterMirrorTopic {
    fn default() -> Self {
        Self {
            name: String::new(),
            topic_id: Uuid::ZERO,
            expected_link: String::new(),
            expected_info: String::new(),
            link: String::new(),
            info: String::new(),
            partition_count: -1,
            cuts: None,
        }
    }
}

impl AlterMirrorTopic {
    pub(super) fn decode(d: &mut Decoder, version: i16) -> Result<Self, DecodeError> {
        let name = d.string(true)?;
        let topic_id = d.uuid()?;
        let expected_link = d.string(true)?;
        let expected_info = d.string(true)?;
        let link = d.string(true)?;
        let info = d.string(true)?;
        let partition_count = d.i32()?;
        let cuts = if version == 1 {
            d.nullable_array(true, |d| AlterMirrorTopicCut::decode(d, version))?
        } else {
            None
        };
        d.skip_tagged_fields()?;
        Ok(Self { name, topic_id, expected_link, expected_info, link, info, partition_count, cuts })
    }

    pub(super) fn encode(&self, e: &mut Encoder, version: i16) -> Result<(), EncodeError> {
        e.string(&self.name, true)?;
        e.uuid(self.topic_id);
        e.string(&self.expected_link, true)?;
        e.string(&self.expected_info, true)?;
        e.string(&self.link, true)?;
        e.string(&self.info, true)?;
        e.i32(self.partition_count);
        if version == 1 {
            match &self.cuts {
                None => e.null_array(true),
                Some(value) => {
                    e.array_len(value.len(), true)?;
                    for item in value {
                        item.encode(e, version)?;
                    }
                }
            }
        } else if self.cuts.is_some() {
            return Err(EncodeError::FieldAbsent { field: "AlterMirrorTopic.cuts", version });
        }
        e.no_tagged_fields();
        Ok(())
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct AlterMirrorTopicCut {
    pub index: i32,
    pub offset: i64,
}

impl AlterMirrorTopicCut {
    pub(super) fn decode(d: &mut Decoder, _version: i16) -> Result<Self, DecodeError> {
        let index = d.i32()?;
        let offset = d.i64()?;
        d.skip_tagged_fields()?;
        Ok(Self { index, offset })
    }

    pub(super) fn encode(&self, e: &mut Encoder, _version: i16) -> Result<(), EncodeError> {
        e.i32(self.index);
        e.i64(self.offset);
        e.no_tagged_fields();
        Ok(())
    }
}
