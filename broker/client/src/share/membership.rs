//! The heartbeats of a member of a share group.

use std::collections::BTreeSet;
use std::pin::pin;
use std::time::Duration;

use env::Env;
use futures::future::select;
use model::{ErrorCode, Uuid};
use tokio::sync::watch;
use wire::{ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse};

use super::Key;
use crate::client::Route;
use crate::error::Subject;
use crate::{Client, ClientError, Lane};

const JOIN_EPOCH: i32 = 0;
const LEAVE_EPOCH: i32 = -1;
const INTERVAL_MIN: Duration = Duration::from_millis(100);

/// The assigned partitions, or the error that has ended the heartbeats.
type Assignment = Result<BTreeSet<Key>, ClientError>;

#[derive(Clone)]
pub(super) struct Member {
    pub(super) group: String,
    pub(super) id: String,
}

/// Dropping it stops the heartbeats.
pub(super) struct Membership {
    pub(super) member: Member,
    pub(super) topics: Vec<String>,
    assignment: watch::Receiver<Assignment>,
}

impl Membership {
    pub(super) fn start<E: Env>(client: &Client<E>, group: &str, topics: Vec<String>) -> Self {
        let env = client.env();
        let client = client.clone();
        let member =
            Member { group: group.to_owned(), id: Uuid::from_random(|| env.random_u64()).to_string() };
        let (sender, assignment) = watch::channel(Ok(BTreeSet::new()));
        let membership = Self { member: member.clone(), topics: topics.clone(), assignment };
        env.spawn("share-heartbeat", async move {
            select(pin!(sender.closed()), pin!(heartbeat_loop(&client, &member, &topics, &sender))).await;
        });
        membership
    }

    pub(super) fn assignment(&self) -> Assignment {
        self.assignment.borrow().clone()
    }

    pub(super) async fn leave<E: Env>(self, client: &Client<E>) -> Result<(), ClientError> {
        drop(self.assignment);
        match heartbeat(client, &self.member, LEAVE_EPOCH, None).await {
            Err(error) if !is_removed(&error) => Err(error),
            _ => Ok(()),
        }
    }
}

fn is_removed(error: &ClientError) -> bool {
    use ErrorCode::{FencedMemberEpoch, GroupIdNotFound, UnknownMemberId};
    matches!(error.code(), Some(FencedMemberEpoch | GroupIdNotFound | UnknownMemberId))
}

async fn heartbeat_loop<E: Env>(
    client: &Client<E>,
    member: &Member,
    topics: &[String],
    assignment: &watch::Sender<Assignment>,
) {
    // Partitions are assigned once their state is initialized, so the first heartbeats come sooner.
    let mut epoch = JOIN_EPOCH;
    let mut interval = INTERVAL_MIN;
    loop {
        // A heartbeat with the subscription gets the whole assignment, so a lost response loses nothing.
        match heartbeat(client, member, epoch, Some(topics)).await {
            Ok(response) => {
                epoch = response.member_epoch;
                let requested = Duration::from_millis(response.heartbeat_interval_ms.unsigned_abs().into());
                interval = (interval * 5 / 4).min(requested).max(INTERVAL_MIN);
                if let Some(new) = response.assignment {
                    let topics = new.topic_partitions.iter();
                    let keys = topics.flat_map(|it| it.partitions.iter().map(|index| (it.topic_id, *index)));
                    assignment.send_modify(|current| *current = Ok(keys.collect()));
                }
            }
            Err(error) if epoch != JOIN_EPOCH && is_removed(&error) => {
                epoch = JOIN_EPOCH;
                interval = INTERVAL_MIN;
            }
            Err(error) => return assignment.send_modify(|current| *current = Err(error)),
        }
        client.env().sleep(interval).await;
    }
}

async fn heartbeat<E: Env>(
    client: &Client<E>,
    Member { group, id }: &Member,
    member_epoch: i32,
    topics: Option<&[String]>,
) -> Result<ShareGroupHeartbeatResponse, ClientError> {
    let build = |_| ShareGroupHeartbeatRequest {
        group_id: group.clone(),
        member_id: id.clone(),
        member_epoch,
        rack_id: None,
        subscribed_topic_names: topics.map(<[String]>::to_vec),
    };
    let check = |response: &ShareGroupHeartbeatResponse| {
        ClientError::check(|| Subject::group(group), response.error_code, response.error_message.as_deref())
    };
    client.call(Route::Coordinator(group, Lane::Heartbeat), i16::MAX, build, check).await
}
