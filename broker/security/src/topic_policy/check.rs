//! Checks a topic, or a change of one, against the policies.
//!
//! Each rule that a topic does not meet gives a [`Finding`] with its extent. A change is at fault for the findings of the
//! resulting topic that the earlier topic did not have, or had to a smaller extent. A change of configs after which
//! the topic keeps less counts as a deletion, unless the same policy has a bound that says how little it may keep.

use std::collections::BTreeSet;

use model::retention::{Loss, losses};

use super::topic::RETENTION_KEYS;
use super::{Bounds, CompiledPolicy, ConfigRule, Policies, Policy, Rule, Topic, Totals, Usage, Violation};

/// Unlimited retention, which exceeds every maximum.
const UNLIMITED: i128 = i128::MAX;

/// The most characters of a value, or of a list of allowed values, in a message.
const SHOWN_CHARS_MAX: usize = 200;

struct Finding {
    rule: Rule,
    extent: Extent,
    detail: String,
}

/// How a value misses its rule.
#[derive(PartialEq)]
enum Extent {
    BelowMinimum(i128),
    AboveMaximum(i128),
    /// Such values have no order, so any other one is a new violation.
    NotListed(BTreeSet<String>),
    WrongName,
}

impl Policies {
    /// The violations that a change adds or enlarges. `before` is `None` for a new topic, and `totals` are those before the
    /// change.
    pub fn check(&self, before: Option<&Topic>, after: &Topic, totals: &Totals) -> Vec<Violation> {
        let mut violations = self.check_rules(before, after, totals);
        if let Some(before) = before {
            violations.extend(self.check_losses(before, after));
        }
        violations
    }

    /// The part of [`Self::check`] that does not concern `allowDeletion`.
    pub fn check_rules(&self, before: Option<&Topic>, after: &Topic, totals: &Totals) -> Vec<Violation> {
        let mut violations = Vec::new();
        for compiled in self.covering(&after.name) {
            let existing = before.map(|before| findings(compiled, before)).unwrap_or_default();
            for finding in findings(compiled, after) {
                if !existing.iter().any(|existing| finding.is_within(existing)) {
                    violations.push(finding.into_violation(compiled, after));
                }
            }

            violations.extend(totals.check_growth(
                &compiled.policy,
                &after.name,
                Usage::growth(before, after),
            ));
        }
        violations
    }

    /// The part of [`Self::check`] that concerns `allowDeletion`. The defaults of the two topics may differ too.
    pub fn check_losses(&self, before: &Topic, after: &Topic) -> Vec<Violation> {
        let losses = losses(|key| before.value(key).to_owned(), |key| after.value(key).to_owned());

        let mut violations = Vec::new();
        for policy in self.protecting(&after.name) {
            for loss in losses.iter().filter(|loss| !is_within_bounds(policy, **loss, after)) {
                let key = loss.key();
                let detail = format!(
                    "allowDeletion is false, and with this change {}; keep {key} at {} on the topic, or allow the new value in \
                     the policy's config",
                    loss.effect(),
                    shown(before.value(key).trim())
                );
                violations.push(Violation::new(policy, Some(&after.name), Rule::Deletion, detail));
            }
        }
        violations
    }

    /// The violations of deleting a topic, or records of it.
    pub fn check_deletion(&self, topic: &str) -> Vec<Violation> {
        let detail = "allowDeletion is false; change the policy to delete the topic or its records";
        let violation = |policy| Violation::new(policy, Some(topic), Rule::Deletion, detail.to_owned());
        self.protecting(topic).map(violation).collect()
    }

    /// The policies that forbid deletions in a topic.
    fn protecting(&self, topic: &str) -> impl Iterator<Item = &Policy> {
        let protects = |compiled: &&CompiledPolicy| {
            compiled.policy.allow_deletion == Some(false) && !compiled.excepts(topic)
        };
        self.covering(topic).filter(protects).map(|compiled| &compiled.policy)
    }

    /// All violations of a topic as it is, apart from the totals.
    pub fn violations(&self, topic: &Topic) -> Vec<Violation> {
        let mut violations = Vec::new();
        for compiled in self.covering(&topic.name) {
            let findings = findings(compiled, topic);
            violations.extend(findings.into_iter().map(|finding| finding.into_violation(compiled, topic)));
        }
        violations
    }
}

impl Usage {
    /// What a change adds to the totals. `before` is `None` for a new topic.
    pub fn growth(before: Option<&Topic>, after: &Topic) -> Self {
        match before {
            None => Self { topics: 1, partitions: after.partitions.value },
            Some(before) => {
                Self { topics: 0, partitions: after.partitions.value.saturating_sub(before.partitions.value) }
            }
        }
    }
}

impl Finding {
    /// Whether this is the same violation as `existing`, and no larger.
    fn is_within(&self, existing: &Finding) -> bool {
        if self.rule != existing.rule {
            return false;
        }

        match (&self.extent, &existing.extent) {
            (Extent::BelowMinimum(new), Extent::BelowMinimum(old)) => new >= old,
            (Extent::AboveMaximum(new), Extent::AboveMaximum(old)) => new <= old,
            (new, old) => new == old,
        }
    }

    fn into_violation(self, compiled: &CompiledPolicy, topic: &Topic) -> Violation {
        Violation::new(&compiled.policy, Some(&topic.name), self.rule, self.detail)
    }
}

/// Whether a policy explicitly allows the values with which the topic has this loss.
fn is_within_bounds(policy: &Policy, loss: Loss, after: &Topic) -> bool {
    let is_allowed =
        |key| policy.lower_bound(key).is_some_and(|rule| config_findings(rule, after).is_empty());
    if loss != Loss::RetentionStarts {
        return is_allowed(loss.key());
    }

    // The limits could be lowered at will while they had no effect.
    let limits = [Loss::RetentionTime.key(), Loss::RetentionSize.key()];
    let is_harmless = |key| number(key, after.value(key)) == Some(UNLIMITED) || is_allowed(key);
    is_allowed(loss.key()) && limits.into_iter().all(is_harmless)
}

fn findings(compiled: &CompiledPolicy, topic: &Topic) -> Vec<Finding> {
    let policy = &compiled.policy;
    let mut findings = Vec::new();

    let partitions = &topic.partitions;
    let describe = |count| format!("the number of partitions is {count} ({})", partitions.source);
    findings.extend(out_of_bounds(Rule::Partitions, policy.partitions, partitions.value.into(), describe));

    let replicas = &topic.replicas;
    let describe = |count| format!("the replication factor is {count} ({})", replicas.source);
    let (fewest, most) = replicas.value.clone().into_inner();
    findings.extend(out_of_bounds(
        Rule::Replicas,
        Bounds { max: None, ..policy.replicas },
        fewest.into(),
        describe,
    ));
    findings.extend(out_of_bounds(
        Rule::Replicas,
        Bounds { min: None, ..policy.replicas },
        most.into(),
        describe,
    ));

    if !compiled.excepts(&topic.name) {
        findings.extend(wrong_name(compiled, &topic.name));
        findings.extend(policy.config.iter().flat_map(|rule| config_findings(rule, topic)));
    }
    findings
}

fn out_of_bounds(
    rule: Rule,
    bounds: Bounds,
    value: i128,
    describe: impl Fn(i128) -> String,
) -> Option<Finding> {
    if let Some(min) = bounds.min
        && value < min.into()
    {
        let detail = format!("{}, but the minimum is {min}", describe(value));
        return Some(Finding { rule, extent: Extent::BelowMinimum(value), detail });
    }

    if let Some(max) = bounds.max
        && value > max.into()
    {
        let detail = format!("{}, but the maximum is {max}", describe(value));
        return Some(Finding { rule, extent: Extent::AboveMaximum(value), detail });
    }
    None
}

fn wrong_name(compiled: &CompiledPolicy, name: &str) -> Option<Finding> {
    if compiled.name_pattern.as_ref()?.is_match(name.as_bytes()) {
        return None;
    }

    let detail = format!("the name must match '{}'", compiled.policy.name_pattern.as_ref()?);
    Some(Finding { rule: Rule::Name, extent: Extent::WrongName, detail })
}

fn config_findings(rule: &ConfigRule, topic: &Topic) -> Vec<Finding> {
    let key = &rule.name;
    let Some(own) = topic.configs.get(key) else { return Vec::new() };
    let (effective_key, effective) = topic.substitute(key).unwrap_or((key, own));
    let number = number(key, &effective.value);

    let describe = || {
        let mut notes = Vec::new();
        if number == Some(UNLIMITED) {
            notes.push("unlimited".to_owned());
        }
        if effective_key != key {
            notes.push(format!("from {effective_key}"));
        }
        notes.push(effective.source.to_string());
        format!("{key} is {} ({})", shown(effective.value.trim()), notes.join(", "))
    };

    let mut findings = Vec::new();
    if let Some(number) = number {
        let bounds = Bounds { min: rule.min, max: rule.max };
        findings.extend(out_of_bounds(Rule::Config(key.clone()), bounds, number, |_| describe()));
    }

    // A rule may list the local retention -2 itself.
    let is_own_listed = RETENTION_KEYS.contains(&key.as_str()) && is_listed(rule, &own.value);
    if !is_own_listed && !is_listed(rule, &effective.value) {
        findings.push(Finding {
            rule: Rule::Config(key.clone()),
            extent: Extent::NotListed(canonical(&effective.value)),
            detail: format!(
                "{}, but must be {}",
                describe(),
                shown(&format!("'{}'", rule.one_of.join("' or '")))
            ),
        });
    }
    findings
}

fn number(key: &str, value: &str) -> Option<i128> {
    let number: i64 = value.trim().parse().ok()?;
    if RETENTION_KEYS.contains(&key) && model::retention::limit(number).is_none() {
        return Some(UNLIMITED);
    }
    Some(number.into())
}

fn is_listed(rule: &ConfigRule, value: &str) -> bool {
    if rule.one_of.is_empty() {
        return true;
    }

    let value = canonical(value);
    rule.one_of.iter().any(|allowed| canonical(allowed) == value)
}

/// A form in which all spellings of a value are equal: `TRUE` and `true`, `+1` and `1`, and a list in any order.
fn canonical(value: &str) -> BTreeSet<String> {
    let canonical_item = |item: &str| {
        if let Ok(integer) = item.parse::<i64>() {
            integer.to_string()
        } else if let Ok(fraction) = item.parse::<f64>() {
            fraction.to_string()
        } else {
            item.to_ascii_lowercase()
        }
    };
    value.split(',').map(str::trim).map(canonical_item).collect()
}

fn shown(text: &str) -> String {
    if text.is_empty() {
        return "empty".to_owned();
    }

    match text.char_indices().nth(SHOWN_CHARS_MAX) {
        Some((end, _)) => format!("{}...", &text[..end]),
        None => text.to_owned(),
    }
}
