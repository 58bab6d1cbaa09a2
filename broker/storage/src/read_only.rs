//! Why a mirror mark makes a topic read-only, in words for a producer or an administrator.

use std::fmt;

/// What the link in a topic's mirror mark stands for. Each variant has the link's id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadOnly<'a> {
    /// The link copies to the topic.
    Copy(&'a str),
    /// The topic is the source of the link's promotion.
    FencedSource(&'a str),
    /// The topic is a copy whose failover has begun.
    FailingOver(&'a str),
    /// The topic is a former source that the link is to truncate. Its log start is still its own.
    Diverged(&'a str),
}

impl<'a> ReadOnly<'a> {
    /// Interprets the link of a mark. No link's id has a slash; workers put the state after one.
    pub fn from_mark(mark: &'a str) -> Self {
        match mark.split_once('/') {
            Some((link, "fence")) => Self::FencedSource(link),
            Some((link, "stopping")) => Self::FailingOver(link),
            Some((link, "diverged")) => Self::Diverged(link),
            Some((link, _)) => Self::Copy(link),
            None => Self::Copy(mark),
        }
    }

    /// Whether clients may move the log start. Otherwise it must stay equal to that of the other cluster.
    pub fn allows_delete_records(self) -> bool {
        matches!(self, Self::Diverged(_))
    }
}

impl fmt::Display for ReadOnly<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self::Copy(link) | Self::FencedSource(link) | Self::FailingOver(link) | Self::Diverged(link)) =
            self;
        write!(f, "the topic is read-only because of mirror link '{link}'")?;
        match self {
            Self::Copy(_) => {
                write!(f, "; produce to the source of that link, or promote or fail over the link")
            }
            Self::FencedSource(_) => {
                write!(
                    f,
                    ", whose promotion moves it to another cluster; once that is complete, produce to the target of that link"
                )
            }
            Self::Diverged(_) => write!(f, ", to whose source it has failed over; produce to that cluster"),
            Self::FailingOver(_) => write!(
                f,
                ", whose failover is in progress; try again, and if this persists, complete it with \
                 'ottla mirror fail-over {link} --yes'"
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::AppendError;

    #[test]
    fn the_advice_to_a_producer_fits_the_state() {
        for (mark, advice) in [
            ("a.dr", "promote or fail over the link"),
            ("a.dr/fence", "produce to the target of that link"),
            ("a.dr/stopping", "'ottla mirror fail-over a.dr --yes'"),
        ] {
            let message = AppendError::ReadOnlyMirror { link: mark.into() }.to_string();
            assert!(message.contains("mirror link 'a.dr'") && message.ends_with(advice), "{message}");
        }
    }
}
