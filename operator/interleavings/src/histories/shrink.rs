//! Shrinks a failing history by dropping steps.

/// Returns a subset of `steps` that still fails, and from which no single step can be dropped.
///
/// `run` takes a subset, and returns the steps that applied if the failure recurs. Dropping one step often leaves others
/// without effect, so those go at once.
pub fn shrink(mut steps: Vec<usize>, mut run: impl FnMut(&[usize]) -> Option<Vec<usize>>) -> Vec<usize> {
    // Larger runs of steps go first, because most steps have nothing to do with a failure.
    let mut size = (steps.len() / 2).max(1);
    loop {
        let count_before = steps.len();
        let mut end = steps.len();
        while end > 0 {
            let start = end.saturating_sub(size);
            if let Some(applied) = run(&[&steps[..start], &steps[end..]].concat()) {
                steps = applied;
            }
            end = start.min(steps.len());
        }

        if size == 1 && steps.len() == count_before {
            return steps;
        }
        size = (size / 2).max(1);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_steps_of_the_failure_remain() {
        for needed in [vec![], vec![0], vec![13], vec![2, 3, 11], Vec::from_iter(0..14)] {
            let run =
                |steps: &[usize]| needed.iter().all(|step| steps.contains(step)).then(|| steps.to_vec());
            assert_eq!(shrink((0..14).collect(), run), needed);
        }
    }

    #[test]
    fn a_step_is_dropped_once_the_step_that_needed_it_is_gone() {
        // Step 2 prevents the failure unless step 5 undoes it.
        let fails = |steps: &[usize]| steps.contains(&7) && (!steps.contains(&2) || steps.contains(&5));
        assert_eq!(shrink(vec![2, 5, 7], |steps| fails(steps).then(|| steps.to_vec())), [7]);
    }
}
