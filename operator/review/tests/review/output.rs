//! What the three formats print, and what they must not.

use ottla_review::{Reason, report};
use serde_json::json;

use crate::repository::shop;

#[test]
fn no_secret_is_printed() {
    let container = "[{name: broker, env: [{name: TOKEN, value: hunter2}]}]";
    for (name, path, value) in [
        ("database", "stringData/password", "hunter2b"),
        ("sink", "spec/config/password", "hunter2"),
        ("sink", "spec/config/password", "'${secret:hunter2'"),
        ("workers", "spec/config/x.token", "hunter2"),
        ("workers", "spec/metrics/url", "'https://me:hunter2@example.com/a.jar'"),
        ("main", "spec/config/ssl.key.password", "hunter2"),
        ("main", "spec/config/pasword", "hunter2"),
        ("main", "spec/config/rsm.config.secret", "hunter2"),
        ("main", "spec/pools/0/template/spec/containers", container),
        ("orders", "metadata/annotations/token", "hunter2"),
    ] {
        let new = shop().set(name, path, value);
        for plan in [shop().plan(&new), new.plan(&shop())] {
            let printed = report::text(&plan) + &report::markdown(&plan) + &report::json(&plan).to_string();
            assert!(!plan.changes.is_empty() && !printed.contains("hunter2"), "{path}: {printed}");
        }
    }
}

#[test]
fn names_stay_text() {
    let name = r#""``|<b>@all\n::error::\e[2J\u202e`""#;
    let plan = shop().plan(&shop().set("billing", "spec/authorization/acls/1/resource/name", name));

    let escaped = r"<b>@all\n::error::\u{1b}[2J\u{202e}`";
    assert!(report::text(&plan).contains(escaped), "{plan:?}");
    assert!(
        report::markdown(&plan).contains(&format!(r"| ``` gains Read on topic ``\|{escaped} ``` |")),
        "{plan:?}"
    );
}

#[test]
fn long_markdown_drops_and_counts_the_least_serious_lines() {
    let mut new = shop().without("payments");
    let mut topic = shop().only(&["payments"]).0.remove(0);
    for number in 0..2000 {
        topic["metadata"]["name"] = json!(format!("added-{number}"));
        new.0.push(topic.clone());
    }

    let markdown = report::markdown(&shop().deleting("payments").plan(&new));
    assert!(markdown.len() < report::MARKDOWN_BYTES_MAX);
    assert!(markdown.contains("| **data-loss** | `topic payments (shop/main)` |"));
    assert!(markdown.contains(&format!("Not shown: {} safe.", 2000 - markdown.matches("| safe |").count())));
}

#[test]
fn the_manual_lists_every_reason() {
    const PAGE: &str = "../../docs/reference/plans.md";
    const HEADER: &str = "| Class | Reason | Meaning |\n|---|---|---|\n";

    let row = |reason: &Reason| {
        format!("| `{}` | `{}` | {} |\n", reason.class().name(), reason.name(), reason.meaning())
    };
    let rows: String = Reason::ALL.iter().map(row).collect();

    let page = std::fs::read_to_string(PAGE).unwrap();
    let (text, listed) = page.split_once(HEADER).unwrap();
    if listed != rows {
        std::fs::write(PAGE, format!("{text}{HEADER}{rows}")).unwrap();
        panic!("{PAGE} was out of date and has been regenerated: review the difference and commit it");
    }
}
