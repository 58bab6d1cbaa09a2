//! Paths within a repository. They are relative to its top, which is the empty path. One that starts with `..` is outside.

/// `path` as seen from `directory`, without `.` and inner `..`. Symlinks are not considered.
pub(crate) fn join(directory: &str, path: &str) -> String {
    let mut parts: Vec<&str> = Vec::new();
    for part in components(directory).chain(components(path)) {
        if part == ".." && parts.last().is_some_and(|last| *last != "..") {
            parts.pop();
        } else {
            parts.push(part);
        }
    }
    parts.join("/")
}

pub(crate) fn components(path: &str) -> impl DoubleEndedIterator<Item = &str> {
    path.split('/').filter(|part| !matches!(*part, "" | "."))
}

pub(crate) fn parent(path: &str) -> &str {
    path.rsplit_once('/').map_or("", |(parent, _)| parent)
}

/// The directories that contain `path`, the nearest first.
pub(crate) fn ancestors(path: &str) -> impl Iterator<Item = &str> {
    std::iter::successors(Some(path), |path| (!path.is_empty()).then(|| parent(path))).skip(1)
}

pub(crate) fn name(path: &str) -> &str {
    path.rsplit_once('/').map_or(path, |(_, name)| name)
}

/// The extension in lowercase; empty if there is none.
pub(crate) fn extension(path: &str) -> String {
    name(path).rsplit_once('.').map_or("", |(_, extension)| extension).to_ascii_lowercase()
}

/// Whether kubectl reads a file of this name in a directory. It minds the case, and so do Flux and Argo CD.
pub(crate) fn is_manifest(path: &str) -> bool {
    [".yaml", ".yml", ".json"].iter().any(|extension| path.ends_with(extension))
}

/// Whether a file is for people to read. Its examples are not deployed.
pub(crate) fn is_document(path: &str) -> bool {
    matches!(extension(path).as_str(), "md" | "markdown" | "mdx" | "rst" | "adoc" | "html")
        || name(path).starts_with("README") && !is_manifest(path)
}

pub(crate) fn is_outside(path: &str) -> bool {
    path == ".." || path.starts_with("../")
}

/// What follows `directory` in `path`, if `path` is that directory or lies below it.
pub(crate) fn below<'a>(path: &'a str, directory: &str) -> Option<&'a str> {
    if directory.is_empty() {
        return (!is_outside(path)).then_some(path);
    }
    let rest = path.strip_prefix(directory)?;
    if rest.is_empty() { Some(rest) } else { rest.strip_prefix('/') }
}

pub(crate) fn is_within(path: &str, directory: &str) -> bool {
    below(path, directory).is_some()
}

/// The way from `directory` to `path`.
pub(crate) fn relative(directory: &str, path: &str) -> String {
    let shared_count = components(directory).zip(components(path)).take_while(|(a, b)| a == b).count();
    let up = components(directory).skip(shared_count).map(|_| "..");
    Vec::from_iter(std::iter::once(".").chain(up).chain(components(path).skip(shared_count))).join("/")
}

/// A path for a message.
pub(crate) fn shown(path: &str) -> &str {
    if path.is_empty() { "." } else { path }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_that_climbs_too_far_is_outside() {
        assert_eq!(join("a/b", "./../c//d/"), "a/c/d");
        assert_eq!(join("a", "../../../x"), "../../x");
        assert!(is_outside(&join("a", "b/../../..")));
        assert!(!is_outside("..data"));
        assert!(!is_within("../x", "") && !is_within("ab", "a") && is_within("a/b", "a"));
        assert_eq!(relative("a/b", "a/c/d"), "./../c/d");
        assert_eq!(Vec::from_iter(ancestors("a/b/c")), ["a/b", "a", ""]);
    }
}
