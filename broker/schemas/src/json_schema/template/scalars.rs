//! Numbers within their bounds, and strings of their format or pattern.

use super::{Path, Rules};
use crate::json::Json;
use crate::template::quoted;

const MATCH_BYTES_MAX: usize = 1000;

pub(super) fn number(rules: &Rules<'_>, nth: usize, is_integer: bool) -> Option<String> {
    let bounds = |keyword: &'static str| rules.all(keyword).filter_map(Json::number::<f64>);
    let low = bounds("minimum").chain(bounds("exclusiveMinimum")).fold(f64::NEG_INFINITY, f64::max);
    let high = bounds("maximum").chain(bounds("exclusiveMaximum")).fold(f64::INFINITY, f64::min);

    // In draft 4, the keyword is a flag beside the bound.
    let excludes = |keyword, bound: f64| {
        rules.all(keyword).any(|it| *it == Json::Bool(true) || it.number() == Some(bound))
    };
    let is_allowed = |value: &f64| {
        value.is_finite()
            && (!is_integer || value.fract() == 0.0)
            && (*value > low || (*value >= low && !excludes("exclusiveMinimum", low)))
            && (*value < high || (*value <= high && !excludes("exclusiveMaximum", high)))
    };

    let step = bounds("multipleOf").next().unwrap_or(1.0);
    let nearest = (0.0_f64.max(low).min(high) / step).round();
    let multiples = [0.0, 1.0, -1.0].map(|steps| (nearest + steps) * step);
    let first = multiples.into_iter().chain([low.midpoint(high)]).find(is_allowed)?;
    Some(Some(first + step * nth as f64).filter(is_allowed).unwrap_or(first).to_string())
}

pub(super) fn string(rules: &Rules<'_>, nth: usize, walk: &mut Path) -> Option<String> {
    let [pattern, format] = ["pattern", "format"].map(|keyword| rules.first(keyword).and_then(Json::as_str));
    let least = rules.counts("minLength").max().unwrap_or(0);
    walk.spend(least.saturating_add(pattern.map_or(0, str::len)))?;

    let mut text = match format.unwrap_or_default() {
        "date-time" => "1970-01-01T00:00:00Z".into(),
        "date" => "1970-01-01".into(),
        "time" => "00:00:00Z".into(),
        "duration" => "PT0S".into(),
        "email" | "idn-email" => "user@example.com".into(),
        "hostname" | "idn-hostname" => "example.com".into(),
        "ipv4" => "192.0.2.1".into(),
        "ipv6" => "2001:db8::1".into(),
        "uri" | "iri" => "https://example.com/".into(),
        "uuid" => format!("00000000-0000-0000-0000-{nth:012}"),
        _ => pattern.and_then(matching).or((nth > 0).then(|| nth.to_string())).unwrap_or_default(),
    };
    let filler = text.chars().next_back().unwrap_or('a');
    text.extend(std::iter::repeat_n(filler, least.saturating_sub(text.chars().count())));
    Some(quoted(&text))
}

/// A short text for a pattern of literals, classes, groups and quantifiers. It takes each last alternative.
fn matching(pattern: &str) -> Option<String> {
    let escaped = |letter| match letter {
        'd' => '0',
        'w' | 'D' | 'S' => 'a',
        's' | 'W' => ' ',
        other => other,
    };

    // `groups` and `operand` are positions in `out`.
    let mut rest = pattern.chars();
    let mut out = String::new();
    let mut groups = Vec::new();
    let mut operand = 0;
    while let Some(character) = rest.next().filter(|_| out.len() <= MATCH_BYTES_MAX) {
        let start = std::mem::replace(&mut operand, out.len()).min(out.len());
        match character {
            '^' | '$' | '+' => {}
            '(' => {
                rest = rest.as_str().trim_start_matches("?:").chars();
                groups.push(out.len());
            }
            ')' => operand = groups.pop()?,
            '|' => out.truncate(groups.last().copied().unwrap_or(0)),
            '?' | '*' => out.truncate(start),
            '{' => {
                let (counts, after) = rest.as_str().split_once('}')?;
                let count: usize = counts.split(',').next()?.parse().ok()?;
                let unit = out.split_off(start);
                out.push_str(&unit.repeat(count.min(MATCH_BYTES_MAX / unit.len().max(1))));
                rest = after.chars();
                operand = out.len();
            }
            '[' => {
                let (class, after) = rest.as_str().split_once(']')?;
                out.push(match class.chars().next()? {
                    '^' => "a0A_".chars().find(|it| !class.contains(*it))?,
                    '\\' => escaped(class.chars().nth(1)?),
                    first => first,
                });
                rest = after.chars();
            }
            '\\' => out.push(escaped(rest.next()?)),
            '.' => out.push('a'),
            literal => out.push(literal),
        }
    }
    Some(out)
}
