//! Decodes the records of one topic for one request: as the user chose, by their schemas, or as a coordinator's state.

use std::collections::HashMap;
use std::sync::Arc;

use records::Record;
use registry_client::Registry;
use schemas::{KEY_SCHEMA_HEADER, SchemaId, VALUE_SCHEMA_HEADER};
use serde_json::json;

use super::decoded::Decoded;
use super::part::{Decoder, Part};
use crate::call::Call;
use crate::error::{Error, Kind, Result};

pub const PARTS: [&str; 2] = ["key", "value"];
/// Other data, such as a number, can also start with a zero byte. One step asks for at most this many ids of
/// keys in vain, and as many of values.
const UNUSABLE_IDS_MAX: usize = 100;

pub struct Reader {
    registry: Option<Arc<Registry>>,
    topic: String,
    /// Of keys and of values, as the other arrays are.
    decoders: [Decoder; 2],
    subjects: [String; 2],
    /// Why each of these schemas cannot be used.
    unusable: [HashMap<SchemaId, String>; 2],
    /// Why nothing more is decoded.
    registry_failure: Option<String>,
}

impl Reader {
    /// With the decoders that the parameters `keyAs` and `valueAs` name.
    pub fn new(call: &Call<'_>, topic: &str) -> Result<Self> {
        let [key, value] = ["keyAs", "valueAs"].map(|parameter| {
            let name = call.text(parameter);
            serde_json::from_value(json!(name)).map_err(|_| {
                Kind::Invalid.error(format!("There is no decoder {name:?}. Choose one from the list."))
            })
        });
        Ok(Self {
            registry: call.session.registry(call.target)?,
            topic: topic.to_owned(),
            decoders: [key?, value?],
            subjects: PARTS.map(|part| format!("{topic}-{part}")),
            unusable: Default::default(),
            registry_failure: None,
        })
    }

    /// Why some records that name a schema were not decoded.
    pub fn problem(&self) -> Option<String> {
        let gave_up = self.unusable.iter().rposition(|ids| ids.len() == UNUSABLE_IDS_MAX).map(|index| {
            format!(
                "Further {}s were not decoded, because {UNUSABLE_IDS_MAX} of them name no existing schema. If they \
                 are numbers, choose their decoder.",
                PARTS[index]
            )
        });
        self.registry_failure.clone().or(gave_up)
    }

    pub async fn decode(&mut self, record: Record) -> Decoded {
        let state = (record.key.as_ref())
            .and_then(|key| wire_views::state_records::decode(&self.topic, key, record.value.as_deref()));
        let mut parts = [None, None];
        for (index, bytes) in [&record.key, &record.value].into_iter().enumerate() {
            let Some(bytes) = bytes else { continue };
            let part = parts[index].insert(Part::new(bytes, self.decoders[index]));
            match (part.decoder, &state) {
                (Decoder::Automatic, Some(Ok((key, value)))) => {
                    part.decoded = [Some(key), value.as_ref()][index].cloned();
                }
                (Decoder::Automatic, Some(Err(error))) => {
                    part.problem = Some(format!("It is not a known record of {}: {error}", self.topic));
                }
                (Decoder::Automatic | Decoder::Schema, _) => self.apply_schema(&record, index, part).await,
                _ => {}
            }
        }
        Decoded { record, parts }
    }

    async fn apply_schema(&mut self, record: &Record, index: usize, part: &mut Part) {
        let name = [KEY_SCHEMA_HEADER, VALUE_SCHEMA_HEADER][index];
        let header = record.headers.iter().rfind(|it| it.key == name).and_then(|it| it.value.as_deref());
        let bytes = part.bytes.clone();
        let is_chosen = part.decoder == Decoder::Schema;
        let refusal = |why: &str| is_chosen.then(|| format!("{why}. Choose another decoder."));
        let Some(registry) = self.registry.clone().filter(|_| self.registry_failure.is_none()) else {
            part.problem = refusal("The console reaches no schema registry");
            return;
        };
        let Some(framed) = registry.framed(&bytes, header, &self.topic, index == 0).await else {
            part.problem = refusal("It names no schema");
            return;
        };

        // Every Long from 0 to 2^55 starts like a schema's id.
        let may_be_long = !is_chosen && header.is_none() && bytes.len() == size_of::<i64>();
        let decoder = match self.decoder(&registry, framed.id, index).await {
            Ok(decoder) => decoder,
            Err(problem) => {
                part.problem = problem.filter(|_| !may_be_long);
                return;
            }
        };

        match (decoder.decode_readable(&framed), registry.doubt(&framed, &self.topic, index == 0).await) {
            (Ok(_), Some(_))
                if may_be_long && registry.is_likely_number(&framed, &self.topic, index == 0).await =>
            {
                part.problem = Some(format!(
                    "It may be a number, or have schema {}, which is not known to be this topic's. Choose a decoder.",
                    framed.id
                ));
            }
            (Err(_), Some(_)) if may_be_long => {}
            (Ok(json), doubt) => {
                part.decoded = Some(json);
                part.schema = Some(framed.id);
                part.problem = doubt;
                part.message = decoder.message(&framed);
            }
            (Err(error), _) => {
                part.problem = Some(format!("It does not match schema {}: {error}", framed.id))
            }
        }
    }

    /// The error is `None` if [`Reader::problem`] has it.
    async fn decoder(
        &mut self,
        registry: &Registry,
        id: SchemaId,
        index: usize,
    ) -> std::result::Result<Arc<schemas::Decoder>, Option<String>> {
        let unusable = &mut self.unusable[index];
        if unusable.contains_key(&id) || unusable.len() == UNUSABLE_IDS_MAX {
            return Err(unusable.get(&id).cloned());
        }
        registry.decoder(id, &self.subjects[index]).await.map_err(Error::from).map_err(|error| {
            if matches!(error.kind, Kind::NotFound | Kind::Invalid) {
                let problem =
                    format!("It seems to have schema {id}, which cannot be used: {}", error.message);
                return Some(unusable.entry(id).or_insert(problem).clone());
            }
            self.registry_failure =
                Some(format!("Records are shown and filtered undecoded. {}", error.message));
            None
        })
    }
}
