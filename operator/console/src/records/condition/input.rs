//! The words and quoted texts of a condition.

/// What is left to parse.
#[derive(Clone, Copy)]
pub struct Input<'a>(pub &'a str);

/// Whether a name may have the character without quotes.
pub fn is_in_name(character: char) -> bool {
    character.is_ascii_alphanumeric()
        || "_-@$".contains(character)
        || !(character.is_ascii() || character.is_whitespace())
}

impl<'a> Input<'a> {
    /// Skips white space.
    pub fn is_done(&mut self) -> bool {
        self.0 = self.0.trim_start();
        self.0.is_empty()
    }

    /// Takes a sign, or a whole word in any case.
    pub fn take(&mut self, token: &str) -> bool {
        let is_word = token.ends_with(char::is_alphabetic);
        let found = self.0.trim_start().split_at_checked(token.len()).filter(|(start, rest)| {
            start.eq_ignore_ascii_case(token) && !(is_word && rest.starts_with(is_in_name))
        });
        found.inspect(|(_, rest)| self.0 = rest).is_some()
    }

    pub fn take_while(&mut self, is_needed: fn(char) -> bool) -> &'a str {
        let (start, taken);
        start = self.0.trim_start();
        (taken, self.0) = start.split_at(start.find(|it| !is_needed(it)).unwrap_or(start.len()));
        taken
    }

    /// A JSON string, or text between single or typographic quotes, which has no escapes.
    pub fn quoted(&mut self) -> Result<Option<String>, String> {
        let start = self.0.trim_start();
        let found = if start.starts_with('"') {
            let mut strings = serde_json::Deserializer::from_str(start).into_iter::<String>();
            strings.next().and_then(Result::ok).map(|text| (text, &start[strings.byte_offset()..]))
        } else {
            let mut quotes = [('\'', '\''), ('“', '”'), ('‘', '’'), ('„', '“')].into_iter();
            let Some((rest, close)) =
                quotes.find_map(|(open, close)| Some((start.strip_prefix(open)?, close)))
            else {
                return Ok(None);
            };
            rest.split_once(close).map(|(text, rest)| (text.to_owned(), rest))
        };
        let (text, rest) =
            found.ok_or_else(|| self.expected("text with a closing quote and valid escapes"))?;
        self.0 = rest;
        Ok(Some(text))
    }

    pub fn expected(&self, what: &str) -> String {
        match self.0.trim().chars().take(24).collect::<String>().as_str() {
            "" => format!("expected {what} at its end"),
            next => format!("expected {what} at “{next}”"),
        }
    }
}
