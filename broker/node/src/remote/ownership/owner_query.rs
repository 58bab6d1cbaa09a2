//! Finds out through the bucket whether its owner still runs.
//!
//! Every broker of the owner reads the object `owner-query` a few times a minute, and answers a new one by replacing
//! `owner-reply`. So an idle owner writes nothing, and no clocks are compared.

use std::sync::Arc;

use bytes::Bytes;
use env::{Env, PutCondition};
use remote::keys;
use restore::Reader;

use super::Ownership;
use crate::remote::{RemoteError, RemoteErrorKind};

/// How often each broker of the owner looks for a query, in one interval of the bucket's checks. With 0.4.0 it is four times.
const QUERY_READ_COUNT: u32 = 8;
/// How often the sender looks for a reply in that time. It counts reads and not time, so an outage of the store is not taken
/// for silence.
const REPLY_READ_COUNT: u32 = 60;
/// After this many of those reads, each broker of any release has had one chance to reply.
const SHORT_REPLY_READ_COUNT: u32 = 18;

/// How long the owner may take to reply.
#[derive(Clone, Copy)]
pub(crate) enum QueryPatience {
    /// An administrator has asked for the takeover, and clients wait for it.
    Short,
    /// No administrator has, so a restart of the owner must not count as its end.
    Long,
}

impl<E: Env> Ownership<E> {
    /// Whether the owner replies.
    pub(crate) async fn query_owner(&self, patience: QueryPatience) -> Result<bool, RemoteError> {
        let reader = Reader::new(&*self.store);
        let read_reply = || reader.retrying(|| self.read_text(keys::OWNER_REPLY));

        let before = read_reply().await?;
        reader.retrying(|| self.write_random_text(keys::OWNER_QUERY)).await?;

        let read_count = match patience {
            QueryPatience::Short => SHORT_REPLY_READ_COUNT,
            QueryPatience::Long => REPLY_READ_COUNT,
        };
        for _ in 0..read_count {
            self.context.node.env.sleep(self.context.config.check_interval / REPLY_READ_COUNT).await;
            if read_reply().await? != before {
                return Ok(true);
            }
        }
        Ok(false)
    }

    pub(super) async fn reply_loop(self: Arc<Self>) {
        let mut answered = None;
        loop {
            self.context.node.env.sleep(self.context.config.check_interval / QUERY_READ_COUNT).await;
            if self.owned_generation().is_some()
                && let Err(error) = self.reply(&mut answered).await
            {
                tracing::debug!(%error, "failed to answer a query for the bucket's owner; retrying");
            }
        }
    }

    async fn reply(&self, answered: &mut Option<Bytes>) -> Result<(), RemoteError> {
        let query = self.read_text(keys::OWNER_QUERY).await?;
        if query.is_some() && query != *answered {
            self.confirm_ownership().await?;
            self.write_random_text(keys::OWNER_REPLY).await?;
            *answered = query;
        }
        Ok(())
    }

    async fn read_text(&self, key: &str) -> Result<Option<Bytes>, RemoteError> {
        match self.store.get_bytes(key, None).await {
            Err(error) if error.kind == RemoteErrorKind::Missing => Ok(None),
            read => read.map(Some),
        }
    }

    async fn write_random_text(&self, key: &str) -> Result<(), RemoteError> {
        let text = format!("{:016x}", self.context.node.env.random_u64());
        self.store.put(key, vec![text.into()], PutCondition::Always).await.map(drop)
    }
}
