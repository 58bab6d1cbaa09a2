//! Quoting for the commands that hints show, so that a user's text stays one word of text when it is pasted.

/// `word` as a POSIX shell reads it back.
pub fn quote(word: &str) -> String {
    let is_plain = |character: char| character.is_ascii_alphanumeric() || "_-+=.,:/@%".contains(character);
    if !word.is_empty() && word.chars().all(is_plain) {
        return word.to_owned();
    }
    if !word.contains(char::is_control) {
        return format!("'{}'", word.replace('\'', r"'\''"));
    }

    // An error is one line, and must not send control characters to the terminal.
    let escape = |character: char| match character {
        '\'' | '\\' => format!("\\{character}"),
        _ if character.is_control() => {
            character.to_string().bytes().map(|byte| format!("\\x{byte:02x}")).collect()
        }
        _ => character.to_string(),
    };
    format!("$'{}'", word.chars().map(escape).collect::<String>())
}

/// The words of a command, quoted.
pub fn join<T: AsRef<str>>(words: impl IntoIterator<Item = T>) -> String {
    words.into_iter().map(|word| quote(word.as_ref())).collect::<Vec<_>>().join(" ")
}

/// A path as one word.
pub fn path(path: &(impl AsRef<std::path::Path> + ?Sized)) -> String {
    quote(&path.as_ref().to_string_lossy())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_words_that_a_shell_would_change_are_quoted() {
        assert_eq!(
            join(["a.b=1,2", "", "my group", "$(id);*", "it's", "a\n'b"]),
            r"a.b=1,2 '' 'my group' '$(id);*' 'it'\''s' $'a\x0a\'b'"
        );
    }
}
