//! What the linker adds to the crates: Rust's standard library and glibc.
//!
//! `docs/decisions/0034-glibc-is-linked-statically.md` says how a release meets the conditions of the LGPL.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};

use super::File;
use crate::harness::packaging::dist::VERSION;
use crate::harness::process;

/// Where Debian and Fedora keep the licence of glibc, and the notices of its parts.
const GLIBC_TEXTS: [&str; 4] = [
    "/usr/share/common-licenses/LGPL-2.1",
    "/usr/share/doc/libc6/copyright",
    "/usr/share/licenses/glibc/COPYING.LIB",
    "/usr/share/licenses/glibc/LICENSES",
];

pub struct Library {
    pub name: &'static str,
    pub version: String,
    /// An SPDX expression.
    pub licence: &'static str,
    pub notice: File,
}

pub fn libraries() -> Result<Vec<Library>> {
    let mut libraries = vec![standard_library()?];
    if cfg!(target_env = "gnu") {
        libraries.push(glibc()?);
    }
    Ok(libraries)
}

fn standard_library() -> Result<Library> {
    let sysroot = printed("rustc", &["--print", "sysroot"])?;
    let path = Path::new(&sysroot).join("share/doc/rust/COPYRIGHT-library.html");

    // A distribution's own toolchain may keep it elsewhere.
    let notice = fs::read(&path).unwrap_or_else(|error| {
        println!("warning: failed to read {}: {error}; use rustup for a build that you distribute", path.display());
        b"<p>Rust's standard library is under MIT or Apache-2.0: https://www.rust-lang.org/policies/licenses</p>\n".into()
    });

    Ok(Library {
        name: "rust-std",
        version: second_word(&printed("rustc", &["--version"])?)?,
        licence: "MIT OR Apache-2.0",
        notice: ("RUST-STANDARD-LIBRARY.html".to_owned(), notice),
    })
}

fn glibc() -> Result<Library> {
    let version = second_word(&printed("getconf", &["GNU_LIBC_VERSION"])?)?;
    let mut notice = format!(
        "Ottla's programs are statically linked with the GNU C Library (glibc) {version}, which is covered by the GNU\n\
         Lesser General Public License 2.1 or later: https://www.gnu.org/licenses/old-licenses/lgpl-2.1.txt\n\n\
         You may link them with a glibc that you have changed, and reverse engineer them to debug that change. Install\n\
         your libc.a, and run `cargo dist` in the source code of Ottla {VERSION}. A published release has that source\n\
         code, and that of its glibc, beside its programs.\n"
    );

    let texts = Vec::from_iter(GLIBC_TEXTS.iter().filter_map(|path| fs::read_to_string(path).ok()));
    if texts.is_empty() {
        println!(
            "warning: glibc's licence is in none of {GLIBC_TEXTS:?}; add a copy before you distribute this build"
        );
    }
    notice.extend(texts.iter().map(|text| format!("\n{text}")));

    Ok(Library {
        name: "glibc",
        version,
        licence: "LGPL-2.1-or-later",
        notice: ("GLIBC.txt".to_owned(), notice.into_bytes()),
    })
}

fn printed(program: &str, arguments: &[&str]) -> Result<String> {
    let output = process::run(program, Command::new(program).args(arguments), Duration::from_secs(60))?;
    Ok(output.success(program)?.stdout.trim().to_owned())
}

fn second_word(text: &str) -> Result<String> {
    text.split(' ').nth(1).map(str::to_owned).with_context(|| format!("'{text}' has no version"))
}
