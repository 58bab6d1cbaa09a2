//! The files of profiles. Each is a Kafka client's properties file that only its owner can read, and is replaced atomically.

use std::fs::{self, DirBuilder};
use std::io::{self, Write};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use admin::terminal::printable;
use local::shell;
use model::properties::{self, Properties};

use crate::session::login;
use crate::session::variables::variable;
use crate::terminal::failure::CommandError;

const EXTENSION: &str = ".properties";
/// Holds the name of the default profile.
const DEFAULT_FILE: &str = "default";
const NAME_LENGTH_MAX: usize = 100;

/// The directory of the profiles, which need not exist.
pub struct Store {
    dir: PathBuf,
}

/// A file in which `ottla login` keeps the tokens of a profile.
#[derive(Clone, Copy)]
pub enum TokenFile {
    /// All tokens, with their times and their provider.
    SignIn,
    /// Only the access token, as clients read it.
    AccessToken,
}

/// Accepts a name that is safe as a file's name and in a command.
pub fn valid_name(name: &str) -> Result<String, String> {
    let has_valid_start = name.starts_with(|first: char| first.is_ascii_alphanumeric());
    let has_valid_rest =
        name.chars().all(|character| character.is_ascii_alphanumeric() || "-_.".contains(character));
    if has_valid_start && has_valid_rest && name.len() <= NAME_LENGTH_MAX {
        return Ok(name.to_owned());
    }
    Err(format!(
        "a profile's name has up to {NAME_LENGTH_MAX} letters, digits, '-', '_' and '.', and starts with a letter or digit"
    ))
}

impl Store {
    /// The user's store.
    pub fn locate() -> Result<Self, CommandError> {
        let in_home = || Some(Path::new(&variable("HOME")?).join(".config"));
        match variable("XDG_CONFIG_HOME").map(PathBuf::from).or_else(in_home) {
            Some(config) => Ok(Self { dir: config.join("ottla/profiles") }),
            None => Err(CommandError::usage(
                "there is no directory for profiles: set HOME or XDG_CONFIG_HOME",
                "",
            )),
        }
    }

    /// The file of a profile.
    pub fn path(&self, name: &str) -> Result<PathBuf, CommandError> {
        match valid_name(name) {
            Ok(name) => Ok(self.dir.join(name + EXTENSION)),
            Err(rule) => Err(CommandError::usage(
                format!("'{}' is not a profile: {rule}", printable(name)),
                "ottla profiles list",
            )),
        }
    }

    /// The names of all profiles, in order.
    pub fn names(&self) -> Result<Vec<String>, CommandError> {
        let entries = match fs::read_dir(&self.dir) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
            entries => entries.map_err(failed("list", &self.dir))?,
        };

        let mut names = Vec::new();
        for entry in entries {
            let file_name = entry.map_err(failed("list", &self.dir))?.file_name();
            if let Some(name) = file_name.to_string_lossy().strip_suffix(EXTENSION) {
                names.extend(valid_name(name));
            }
        }
        names.sort();
        Ok(names)
    }

    /// The properties of a profile. They have `bootstrap.servers`, so that its login never goes to the default address.
    pub fn read(&self, name: &str) -> Result<Properties, CommandError> {
        let path = self.existing_path(name)?;
        let invalid = |reason: String| {
            CommandError::usage(format!("profile '{name}': {}: {reason}", path.display()), "")
        };

        let file = fs::File::open(&path).map_err(failed("read", &path))?;
        let properties = properties::read(file).map_err(|error| invalid(error.to_string()))?;
        if login::get(&properties, "bootstrap.servers").is_none() {
            return Err(invalid("bootstrap.servers is missing; add it".to_owned()));
        }
        Ok(properties)
    }

    /// Creates or replaces a profile. Its tokens are deleted, because they must not go to another address.
    pub fn write(&self, name: &str, properties: &Properties) -> Result<(), CommandError> {
        let mut text = String::new();
        for (key, property) in properties {
            let key = properties::escape_value(key.trim()).replace(' ', "\\ ");
            text += &plan::kinds::users::properties(&[(&key, &property.untrimmed)]);
        }

        if text.len() > properties::BYTES_MAX {
            let message = format!("profile '{name}' would be larger than 1 MiB: give it fewer certificates");
            return Err(CommandError::usage(message, ""));
        }
        self.delete_tokens(name)?;
        self.replace_file(&self.path(name)?, &text)
    }

    /// Deletes a profile's files.
    pub fn delete(&self, name: &str) -> Result<(), CommandError> {
        let path = self.existing_path(name)?;
        self.delete_tokens(name)?;
        fs::remove_file(&path).map_err(failed("delete", &path))
    }

    /// Where a profile has such a file.
    pub fn token_path(&self, name: &str, file: TokenFile) -> Result<PathBuf, CommandError> {
        Ok(self.path(name)?.with_extension(match file {
            TokenFile::SignIn => "sign-in",
            TokenFile::AccessToken => "access-token",
        }))
    }

    /// Waits until no other command uses the profile's tokens, and keeps them out until the result is dropped.
    #[cfg(feature = "sign-in")]
    pub fn lock_tokens(&self, name: &str) -> Result<fs::File, CommandError> {
        // The files of the tokens are replaced, and the profile's stays.
        let path = self.existing_path(name)?;
        let file = fs::File::open(&path).map_err(failed("read", &path))?;
        file.lock().map_err(failed("lock", &path))?;
        Ok(file)
    }

    /// Empty if there is no such file.
    #[cfg(feature = "sign-in")]
    pub fn read_tokens(&self, name: &str, file: TokenFile) -> Result<Vec<u8>, CommandError> {
        let path = self.token_path(name, file)?;
        match fs::read(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
            bytes => bytes.map_err(failed("read", &path)),
        }
    }

    /// Creates or replaces such a file.
    #[cfg(feature = "sign-in")]
    pub fn write_tokens(&self, name: &str, file: TokenFile, text: &str) -> Result<(), CommandError> {
        self.replace_file(&self.token_path(name, file)?, text)
    }

    /// Deletes the tokens of a profile, if it has any.
    pub fn delete_tokens(&self, name: &str) -> Result<(), CommandError> {
        for file in [TokenFile::SignIn, TokenFile::AccessToken] {
            let path = self.token_path(name, file)?;
            match fs::remove_file(&path) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                outcome => outcome.map_err(failed("delete", &path))?,
            }
        }
        Ok(())
    }

    /// The name of the default profile, if there is one.
    pub fn default_name(&self) -> Result<Option<String>, CommandError> {
        let path = self.dir.join(DEFAULT_FILE);
        // A user without a usable home directory, as in many containers, has no profiles.
        if !path.is_file() {
            return Ok(None);
        }

        let text = fs::read_to_string(&path).map_err(failed("read", &path))?;
        let name = text.trim();
        Ok((!name.is_empty()).then(|| name.to_owned()))
    }

    /// Chooses the default profile, or none.
    pub fn set_default(&self, name: Option<&str>) -> Result<(), CommandError> {
        self.replace_file(&self.dir.join(DEFAULT_FILE), &format!("{}\n", name.unwrap_or_default()))
    }

    fn existing_path(&self, name: &str) -> Result<PathBuf, CommandError> {
        let path = self.path(name)?;
        if !path.try_exists().map_err(failed("read", &path))? {
            let message = format!("there is no profile '{name}' in {}", self.dir.display());
            return Err(CommandError::usage(message, "ottla profiles list"));
        }
        Ok(path)
    }

    fn replace_file(&self, path: &Path, text: &str) -> Result<(), CommandError> {
        let replace = || {
            DirBuilder::new().recursive(true).mode(0o700).create(&self.dir)?;

            // A temporary file has the mode 0600.
            let mut file = tempfile::NamedTempFile::new_in(&self.dir)?;
            file.write_all(text.as_bytes())?;
            file.as_file().sync_all()?;
            file.persist(path)?;
            Ok(())
        };
        replace().map_err(failed("write", path))
    }
}

fn failed(action: &str, path: &Path) -> impl FnOnce(io::Error) -> CommandError {
    move |error| {
        CommandError::new(
            format!("cannot {action} {}: {error}", path.display()),
            format!("ls -ld {}", shell::path(&path)),
        )
    }
}
