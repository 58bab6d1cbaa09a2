//! An even and sticky distribution, for the assignors of share and streams groups.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

/// The owner of each item, so that their counts differ by one at most. `wishes` are pairs of an item and an owner, the most
/// important first. Without owners the result is empty.
pub(crate) fn spread(
    item_count: usize,
    owner_count: usize,
    wishes: impl IntoIterator<Item = (usize, usize)>,
) -> Vec<usize> {
    let Some(quota) = item_count.checked_div(owner_count) else { return Vec::new() };
    let mut owners = vec![None; item_count];
    let mut loads = vec![0; owner_count];
    let mut spare_count = item_count % owner_count;
    for (item, owner) in wishes {
        if owners[item].is_none() && loads[owner] < quota + usize::from(spare_count > 0) {
            spare_count -= usize::from(loads[owner] == quota);
            owners[item] = Some(owner);
            loads[owner] += 1;
        }
    }

    let mut by_load: BinaryHeap<_> = loads.into_iter().zip(0..).map(Reverse).collect();
    let mut least_loaded = || {
        let Reverse((load, owner)) = &mut *by_load.peek_mut().expect("there are owners");
        *load += 1;
        *owner
    };
    owners.into_iter().map(|owner| owner.unwrap_or_else(&mut least_loaded)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_excess_moves() {
        assert_eq!(spread(7, 3, [0, 1, 0, 1, 0, 1, 0].into_iter().enumerate()), [0, 1, 0, 1, 0, 2, 2]);
        assert_eq!(spread(2, 4, [(0, 3), (1, 3), (1, 2)]), [3, 2]);
    }
}
