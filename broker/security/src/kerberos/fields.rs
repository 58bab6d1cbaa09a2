//! The big-endian fields of keytabs and ticket caches.

use super::PrincipalName;

/// More components than any principal has.
const COMPONENTS_MAX: u32 = 16;

/// The bytes that are not read yet. Every method returns `None` at their end.
pub(super) struct Fields<'a>(pub(super) &'a [u8]);

impl<'a> Fields<'a> {
    pub(super) fn take(&mut self, count: usize) -> Option<&'a [u8]> {
        self.0.split_off(..count)
    }

    /// A number of `width` bytes, at most 4.
    pub(super) fn number(&mut self, width: usize) -> Option<u32> {
        Some(self.take(width)?.iter().fold(0, |number, byte| number << 8 | u32::from(*byte)))
    }

    /// Bytes after their count.
    pub(super) fn counted(&mut self, width: usize) -> Option<&'a [u8]> {
        let count = self.number(width)?;
        self.take(count as usize)
    }

    /// The number of components, the realm, and the components.
    pub(super) fn principal(&mut self, width: usize) -> Option<PrincipalName> {
        let count = self.number(width).filter(|count| *count <= COMPONENTS_MAX)?;
        let mut text = || Some(String::from_utf8_lossy(self.counted(width)?).into_owned());
        let realm = text()?;
        Some(PrincipalName { realm, components: (0..count).map(|_| text()).collect::<Option<_>>()? })
    }
}
