//! A bucket as a command line names it.

use crate::terminal::failure::CommandError;

/// A URL as it is, or the URL of a directory.
pub fn bucket_url(text: &str) -> Result<String, CommandError> {
    if text.contains("://") || text.starts_with("file:") {
        return Ok(text.to_owned());
    }
    let dir = std::fs::canonicalize(text).map_err(|error| {
        CommandError::usage(
            format!(
                "the bucket {text:?} is neither a URL such as s3://BUCKET/PREFIX nor a directory: {error}"
            ),
            "",
        )
    })?;
    Ok(format!("file://{}", dir.display()))
}
