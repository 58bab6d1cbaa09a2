use super::*;
use crate::STACK_BYTES;
use step::Action;

/// Shrinking and the gate's fixed seeds rely on this. A link brings the most code into the run.
#[test]
fn a_seed_and_its_steps_give_the_same_run_again() {
    let is_small =
        |history: &History| history.setup.themes.contains(&Theme::Links) && history.setup.broker_count == 1;
    let seed = (0..).find(|seed| is_small(&History::draw(*seed))).unwrap();
    let link =
        History::draw(seed).steps.iter().position(|step| matches!(step.action, Action::Link { .. })).unwrap();

    let run = || {
        let run = move || {
            let harness = Harness::for_histories(seed);
            let outcome = run_in(Arc::clone(&harness), History::draw(seed), Some(&[link]));
            (outcome.steps, outcome.transcript, harness.world.now(), harness.world.events_count())
        };
        std::thread::Builder::new().stack_size(STACK_BYTES).spawn(run).unwrap().join().unwrap()
    };

    let first = run();
    assert_eq!(first.0, [link]);
    assert_eq!(run(), first);
}
