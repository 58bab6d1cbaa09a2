//! Self-describing record values: each is unique in its run, and corruption is detectable.

use std::io::Write;

use bytes::Bytes;
use sim_world::TraceHash;

/// A record's value, unique in its run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Value {
    /// The id of the writer.
    pub writer: u32,
    /// The writer's sequence number.
    pub number: u32,
}

/// Two `u32` in decimal, each followed by a separator.
const NAME_BYTES_MAX: usize = 22;

/// The most bytes that follow the name in a value.
const FILLER_BYTES_MAX: u64 = 400;

impl Value {
    /// The bytes of the record.
    pub fn encode(self) -> Bytes {
        let mut bytes = Vec::with_capacity(NAME_BYTES_MAX + FILLER_BYTES_MAX as usize);
        write!(bytes, "{self};").expect("writing to a Vec cannot fail");
        let (size, filler) = filler(&bytes);
        filler.for_each(|word| bytes.extend_from_slice(&word));
        bytes.truncate(size);
        bytes.into()
    }

    /// The value that was encoded; `None` for anything else.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let name_end = bytes.iter().position(|byte| *byte == b';')?;
        let (name, rest) = bytes.split_at(name_end + 1);
        let (writer, number) = std::str::from_utf8(&name[..name_end]).ok()?.split_once(':')?;
        let value = Self { writer: writer.parse().ok()?, number: number.parse().ok()? };
        let (size, mut filler) = filler(name);
        let (words, tail) = rest.as_chunks::<8>();
        let is_whole = bytes.len() == size
            && words.iter().all(|word| filler.next() == Some(*word))
            && filler.next().is_none_or(|word| word.starts_with(tail));
        is_whole.then_some(value)
    }
}

/// The total length of the value with this name, and the filler words after the name. The last word is truncated.
fn filler(name: &[u8]) -> (usize, impl Iterator<Item = [u8; 8]> + use<>) {
    let mut hash = TraceHash::EMPTY.with(name);
    let size = (hash.value() % FILLER_BYTES_MAX) as usize;
    let words = (0..size.div_ceil(8)).map(move |_| {
        hash = hash.with(b".");
        hash.value().to_le_bytes()
    });
    (name.len() + size, words)
}

impl std::fmt::Display for Value {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}:{}", self.writer, self.number)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_was_encoded_decodes() {
        for number in 0..100 {
            let value = Value { writer: 3, number };
            let mut bytes = value.encode().to_vec();
            assert_eq!(Value::decode(&bytes), Some(value));
            let position = number as usize % bytes.len();
            bytes[position] ^= 1;
            assert_eq!(Value::decode(&bytes), None);
        }
    }
}
