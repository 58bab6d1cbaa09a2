//! Tests a store before this broker relies on it: every kind of request, and both write conditions.

use bytes::Bytes;
use env::{Env, PutCondition};
use remote::{Garbage, keys};

use super::Ownership;
use crate::remote::{RemoteError, RemoteErrorKind};

impl<E: Env> Ownership<E> {
    pub(super) async fn probe(&self) -> Result<(), RemoteError> {
        let store = &self.store;
        let own_prefix = format!("{}-", self.context.node.config.node_id);

        // Leftovers go first, so that they do not accumulate without the permission to delete.
        let leftovers = store.list(keys::PROBES, None).await?.objects;
        for name in leftovers.iter().filter(|name| name.starts_with(&own_prefix)) {
            self.delete_probe(name).await?;
        }

        let name = format!("{own_prefix}{:016x}", self.context.node.env.random_u64());
        let key = format!("{}{name}", keys::PROBES);
        let put = |text: &'static str, condition| store.put(&key, vec![Bytes::from(text)], condition);
        let first = put("first", PutCondition::IfAbsent).await?;
        put("second", PutCondition::IfMatch(first.clone())).await?;

        for false_condition in [PutCondition::IfAbsent, PutCondition::IfMatch(first)] {
            match put("third", false_condition).await {
                Err(error) if error.kind == RemoteErrorKind::Retry => {}
                Err(error) => return Err(error),
                Ok(_) => {
                    // The next probe deletes it otherwise.
                    let _ = self.delete_probe(&name).await;
                    return Err(self.ignores_conditions());
                }
            }
        }

        let is_as_written =
            |bytes: &Bytes| (bytes == "eco").then_some(()).ok_or("it differs from what was written");
        store.get_range(&key, 1..4, is_as_written).await?;
        self.delete_probe(&name).await
    }

    /// Deletes one of this broker's probes, which it writes before it claims the bucket.
    async fn delete_probe(&self, name: &str) -> Result<(), RemoteError> {
        self.store.delete(&Garbage::probe(name)).await
    }

    fn ignores_conditions(&self) -> RemoteError {
        let message = format!(
            "the store of {} ignores If-Match or If-None-Match, so a former leader could destroy records; use a store \
             with conditional writes, and gs:// for Google Cloud Storage",
            self.context.config.bucket
        );
        RemoteError::new(RemoteErrorKind::IgnoresConditions, message)
    }
}
