pub(crate) mod producer_ids;
pub(crate) mod runtime;
pub(crate) mod transactions;
