//! Finds syntax errors in a regular expression that would keep Java from loading its schema.
//! It takes linear time, and passes what it does not know, such as the names of Unicode properties.

type Checked<T> = Result<T, &'static str>;

/// Fails with what is wrong.
pub(super) fn check(pattern: &str) -> Checked<()> {
    let mut rest = Rest(pattern);
    let mut depth = 0_usize;
    let mut has_operand = false;

    // Quoting changes what all other characters mean.
    if pattern.contains("\\Q") {
        return Ok(());
    }

    while let Some(character) = rest.next() {
        match character {
            '\\' => _ = rest.escape()?,
            '[' => rest.class()?,
            '(' => {
                depth += 1;
                if rest.take("?") {
                    // So does the flag for comments.
                    if rest.take_while(|flag| "idmsuxUc-".contains(flag)).contains('x') {
                        return Ok(());
                    }
                    if !rest.0.starts_with(')')
                        && ![":", "=", "!", ">", "<"].iter().any(|kind| rest.take(kind))
                    {
                        return Err("a group has an unknown kind");
                    }
                }
            }
            ')' => depth = depth.checked_sub(1).ok_or("a ) has no (")?,
            '*' | '+' | '?' if !has_operand => return Err("a quantifier has nothing to repeat"),
            '{' => rest.repetition()?,
            _ => {}
        }
        if "*+?{".contains(character) {
            _ = rest.take("?") || rest.take("+");
        }
        has_operand = !"(|*+?{".contains(character);
    }

    if depth == 0 { Ok(()) } else { Err("a ( is not closed") }
}

struct Rest<'a>(&'a str);

impl<'a> Rest<'a> {
    fn next(&mut self) -> Option<char> {
        self.0.chars().next().inspect(|first| self.0 = &self.0[first.len_utf8()..])
    }

    fn take(&mut self, prefix: &str) -> bool {
        self.0.strip_prefix(prefix).map(|rest| self.0 = rest).is_some()
    }

    fn take_while(&mut self, is_taken: fn(char) -> bool) -> &'a str {
        let taken;
        (taken, self.0) = self.0.split_at(self.0.find(|next| !is_taken(next)).unwrap_or(self.0.len()));
        taken
    }

    fn number(&mut self) -> Option<i32> {
        self.take_while(|digit| digit.is_ascii_digit()).parse().ok()
    }

    fn repetition(&mut self) -> Checked<()> {
        let least = self.number();
        let most = self.take(",").then(|| self.number()).flatten().or(least);
        let is_valid = least.is_some() && least <= most && self.take("}");
        is_valid.then_some(()).ok_or("a { starts no valid repetition")
    }

    /// Reads what follows a backslash, and returns it if it stands for itself.
    fn escape(&mut self) -> Checked<Option<char>> {
        match self.next().ok_or("it ends with a backslash")? {
            'p' | 'P' | 'x' | 'N' | 'b' if self.take("{") => {
                self.0 = self.0.split_once('}').ok_or("a { is not closed")?.1;
            }
            'u' | 'x' | '0' => _ = self.take_while(|digit| digit.is_ascii_hexdigit()),
            'c' | 'p' | 'P' => _ = self.next(),
            letter if "CEFIJKLMOTUYgijlmoqy".contains(letter) => return Err("it has an unknown escape"),
            other => return Ok(Some(other).filter(|other| !other.is_ascii_alphanumeric())),
        }
        Ok(None)
    }

    fn class(&mut self) -> Checked<()> {
        let mut depth = 1;
        let mut is_first = true;
        let mut previous = None;
        self.take("^");

        while depth > 0 {
            let character = self.next().ok_or("a [ is not closed")?;
            match (character, previous.take()) {
                ('[', _) => {
                    depth += 1;
                    self.take("^");
                }
                (']', _) if !is_first => depth -= 1,
                ('\\', _) => previous = self.escape()?,
                ('-', Some(start)) if !self.0.starts_with(['[', ']']) => {
                    let end = if self.take("\\") { self.escape()? } else { self.next() };
                    if end.is_some_and(|end| end < start) {
                        return Err("a range ends before its start");
                    }
                }
                ('-' | '&', _) => {}
                _ => previous = Some(character),
            }
            is_first = character == '[';
        }
        Ok(())
    }
}
