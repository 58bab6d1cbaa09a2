//! How `kafka-console-producer` splits a line into headers, key and value.

use bytes::Bytes;
use client::ProducerRecord;
use records::Header;
use regex::bytes::Regex;

use crate::compat::scripts::Error;
use crate::compat::scripts::connection::Settings;
use crate::terminal::failure::note;

/// The properties of the reader.
#[derive(Debug)]
pub struct LineFormat {
    /// With `parse.headers`, what ends them.
    headers_delimiter: Option<String>,
    headers_separator: Regex,
    header_key_separator: String,
    /// With `parse.key`, what ends it.
    key_separator: Option<String>,
    null_marker: Option<String>,
    ignores_errors: bool,
}

impl LineFormat {
    pub fn read(settings: &mut Settings) -> Result<Self, Error> {
        let keys = [
            ("key.separator", "\t"),
            ("headers.delimiter", "\t"),
            ("headers.separator", ","),
            ("headers.key.separator", ":"),
        ];

        let texts = keys.map(|(key, default)| settings.text(key).unwrap_or_else(|| default.to_owned()));
        let null_marker = settings.text("null.marker");
        for (index, text) in texts.iter().enumerate() {
            let same = (index + 1..texts.len())
                .find(|other| index > 0 && texts[*other] == *text)
                .map(|other| keys[other].0);
            if let Some(other) = same.or((null_marker.as_ref() == Some(text)).then_some("null.marker")) {
                return Err(Error::usage(format!("{} and {other} must differ", keys[index].0)));
            }
        }

        let [key_separator, headers_delimiter, headers_separator, header_key_separator] = texts;
        let invalid =
            |_| Error::usage(format!("headers.separator={headers_separator} is not a regular expression"));
        Ok(Self {
            headers_delimiter: settings
                .is_true("parse.headers")
                .unwrap_or(false)
                .then_some(headers_delimiter),
            headers_separator: Regex::new(&headers_separator).map_err(invalid)?,
            header_key_separator,
            key_separator: settings.is_true("parse.key").unwrap_or(false).then_some(key_separator),
            null_marker,
            ignores_errors: settings.is_true("ignore.error").unwrap_or(false),
        })
    }

    /// The record of a line, without its topic.
    pub fn record(&self, line: Vec<u8>, is_first: bool) -> Result<ProducerRecord, String> {
        if is_first && (line.starts_with(b"\xff\xfe") || line.starts_with(b"\xfe\xff")) {
            return Err("the input is UTF-16; convert it with iconv -f UTF-16 -t UTF-8".to_owned());
        }
        if is_first && line.starts_with("\u{feff}".as_bytes()) {
            note("warning: the input starts with a byte order mark, which stays in the first record");
        }

        let mut rest = Bytes::from(line);
        let headers = self.take(&mut rest, self.headers_delimiter.as_deref(), "headers.delimiter")?;
        let key = self.take(&mut rest, self.key_separator.as_deref(), "key.separator")?;
        Ok(ProducerRecord {
            headers: headers
                .and_then(|text| self.non_null(text))
                .map_or(Ok(Vec::new()), |text| self.headers(&text))?,
            key: key.and_then(|key| self.non_null(key)),
            value: self.non_null(rest),
            ..ProducerRecord::default()
        })
    }

    /// Removes what precedes `separator` from `rest`.
    fn take(
        &self,
        rest: &mut Bytes,
        separator: Option<&str>,
        property: &str,
    ) -> Result<Option<Bytes>, String> {
        let Some(separator) = separator else { return Ok(None) };
        let Some(position) =
            (0..=rest.len()).find(|position| rest[*position..].starts_with(separator.as_bytes()))
        else {
            let problem = format!(
                "no {property} '{}' found; correct the line, or set ignore.error=true",
                separator.replace('\t', "<tab>")
            );
            return if self.ignores_errors { Ok(None) } else { Err(problem) };
        };
        Ok(Some(rest.split_to(position + separator.len()).slice(..position)))
    }

    fn non_null(&self, text: Bytes) -> Option<Bytes> {
        Some(text).filter(|text| self.null_marker.as_ref().is_none_or(|marker| marker.as_bytes() != text))
    }

    fn headers(&self, text: &Bytes) -> Result<Vec<Header>, String> {
        let mut pairs: Vec<Bytes> = self.headers_separator.split(text).map(Bytes::copy_from_slice).collect();
        while !text.is_empty() && pairs.pop_if(|pair| pair.is_empty()).is_some() {}
        let header = |mut pair: Bytes| match self.take(
            &mut pair,
            Some(&self.header_key_separator),
            "headers.key.separator",
        )? {
            Some(key) => Ok(Header {
                key: self.non_null(key).ok_or("a header's key cannot be null.marker")?,
                value: self.non_null(pair),
            }),
            None => Ok(Header { key: pair, value: None }),
        };
        pairs.into_iter().map(header).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(properties: &str, line: &str) -> Result<String, String> {
        let pairs: Vec<String> = properties.split(';').map(str::to_owned).collect();
        let format = LineFormat::read(&mut Settings::read(None, &pairs).unwrap())
            .map_err(|error| format!("{error:?}"))?;
        let record = format.record(line.into(), /* is_first */ true)?;
        let text = |bytes: &Option<Bytes>| {
            bytes.as_ref().map_or("∅".into(), |bytes| String::from_utf8_lossy(bytes).into_owned())
        };
        let headers: String = record
            .headers
            .iter()
            .map(|header| format!("{}={} ", text(&Some(header.key.clone())), text(&header.value)))
            .collect();
        Ok(format!("{headers}{}|{}", text(&record.key), text(&record.value)))
    }

    #[test]
    fn a_line_is_split_into_headers_key_and_value() {
        for (properties, line, expected) in [
            ("parse.key=false", "a\tb", "∅|a\tb"),
            ("parse.key=true;key.separator= ", "a b c", "a|b c"),
            ("parse.key=TRUE;null.marker=N", "a\tN", "a|∅"),
            ("parse.key=true;ignore.error=true", "a", "∅|a"),
            ("parse.key=true;parse.headers=true;null.marker=N", "h:1:2,i:N,\tk\tv", "h=1:2 i=∅ k|v"),
        ] {
            assert_eq!(parsed(properties, line).as_deref(), Ok(expected), "{properties}");
        }
        assert!(parsed("parse.key=true", "a").unwrap_err().contains("no key.separator '<tab>'"));
        assert!(parsed("headers.separator=:", "a").unwrap_err().contains("must differ"));
    }
}
