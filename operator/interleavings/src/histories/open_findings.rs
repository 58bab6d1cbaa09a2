//! The faults that the histories find and that are not fixed yet, by cause. Any other finding fails a run.
//!
//! An entry is as narrow as the ledger can make it, because it also hides every other fault with the same symptom in the
//! same circumstances. The commit that fixes a cause moves its example to [`FIXED`].
//!
//! The examples are written down, so that they stay the same when steps are drawn differently.

mod examples;

use super::finding::{Circumstance, Finding, Symptom};
use super::step::History;

/// A known fault of the product.
pub struct Cause {
    pub name: &'static str,
    /// What the product does wrong.
    pub fault: &'static str,
    symptoms: &'static [Symptom],
    /// A finding has this cause only if all of these apply.
    circumstances: &'static [Circumstance],
    /// It must also have this text in its message.
    mentions: &'static str,
    /// Whether the fault leaves the cluster so broken that every later finding could be a consequence.
    pub ends_history: bool,
    /// A short history that leads to the finding.
    pub example: fn() -> History,
}

/// The first entry that matches is a finding's cause.
pub const OPEN: &[Cause] = &[
    Cause {
        name: "restored-topic-makes-group-skip",
        fault: "a topic that returns under its own name lacks its groups' offsets, unless an option names them",
        symptoms: &[Symptom::GroupLosesOffset],
        circumstances: &[Circumstance::RestoredWithoutGroups],
        mentions: "",
        ends_history: false,
        example: examples::restored_topic_makes_group_skip,
    },
    Cause {
        name: "point-of-copy-splits-transaction",
        fault: "a link copies each partition on its own and without markers, so a point of its copies can end within a transaction",
        symptoms: &[Symptom::HalfTransaction, Symptom::SplitTransaction],
        circumstances: &[Circumstance::PointOfCopy],
        mentions: "",
        ends_history: false,
        example: examples::point_of_copy_splits_transaction,
    },
    Cause {
        name: "default-restore-splits-transaction",
        fault: "a restore that is not exact ends each partition on its own",
        symptoms: &[Symptom::SplitTransaction],
        circumstances: &[Circumstance::InexactRestore],
        mentions: "",
        ends_history: false,
        example: examples::default_restore_splits_transaction,
    },
    Cause {
        name: "promotion-gives-producer-id-again",
        fault: "the target of a switch gives out the producer ids that its source has given out too",
        symptoms: &[Symptom::ProducerIdGivenTwice],
        circumstances: &[Circumstance::IdGivenByBothClusters],
        mentions: "",
        ends_history: false,
        example: examples::promotion_gives_producer_id_again,
    },
    Cause {
        name: "promotion-makes-running-consumer-skip",
        fault: "the leader epochs of a copy do not continue those of its source",
        symptoms: &[Symptom::ConsumerSkips],
        circumstances: &[Circumstance::Switched],
        mentions: "",
        ends_history: false,
        example: examples::promotion_makes_running_consumer_skip,
    },
    Cause {
        name: "failover-splits-transaction",
        fault: "a link copies a transaction's offsets before its output",
        symptoms: &[Symptom::OffsetsWithoutOutput],
        circumstances: &[Circumstance::Switched],
        mentions: "",
        ends_history: false,
        example: examples::failover_splits_transaction,
    },
];

/// The name and the example of a cause that is fixed.
pub type Fixed = (&'static str, fn() -> History);

/// These examples must have no finding.
pub const FIXED: &[Fixed] = &[
    ("revoked-user-restored", examples::revoked_user_restored),
    ("restored-policy-outlives-git", examples::restored_policy_outlives_git),
    ("recreated-without-backup", examples::recreated_without_backup),
    ("policy-untiering-deletes-protected-topic", examples::policy_untiering_deletes_protected_topic),
    ("restored-config-reset", examples::restored_config_reset),
    ("plan-misses-loss-at-promotion", examples::plan_misses_loss_at_promotion),
    ("link-back-offers-no-new-copy", examples::link_back_offers_no_new_copy),
    ("mirror-failback-skips-unread-records", examples::mirror_failback_skips_unread_records),
    ("restore-commits-half-a-transaction", examples::restore_commits_half_a_transaction),
    ("exact-restore-splits-transaction", examples::exact_restore_splits_transaction),
    ("takeover-has-no-way-back", examples::takeover_has_no_way_back),
    ("taking-back-deletes-local-records", examples::taking_back_deletes_local_records),
    ("short-listing-deletes-pinned-point", examples::short_listing_deletes_pinned_point),
    ("short-listing-blocks-restore", examples::short_listing_blocks_restore),
    ("short-listing-delays-erasure", examples::short_listing_delays_erasure),
    ("wrong-clock-expires-points", examples::wrong_clock_expires_points),
    ("erasure-stops-at-empty-folders", examples::erasure_stops_at_empty_folders),
    ("erasure-misses-topic-deleted-before-takeover", examples::erasure_misses_topic_deleted_before_takeover),
    ("restored-user-outlives-its-deletion", examples::restored_user_outlives_its_deletion),
    ("deleted-topic-returns-as-the-drill-had-it", examples::deleted_topic_returns_as_the_drill_had_it),
    ("plan-calls-late-adoption-safe", examples::plan_calls_late_adoption_safe),
    ("failover-of-emptied-copy-keeps-offsets", examples::failover_of_emptied_copy_keeps_offsets),
    ("read-only-topic-cannot-give-up-records", examples::read_only_topic_cannot_give_up_records),
    ("topic-change-reverted", examples::topic_change_reverted),
    ("all-pruned-and-reverted", examples::all_pruned_and_reverted),
    ("deleted-topic-loses-last-records", examples::deleted_topic_loses_last_records),
    ("claims-deleted-then-restart", examples::claims_deleted_then_restart),
    ("user-deleted-without-cluster", examples::user_deleted_without_cluster),
];

/// The open cause of a finding, if it has one.
pub fn cause_of(finding: &Finding) -> Option<&'static Cause> {
    OPEN.iter().find(|cause| {
        cause.symptoms.contains(&finding.symptom)
            && finding.message.contains(cause.mentions)
            && cause.circumstances.iter().all(|circumstance| finding.circumstances.contains(circumstance))
    })
}
