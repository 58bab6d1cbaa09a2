//! Makes the source's topic read-only for a promotion, and writable again after a cancellation.

use api::kafka_mirror_link::LinkState;
use api::mirror_worker::{Problem, Reason};
use client::{MirrorChange, MirrorMark, MirrorTopic};
use env::Env;

use super::step::Fence;
use crate::link::Link;
use crate::mark::{FENCE_SUFFIX, Info, Stage};
use crate::problem::for_topic;
use crate::switch::change;

/// The state of a source topic, and for [`Fence::Impossible`] the problem. `marked` is `None` on a source without marks,
/// and `refusal` is why the last attempt to fence it failed for good.
pub(super) fn state<E: Env>(
    link: &Link<E>,
    name: &str,
    marked: Option<&MirrorTopic>,
    copy: &Info,
    refusal: Option<&str>,
) -> (Fence, Option<Problem>) {
    let settings = &link.config.settings;
    let obstacle = match marked
        .map(|marked| (&marked.mark.link, Info::parse(&marked.mark.info).unwrap_or_default()))
    {
        None => "it is not an Ottla cluster with mirror links".to_owned(),
        Some((owner, fence)) if owner.strip_suffix(FENCE_SUFFIX) == Some(link.id()) => {
            return (if fence.attempt == copy.attempt { Fence::Own } else { Fence::Void }, None);
        }
        // The other link must not lift it while this one relies on it.
        Some((owner, fence)) if owner.ends_with(FENCE_SUFFIX) => {
            let may_share = !fence.is_shared && refusal.is_none() && link.config.source.fence != Some(false);
            return (if may_share { Fence::Absent } else { Fence::Other }, None);
        }
        Some((owner, _)) if !owner.is_empty() => format!("link {owner} still writes to it"),
        Some(_) if link.config.source.fence == Some(false) => "the link has no Fence access there".to_owned(),
        Some(_) => match refusal {
            Some(refusal) => refusal.to_owned(),
            None => return (Fence::Absent, None),
        },
    };
    if settings.are_writers_stopped(name) {
        return (Fence::Other, None);
    }

    let place = match settings.state {
        LinkState::Promoted => "beside the link's state",
        _ => "in its entry of topics.overrides",
    };
    let message = format!(
        "topic {name} cannot be made read-only on the source, because {obstacle}; stop its producers, then set \
         writersStopped: true {place}"
    );
    (Fence::Impossible, Some(for_topic(Reason::WritersNotStopped, name, message)))
}

/// The change that fences a topic for the promotion of `copy`.
pub(super) fn raise(marked: &MirrorTopic, copy: &Info) -> MirrorChange {
    let current = Info::parse(&marked.mark.info);
    if marked.mark.link.ends_with(FENCE_SUFFIX) {
        return change(
            marked,
            Info { is_shared: true, ..current.unwrap_or_default() }.mark(&marked.mark.link),
        );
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
        Some(replaced) => replaced.mark(""),
        None if fence.generation == 0 => MirrorMark::default(),
        None => fence.mark(""),
    };
    Ok(change(marked, mark))
}
