//! Turns records into output: decodes them, selects them by `--where`, and formats them.

use admin::record_line::record_json;
use local::Signals;
use model::TopicPartition;
use records::Record;

#[cfg(feature = "schemas")]
use super::decoding::{self, Decoded, Decoding};
use super::{Consume, RecordFormat};
use crate::terminal::failure::CommandError;
use crate::terminal::template::{Template, append_headers};
use crate::terminal::time::format_time;

/// Formats the records of one command, up to `--max-messages`.
pub(super) struct Printer<'a> {
    args: &'a Consume,
    printed_count: u64,
    /// Set with `--decode`.
    #[cfg(feature = "schemas")]
    decoding: Option<Decoding>,
    #[cfg(feature = "schemas")]
    has_suggested_decoding: bool,
    /// Set with `--where`.
    #[cfg(feature = "console")]
    selection: Option<console::RecordSelection>,
}

impl<'a> Printer<'a> {
    #[cfg_attr(not(feature = "schemas"), expect(unused_variables))]
    pub(super) async fn new(args: &'a Consume) -> Result<Self, CommandError> {
        let needs_keys = args.keys
            || args.output != RecordFormat::Text
            || args.format.as_ref().is_some_and(Template::has_key);
        #[cfg(feature = "console")]
        let needs_keys = needs_keys || args.condition.is_some();

        Ok(Self {
            args,
            printed_count: 0,
            #[cfg(feature = "console")]
            selection: args.condition.as_deref().map(parse_condition).transpose()?,
            #[cfg(feature = "schemas")]
            decoding: if args.decode {
                Some(Decoding::new(args.registry.client(&args.connect).await?, needs_keys))
            } else {
                None
            },
            #[cfg(feature = "schemas")]
            has_suggested_decoding: false,
        })
    }

    /// How many records may still be printed, if there is a limit.
    pub(super) fn remaining(&self) -> Option<u64> {
        self.args.max_messages.map(|limit| limit - self.printed_count)
    }

    pub(super) fn is_done(&self) -> bool {
        self.remaining() == Some(0)
    }

    /// Appends the printed form of a record to `out`, unless `--where` leaves it out.
    #[cfg_attr(not(feature = "schemas"), expect(unused_variables))]
    pub(super) async fn append(
        &mut self,
        partition: &TopicPartition,
        record: &mut Record,
        signals: &mut Signals,
        out: &mut Vec<u8>,
    ) -> Result<(), CommandError> {
        assert!(!self.is_done(), "no record is printed beyond --max-messages");

        #[cfg(feature = "schemas")]
        let decoded = self.decode(partition, record, signals).await?;

        #[cfg(feature = "console")]
        if self.selection.as_mut().is_some_and(|selection| !selection.matches(record)) {
            return Ok(());
        }
        self.printed_count += 1;

        #[cfg(feature = "schemas")]
        if self.args.output != RecordFormat::Text
            && let Some(json) = decoded.json(partition, record, self.args.output == RecordFormat::Json)
        {
            append_line(&json, out);
            return Ok(());
        }

        match (&self.args.format, self.args.output) {
            (Some(template), _) => template.render(partition, record, out),
            (None, RecordFormat::Text) => self.append_fields(partition, record, out),
            (None, RecordFormat::Json) => append_line(&format!("{:#}", record_json(partition, record)), out),
            (None, RecordFormat::Jsonl) => append_line(&record_json(partition, record).to_string(), out),
        }
        Ok(())
    }

    /// Says why `--where` has selected nothing, if a field is the likely cause.
    #[cfg(feature = "console")]
    pub(super) fn explain_empty_selection(&self) {
        if self.printed_count > 0 {
            return;
        }
        for remark in self.selection.iter().flat_map(console::RecordSelection::remarks) {
            crate::terminal::failure::note(&format!("--where: {remark}"));
        }
    }

    #[cfg(feature = "schemas")]
    async fn decode(
        &mut self,
        partition: &TopicPartition,
        record: &mut Record,
        signals: &mut Signals,
    ) -> Result<Decoded, CommandError> {
        let Some(decoding) = &mut self.decoding else {
            if !self.has_suggested_decoding && decoding::seems_to_have_schema(partition, record) {
                #[cfg(feature = "console")]
                if self.selection.is_some() && self.args.group.is_some() {
                    let message = format!(
                        "the value at {partition}:{} seems to have a schema, so --where cannot read it and the group would \
                         skip it: add --decode",
                        record.offset
                    );
                    return Err(CommandError::usage(message, ""));
                }

                self.has_suggested_decoding = true;
                crate::terminal::failure::note(&format!(
                    "the values of {} seem to have a schema; --decode prints them as JSON",
                    partition.topic
                ));
            }
            return Ok(Decoded::default());
        };

        tokio::select! {
            biased;
            decoded = decoding.decode(partition, record) => decoded,
            () = signals.next() => Err(CommandError::new("interrupted while waiting for the schema registry", "")),
        }
    }

    /// The value, after the fields that the options request.
    fn append_fields(&self, partition: &TopicPartition, record: &Record, out: &mut Vec<u8>) {
        let separator = self.args.separator.as_bytes();
        if self.args.timestamps {
            out.extend(format_time(record.timestamp).as_bytes());
            out.extend(separator);
        }
        if self.args.offsets {
            out.extend(format!("{partition}:{}", record.offset).as_bytes());
            out.extend(separator);
        }
        if self.args.headers {
            append_headers(record, out);
            out.extend(separator);
        }
        if self.args.keys {
            out.extend(record.key.as_deref().unwrap_or(b"null"));
            out.extend(separator);
        }

        out.extend(record.value.as_deref().unwrap_or(b"null"));
        out.push(b'\n');
    }
}

#[cfg(feature = "console")]
fn parse_condition(text: &str) -> Result<console::RecordSelection, CommandError> {
    console::RecordSelection::parse(text).map_err(|reason| {
        CommandError::usage(
            format!("the condition of --where is not valid: {reason}"),
            "ottla consume --help",
        )
    })
}

fn append_line(text: &str, out: &mut Vec<u8>) {
    out.extend(text.as_bytes());
    out.push(b'\n');
}
