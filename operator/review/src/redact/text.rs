//! Hides secrets in logs and messages.

use std::sync::LazyLock;

use plan::rules::redact::Redactor;
use regex::Regex;
use serde_json::Value;

use super::HIDDEN;

/// The patterns of text that is hidden because of its form. The groups `before` and `after` stay
/// visible.
const FORMS: [&str; 10] = [
    // A private key, also without its end, and the lines of one without its beginning.
    r"(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----(?:.*?-----END [A-Z ]*-----|[A-Za-z0-9+/=\\\s]*)",
    r"(?mR)^[ \t]*[A-Za-z0-9+/]{60,}={0,2}$",
    // A JWT.
    r"eyJ[A-Za-z0-9_-]{8,}\.[A-Za-z0-9_.-]+",
    // The options of a JAAS line.
    r"(?<before>LoginModule +(?i:required|requisite|sufficient|optional) ).+",
    // The login of a URL, with or without a password, and its query, which can have a signature.
    r#"(?<before>://)(?:[^\s/:@"]*:[^\s"]*|[^\s/"]+)(?<after>@)"#,
    r#"(?<before>https?://[^\s?"]+\?)[^\s"]+"#,
    // A password in JSON, in YAML, or within a quoted field of a log.
    r#"(?i-u:(?<before>(?:password|passphrase|secret|token|(?:api|access|secret)[._-]?key)\\?" ?: ?\\?"))(?:[^"\\\n]|\\.)+"#,
    r#"(?i-u:(?<before>(?:password|passphrase): ))(?:"[^"\n]*"|'[^'\n]*'|[^\s"]+)"#,
    r#"(?i-u:(?<before>(?:password|secret|token)=\\"))[^"\n]+"#,
    // The message of a connector's exception can quote a record.
    r"(?<before>[A-Za-z]Exception: ).+",
];

/// The parts of a line of Log4j that a plugin cannot fill with data: time, level and logger; a frame; an exception's class.
const JAVA_LINES: [(&str, &str); 3] = [
    (
        r"^(\[[0-9 :,-]{23}\] (?:TRACE|DEBUG|INFO|WARN|ERROR|FATAL)) .*?( \((?:[a-z0-9]+\.){2,}[A-Z][A-Za-z0-9$]*(?::[0-9]+)?\))?$",
        "$1 [hidden]$2",
    ),
    (r"^(\tat [A-Za-z0-9_.$/<>]+\([A-Za-z0-9_.: ]+\)).*", "$1"),
    (r"^((?:Caused by: )?(?:[a-z0-9]+\.)+[A-Za-z0-9$]+(?:Exception|Error))(?::.*)?$", "$1"),
];

/// The second pass of a redaction, which hides known secrets and credentials in any text.
pub struct TextFilter {
    passwords: Redactor,
}

impl TextFilter {
    pub(super) fn new(passwords: Redactor) -> Self {
        Self { passwords }
    }

    /// Returns `text` without its secrets.
    pub fn apply(&self, text: &str) -> String {
        static COMPILED: LazyLock<[Regex; FORMS.len()]> = LazyLock::new(|| FORMS.map(compile));

        // Both kinds of rule see the original text: what one hides could keep the other from matching.
        let mut ranges = self.passwords.find(text);
        for found in COMPILED.iter().flat_map(|form| form.captures_iter(text)) {
            let whole = found.get_match();
            let start = found.name("before").map_or(whole.start(), |before| before.end());
            let end = found.name("after").map_or(whole.end(), |after| after.start());
            ranges.push(start..end);
        }
        Redactor::hide(text, ranges)
    }

    /// Filters every string of JSON.
    pub fn apply_to_strings(&self, value: &mut Value) {
        match value {
            Value::String(text) if text != HIDDEN => *text = self.apply(text),
            Value::Array(items) => items.iter_mut().for_each(|item| self.apply_to_strings(item)),
            Value::Object(fields) => fields.values_mut().for_each(|field| self.apply_to_strings(field)),
            _ => {}
        }
    }
}

/// The log of a Connect worker without its messages, in which plugins print records and the values of Secrets.
pub fn outline_java_log(log: &str) -> String {
    static COMPILED: LazyLock<[(Regex, &str); JAVA_LINES.len()]> =
        LazyLock::new(|| JAVA_LINES.map(|(pattern, kept)| (compile(pattern), kept)));

    let mut outline = String::new();
    for line in log.lines() {
        if let Some((found, kept)) =
            COMPILED.iter().find_map(|(pattern, kept)| Some((pattern.captures(line)?, kept)))
        {
            found.expand(kept, &mut outline);
            outline.push('\n');
        }
    }
    outline
}

fn compile(pattern: &str) -> Regex {
    Regex::new(pattern).expect("the patterns are constants")
}
