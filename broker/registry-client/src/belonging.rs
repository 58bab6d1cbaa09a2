//! Whether the schema that a key or value seems to name is that of its topic. Any data that starts with a zero
//! byte, such as a number, reads as the id of some schema.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use schemas::{Framed, SchemaId};

use crate::Registry;
use crate::api::encode;
use crate::http::printable;

/// The cache is emptied when it has this many verdicts.
const VERDICTS_MAX: usize = 1000;
/// A doubt expires, because the schema may since have been registered for the topic.
const DOUBT_LIFE: Duration = Duration::from_secs(60);
/// The size of a Long or Double.
const NUMBER_BYTES: usize = 8;

/// By id and the topic's own subject; `None` if the schema belongs to the topic.
pub(crate) type Verdicts = Mutex<HashMap<(SchemaId, String), Option<Doubt>>>;

#[derive(Clone)]
pub(crate) struct Doubt {
    sentence: String,
    /// Whether the schema's subjects are known, and none suggests that this topic uses it.
    is_unrelated: bool,
    since: Instant,
}

impl Registry {
    /// Like [`Framed::new`], but id 0, which only an import can assign, counts if the topic's own subject has it.
    pub async fn framed<'a>(
        &self,
        data: &'a [u8],
        header: Option<&'a [u8]>,
        topic: &str,
        is_key: bool,
    ) -> Option<Framed<'a>> {
        if let Some(framed) = Framed::new(data, header) {
            return Some(framed);
        }
        let framed = Framed::with_id_zero(data)?;
        self.verdict(&framed, topic, is_key).await.is_none().then_some(framed)
    }

    /// `None` if the schema evidently belongs to this part of this topic: a header names it, or its subject is
    /// `TOPIC-key`, `TOPIC-value` or `TOPIC-RecordName`. Otherwise a sentence that says why decoding is a guess.
    pub async fn doubt(&self, framed: &Framed<'_>, topic: &str, is_key: bool) -> Option<String> {
        Some(self.verdict(framed, topic, is_key).await?.sentence)
    }

    /// Whether the data has the size of a number, and nothing relates its schema to the topic.
    pub async fn is_likely_number(&self, framed: &Framed<'_>, topic: &str, is_key: bool) -> bool {
        framed.size() == NUMBER_BYTES
            && self.verdict(framed, topic, is_key).await.is_some_and(|it| it.is_unrelated)
    }

    async fn verdict(&self, framed: &Framed<'_>, topic: &str, is_key: bool) -> Option<Doubt> {
        if framed.is_named_by_header() {
            return None;
        }

        let suffix = if is_key { "-key" } else { "-value" };
        let key = (framed.id, [topic, suffix].concat());
        let cached = self.verdicts.lock().get(&key).cloned();
        if let Some(verdict) =
            cached.filter(|it| it.as_ref().is_none_or(|it| it.since.elapsed() < DOUBT_LIFE))
        {
            return verdict;
        }

        let verdict = self.check_subjects(framed.id, topic, suffix).await;
        let mut verdicts = self.verdicts.lock();
        if verdicts.len() >= VERDICTS_MAX {
            verdicts.clear();
        }

        verdicts.insert(key, verdict.clone());
        verdict
    }

    async fn check_subjects(&self, id: SchemaId, topic: &str, suffix: &str) -> Option<Doubt> {
        let own = [topic, suffix].concat();
        let doubt = |reason: String, is_unrelated| {
            let sentence = format!("This is a guess: the first bytes name schema {id}, {reason}.");
            Some(Doubt { sentence, is_unrelated, since: Instant::now() })
        };

        // More registries have this path than `/subjects`.
        let target = format!("/schemas/ids/{id}/versions?deleted=true&subject={}", encode(&own));
        let uses: Vec<Use> = match self.get(&target).await {
            Ok(uses) => uses,
            Err(error) => return doubt(format!("whose subjects cannot be listed: {error}"), false),
        };
        let names = || uses.iter().map(|it| without_context(&it.subject));
        if names().any(|name| name == own) {
            return None;
        }
        let Some(first) = uses.first() else {
            return doubt("for which the registry lists no subject".to_owned(), false);
        };

        let decoder = self.decoder(id, &own).await.ok();
        let is_record = |name: &str| decoder.as_ref().is_some_and(|decoder| decoder.has_record(name));
        if names().filter_map(|name| name.strip_prefix(topic)?.strip_prefix('-')).any(is_record) {
            return None;
        }

        let related = names().find(|name| {
            is_record(name) || name.strip_suffix(suffix).is_some_and(|source| is_copy(topic, source))
        });
        let subject = printable(related.unwrap_or(&first.subject));
        doubt(format!("which belongs to subject {subject} and not to {own}"), related.is_none())
    }
}

#[derive(serde::Deserialize)]
struct Use {
    subject: String,
}

fn without_context(subject: &str) -> &str {
    subject.strip_prefix(":.").and_then(|rest| rest.split_once(':')).map_or(subject, |(_, name)| name)
}

/// Whether `topic` has a usual name for a mirror, dead-letter or retry topic of `source`.
fn is_copy(topic: &str, source: &str) -> bool {
    const SEPARATORS: [char; 3] = ['.', '-', '_'];
    let ending =
        topic.strip_prefix(source).and_then(|rest| rest.strip_prefix(SEPARATORS)).map(str::to_lowercase);
    topic.strip_suffix(source).is_some_and(|prefix| prefix.ends_with(SEPARATORS))
        || ending
            .is_some_and(|ending| ["dlq", "dlt", "dead", "retry"].iter().any(|word| ending.starts_with(word)))
}
