//! Limits the nesting of a graph of types, in which names and `$ref`s are edges.

use crate::{Invalid, NESTING_MAX};

/// Refuses a graph of `count` nodes if a path from `root` is longer than [`NESTING_MAX`]. A path
/// ends where it returns to one of its own nodes.
pub(crate) fn check(
    count: usize,
    root: usize,
    children: &dyn Fn(usize) -> Vec<usize>,
) -> Result<(), Invalid> {
    match height(root, 1, &mut vec![None; count], children) {
        Some(_) => Ok(()),
        None => Err(Invalid::too_deep("with names and references followed, the types of the schema are")),
    }
}

fn height(
    node: usize,
    depth: usize,
    heights: &mut [Option<usize>],
    children: &dyn Fn(usize) -> Vec<usize>,
) -> Option<usize> {
    if let Some(known) = heights[node] {
        return Some(known);
    }
    if depth > NESTING_MAX {
        return None;
    }

    heights[node] = Some(0);
    let mut highest = 0;
    for child in children(node) {
        highest = highest.max(height(child, depth + 1, heights, children)?);
    }

    heights[node] = Some(highest + 1);
    (highest < NESTING_MAX).then_some(highest + 1)
}
