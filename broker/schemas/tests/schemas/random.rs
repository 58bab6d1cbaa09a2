//! The fuzz target's entry point, on valid inputs with random changes.

use ottla_schemas::fuzzing::{SEEDS, exercise};
use proptest::prelude::*;
use proptest::sample::{Index, select};

/// Splits text into words and single other characters.
fn tokens(text: &str) -> Vec<&[u8]> {
    text.as_bytes().chunk_by(|a, b| a.is_ascii_alphanumeric() && b.is_ascii_alphanumeric()).collect()
}

proptest! {
    #[test]
    fn changed_inputs_keep_the_promises(
        seed in select(&SEEDS[..]),
        changes in prop::collection::vec(any::<(Index, Index, u8)>(), 0..5),
        record in prop::collection::vec(0..12_u8, 0..12),
    ) {
        let mut tokens = tokens(seed);
        let is_word = |token: &[u8]| token[0].is_ascii_alphanumeric();
        let words: Vec<_> = (0..tokens.len()).filter(|&index| is_word(tokens[index])).collect();
        for (to, from, kind) in changes {
            // Most changes replace a word with a word, which keeps the syntax valid.
            let pick = |index: Index| if kind < 200 { *index.get(&words) } else { index.index(tokens.len()) };
            let to = pick(to);
            let from = pick(from);
            tokens[to] = tokens[from];
        }
        exercise(&[tokens.concat(), vec![0], record].concat());
    }
}
