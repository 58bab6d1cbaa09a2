//! The committed records of the transfer application, and the check that they add up.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, ensure};
use serde::Deserialize;

/// The records of each topic, in the order of each partition.
pub(super) struct Books {
    pub(super) orders: Vec<Order>,
    pub(super) debits: Vec<Entry>,
    pub(super) credits: Vec<Entry>,
    pub(super) balances: Vec<Balance>,
}

#[derive(Deserialize)]
pub(super) struct Order {
    id: u64,
    payer: u32,
    payee: u32,
    amount: i64,
}

/// A debit or a credit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
pub(super) struct Entry {
    order: u64,
    account: u32,
    amount: i64,
}

#[derive(Deserialize)]
pub(super) struct Balance {
    account: u32,
    amount: i64,
}

impl Books {
    /// Checks that each order has exactly one debit and one credit, and that each balance is the sum of its orders.
    pub(super) fn check(&self) -> Result<()> {
        let problems = [
            self.entry_problems("debit", &self.debits, |order| order.payer),
            self.entry_problems("credit", &self.credits, |order| order.payee),
            self.balance_problems(),
        ];

        let summary =
            |problems: &Vec<String>| Some(format!("{} ({} such)", problems.first()?, problems.len()));
        let summaries: Vec<String> = problems.iter().filter_map(summary).collect();
        ensure!(summaries.is_empty(), "of {} orders, {}", self.orders.len(), summaries.join("; "));
        Ok(())
    }

    fn entry_problems(&self, kind: &str, entries: &[Entry], account: fn(&Order) -> u32) -> Vec<String> {
        let mut counts = BTreeMap::<Entry, usize>::new();
        for entry in entries {
            *counts.entry(*entry).or_default() += 1;
        }

        let mut problems = Vec::new();
        for order in &self.orders {
            let expected = Entry { order: order.id, account: account(order), amount: order.amount };
            let count = counts.remove(&expected).unwrap_or(0);
            if count != 1 {
                problems.push(format!("order {} has {count} {kind}s", order.id));
            }
        }
        problems.extend(counts.keys().map(|entry| format!("no order has the {kind} {entry:?}")));
        problems
    }

    fn balance_problems(&self) -> Vec<String> {
        let mut expected = BTreeMap::<u32, i64>::new();
        for order in &self.orders {
            *expected.entry(order.payer).or_default() -= order.amount;
            *expected.entry(order.payee).or_default() += order.amount;
        }

        // An account's last record replaces its earlier ones.
        let found: BTreeMap<u32, i64> = self.balances.iter().map(|it| (it.account, it.amount)).collect();

        let accounts: BTreeSet<&u32> = expected.keys().chain(found.keys()).collect();
        let mut problems = Vec::new();
        for account in accounts {
            let expected = expected.get(account).unwrap_or(&0);
            let found = found.get(account).unwrap_or(&0);
            if found != expected {
                problems.push(format!("account {account} has {found} instead of {expected}"));
            }
        }
        problems
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Account 1 has paid 5 to account 2.
    fn books() -> Books {
        Books {
            orders: vec![Order { id: 0, payer: 1, payee: 2, amount: 5 }],
            debits: vec![Entry { order: 0, account: 1, amount: 5 }],
            credits: vec![Entry { order: 0, account: 2, amount: 5 }],
            balances: vec![Balance { account: 1, amount: -5 }, Balance { account: 2, amount: 5 }],
        }
    }

    fn check(change: fn(&mut Books), expected: &str) {
        let mut books = books();
        change(&mut books);
        let error = books.check().unwrap_err().to_string();
        assert!(error.contains(expected), "{error}");
    }

    #[test]
    fn each_lost_or_repeated_part_of_a_transfer_is_found() {
        books().check().unwrap();
        check(|books| books.credits.clear(), "order 0 has 0 credits");
        check(|books| books.debits.push(books.debits[0]), "order 0 has 2 debits");
        check(|books| books.orders.clear(), "no order has the debit");
        check(
            |books| books.balances.push(Balance { account: 2, amount: 10 }),
            "account 2 has 10 instead of 5",
        );
        check(|books| books.balances.clear(), "account 1 has 0 instead of -5");
    }
}
