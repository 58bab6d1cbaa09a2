//! The violations of topic policies.

use ::process::metrics::Text;
use node::NodeView;

pub(super) fn write(text: &mut Text, view: &NodeView) {
    let mut family = text.counter(
        "ottla_policy_violating_changes_total",
        "Changes that a topic policy refused (Deny), or allowed with a warning (Warn).",
    );
    for ((policy, action), count) in &view.policy_verdicts {
        family.sample(&[("policy", policy), ("action", &action.name())], count);
    }

    let Some(violations) = &view.policy_violations else { return };
    text.gauge(
        "ottla_policies_unreadable",
        "1 if the stored topic policies cannot be read, which blocks changes of topics.",
    )
    .sample(&[], u8::from(violations.is_err()));

    let mut family = text
        .gauge("ottla_policy_violations", "Topics that violate a topic policy, plus its exceeded totals.");
    for (policy, count) in violations.iter().flatten() {
        family.sample(&[("policy", policy)], count);
    }
}
