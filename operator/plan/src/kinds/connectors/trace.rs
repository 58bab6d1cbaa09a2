//! Shortens a Java stack trace to what a user acts on.

const CAUSE_CHARACTERS_MAX: usize = 400;

/// One printable line of at most `limit` characters.
pub(super) fn shortened(text: &str, limit: usize) -> String {
    let words = text.split(|it: char| it.is_whitespace() || it.is_control()).filter(|word| !word.is_empty());
    let line = words.collect::<Vec<_>>().join(" ");
    line.char_indices().nth(limit).map_or_else(|| line.clone(), |(end, _)| format!("{}…", &line[..end]))
}

/// The first exception of a redacted trace and its last two causes, without frames and package names.
pub fn summary(trace: &str) -> String {
    let mut causes: Vec<String> = Vec::new();
    for cause in trace.split("\nCaused by: ") {
        let message =
            cause.split("\n\tat ").next().and_then(|it| it.split("\n\t... ").next()).unwrap_or_default();
        let class = message.split([':', ' ', '\n']).next().unwrap_or_default();
        let cause = shortened(&message[class.rfind('.').map_or(0, |dot| dot + 1)..], CAUSE_CHARACTERS_MAX);
        if !causes.last().is_some_and(|outer| outer.contains(&cause)) {
            causes.push(cause);
        }
    }

    if causes.len() > 3 {
        causes.drain(1..causes.len() - 2);
    }
    causes.join("; caused by ")
}

/// The right that a connector lacks, according to the summary of its error.
pub(super) fn missing_right(error: &str, name: &str, is_sink: bool) -> Option<String> {
    let after = |marker: &str, ends: &[char]| error.rsplit_once(marker)?.1.split(ends).next();
    let operation = if is_sink { "Read" } else { "Write (and Create, if it does not exist)" };
    if let Some(topics) = after("Not authorized to access topics: [", &[']']) {
        Some(format!("{operation} on topic '{}'", topics.replace(", ", "', '")))
    } else if error.contains("GroupAuthorizationException") {
        let default = format!("connect-{name}");
        Some(format!(
            "Read on group '{}'",
            after("Not authorized to access group: ", &[';', ' ']).unwrap_or(&default)
        ))
    } else if error.contains("TransactionalIdAuthorizationException") {
        Some(format!("Write on the transactional ids that start with the workers' group and '-{name}-'"))
    } else {
        error
            .contains("TopicAuthorizationException")
            .then(|| format!("{operation} on the connector's topics"))
    }
}
