//! The command line in Ottla's form, while it is put together.

use clap::{Arg, Command};

/// A command of Ottla's with its arguments, and what the user should know about them.
pub(super) struct Line<'a> {
    /// Such as `topics create`.
    pub path: String,
    command: &'a Command,
    pub is_rpk: bool,
    /// The positional arguments.
    pub names: Vec<String>,
    /// The partitions that follow each name, as in `orders:0,2`.
    pub partitions: Vec<String>,
    options: Vec<String>,
    /// Whether `parse.key` is true, and the value of `key.separator`, which needs that.
    pub key_parsing: (bool, Option<String>),
    /// Whether the user has said where to start consuming, even in a way that has no equivalent.
    pub has_start: bool,
    /// Whether the user has chosen a format of the records.
    pub has_format: bool,
    pub remarks: Vec<String>,
    /// The flags and properties without an equivalent. Their values may be secrets, and are not kept.
    pub unsupported: Vec<String>,
    /// Whether the user has to fill in a value, so that the line cannot be parsed yet.
    pub has_placeholder: bool,
}

impl<'a> Line<'a> {
    pub fn new(path: &[&str], command: &'a Command, is_rpk: bool) -> Self {
        Self {
            path: path.join(" "),
            command,
            is_rpk,
            names: Vec::new(),
            partitions: Vec::new(),
            options: Vec::new(),
            key_parsing: (false, None),
            has_start: false,
            has_format: false,
            remarks: Vec::new(),
            unsupported: Vec::new(),
            has_placeholder: false,
        }
    }

    /// The command's own option for `--long` or `-s`.
    pub fn own(&self, flag: &str) -> Option<&'a Arg> {
        self.command.get_arguments().find(|argument| {
            let longs = argument.get_long().into_iter().chain(argument.get_all_aliases().unwrap_or_default());
            longs
                .map(|long| format!("--{long}"))
                .chain(argument.get_short().map(|short| format!("-{short}")))
                .any(|own| own == flag)
        })
    }

    /// Adds words as they are.
    pub fn push<const N: usize>(&mut self, words: [&str; N]) {
        self.options.extend(words.map(str::to_owned));
    }

    /// Adds a flag without a value, unless the line has it.
    pub fn switch(&mut self, flag: &str) {
        if !self.has_any(flag) {
            self.push([flag]);
        }
    }

    /// Removes `flag` if it has `value`.
    pub fn remove(&mut self, flag: &str, value: &str) {
        if let Some(index) = self.options.windows(2).position(|pair| pair == [flag, value]) {
            self.options.drain(index..index + 2);
        }
    }

    /// Adds a flag with a value that the user must fill in.
    pub fn placeholder(&mut self, flag: &str, name: &str, remark: &str) {
        self.push([flag, name]);
        self.remark(remark);
        self.has_placeholder = true;
    }

    pub fn remark(&mut self, text: &str) {
        if !self.remarks.iter().any(|remark| remark == text) {
            self.remarks.push(text.to_owned());
        }
    }

    /// Whether the line has one of `flags`, which are separated by spaces.
    pub fn has_any(&self, flags: &str) -> bool {
        self.options.iter().any(|word| super::is_among(flags, super::split_flag(word).0))
    }

    /// Whether the last option is `flag` with `value`.
    pub fn ends_with(&self, flag: &str, value: &str) -> bool {
        matches!(&self.options[..], [.., last_flag, last_value] if last_flag == flag && last_value == value)
    }

    /// The whole command line.
    pub fn words(&self) -> Vec<String> {
        let name = |name: &String| {
            if self.partitions.is_empty() {
                name.clone()
            } else {
                format!("{name}:{}", self.partitions.join(","))
            }
        };
        let command = ["ottla"].into_iter().chain(self.path.split(' ')).map(str::to_owned);
        command.chain(self.names.iter().map(name)).chain(self.options.iter().cloned()).collect()
    }
}
