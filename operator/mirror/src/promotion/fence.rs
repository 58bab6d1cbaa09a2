//! Makes the source's topic read-only for a promotion, and writable again after a cancellation.
//!
//! A fence is a mark whose owner is the link's id with [`FENCE_SUFFIX`]. Brokers accept only the owner's records, and
//! nothing writes under that name. Two links that promote one source share its fence, which neither lifts any more.

use std::collections::BTreeMap;

use api::kafka_mirror_link::LinkState;
use api::mirror_worker::{Problem, Reason};
use client::{MirrorChange, MirrorMark, MirrorTopic};
use env::Env;

use super::step::Fence;
use crate::link::Link;
use crate::mark::{FENCE_SUFFIX, Info, Stage};
use crate::problem::for_topic;
use crate::switch::change;

/// For each source topic, why the last attempt to fence it failed for good.
pub(super) type FenceRefusals = BTreeMap<String, &'static str>;

/// The state of a source topic. `marked` is `None` on a source without marks.
///
/// # Errors
/// Why the state is [`Fence::Impossible`].
pub(super) fn state<E: Env>(
    link: &Link<E>,
    name: &str,
    marked: Option<&MirrorTopic>,
    copy: &Info,
    refusal: Option<&str>,
) -> Result<Fence, Problem> {
    let Some(marked) = marked else {
        return without_fence(link, name, "it is not an Ottla cluster with mirror links");
    };
    let owner = &marked.mark.link;
    let may_fence = link.config.source.fence != Some(false);

    if let Some(fencing_link) = owner.strip_suffix(FENCE_SUFFIX) {
        let fence = Info::parse(&marked.mark.info).unwrap_or_default();
        if fencing_link == link.id() {
            return Ok(if fence.attempt == copy.attempt { Fence::Own } else { Fence::Void });
        }

        // The other link must not lift its fence while this one relies on it, so `raise` first marks it as shared.
        let must_share = !fence.is_shared && refusal.is_none() && may_fence;
        return Ok(if must_share { Fence::Absent } else { Fence::Other });
    }

    if !owner.is_empty() {
        without_fence(link, name, &format!("link {owner} still writes to it"))
    } else if !may_fence {
        without_fence(link, name, "the link has no Fence access there")
    } else if let Some(refusal) = refusal {
        without_fence(link, name, refusal)
    } else {
        Ok(Fence::Absent)
    }
}

/// The state of a topic that cannot be fenced. It is promoted only once a user has confirmed that
/// its producers are stopped.
fn without_fence<E: Env>(link: &Link<E>, name: &str, obstacle: &str) -> Result<Fence, Problem> {
    let settings = &link.config.settings;
    if settings.are_writers_stopped(name) {
        return Ok(Fence::Other);
    }

    let place = match settings.state {
        LinkState::Promoted => "beside the link's state",
        _ => "in its entry of topics.overrides",
    };
    let message = format!(
        "topic {name} cannot be made read-only on the source, because {obstacle}; stop its producers, then set \
         writersStopped: true {place}"
    );
    Err(for_topic(Reason::WritersNotStopped, name, message))
}

/// The change that fences a topic for the promotion of `copy`.
pub(super) fn raise(marked: &MirrorTopic, copy: &Info) -> MirrorChange {
    let current = Info::parse(&marked.mark.info);
    if marked.mark.link.ends_with(FENCE_SUFFIX) {
        let shared = Info { is_shared: true, ..current.unwrap_or_default() };
        return change(marked, shared.mark(&marked.mark.link));
    }

    let info = Info {
        link: copy.link.clone(),
        stage: Stage::Fenced,
        generation: current.as_ref().map_or(0, |info| info.generation),
        attempt: copy.attempt,
        replaced: current.map(|info| Box::new(Info { replaced: None, ..info })),
        ..Info::default()
    };
    change(marked, info.mark(format!("{}{FENCE_SUFFIX}", copy.link)))
}

/// The change that lifts a fence, unless another link relies on it.
pub(super) fn lift(marked: &MirrorTopic) -> Result<MirrorChange, Problem> {
    let name = &marked.name;
    let fence = Info::parse(&marked.mark.info).unwrap_or_default();
    if fence.is_shared {
        let message = format!(
            "the promotion of topic {name} is cancelled, but it stays read-only on the source, because another link has \
             promoted it too; if no other cluster has made it writable, run 'ottla mirror release {name}' on the source"
        );
        return Err(for_topic(Reason::TopicHasAnotherOrigin, name, message));
    }

    let mark = match fence.replaced {
        Some(replaced) => replaced.writable_mark(),
        None if fence.generation == 0 => MirrorMark::default(),
        None => fence.writable_mark(),
    };
    Ok(change(marked, mark))
}
