//! The agent's own series, in Prometheus' text form. The broker has its own page.

use std::fmt::Write;

use crate::volume::Space;

/// The page. `spaces` has the volumes, by their numbers, that the system tells of.
pub fn page(is_broker_ready: bool, spaces: &[(u8, Space)]) -> String {
    let mut text = String::new();
    let mut gauge = |name: &str, help: &str, samples: Vec<(String, u64)>| {
        if !samples.is_empty() {
            let _ = write!(text, "# HELP {name} {help}\n# TYPE {name} gauge\n");
        }
        for (labels, value) in samples {
            let _ = writeln!(text, "{name}{labels} {value}");
        }
    };
    let one = |value| vec![(String::new(), value)];
    let each = |value: fn(&Space) -> u64| {
        let labels = |number| format!("{{volume=\"{}\"}}", render::volume_name(number));
        spaces.iter().map(|(number, space)| (labels(*number), value(space))).collect()
    };
    gauge("ottla_agent_up", "1 while the agent of the pod answers.", one(1));
    gauge(
        "ottla_agent_broker_ready",
        "1 when the broker of the pod can serve clients.",
        one(is_broker_ready.into()),
    );
    gauge(
        "ottla_agent_volume_size_bytes",
        "Size of the volume's file system.",
        each(|space| space.size_bytes),
    );
    gauge(
        "ottla_agent_volume_available_bytes",
        "What can still be written to the volume.",
        each(|space| space.available_bytes),
    );
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_page_is_as_prometheus_reads_it() {
        let space = Space { size_bytes: 100, available_bytes: 7 };
        let text = page(true, &[(0, space), (1, space)]);
        let samples: Vec<&str> = text.lines().filter(|line| !line.starts_with('#')).collect();
        let expected = [
            "ottla_agent_up 1",
            "ottla_agent_broker_ready 1",
            r#"ottla_agent_volume_size_bytes{volume="data"} 100"#,
            r#"ottla_agent_volume_size_bytes{volume="data1"} 100"#,
            r#"ottla_agent_volume_available_bytes{volume="data"} 7"#,
            r#"ottla_agent_volume_available_bytes{volume="data1"} 7"#,
        ];
        assert_eq!(samples, expected);
        assert!(text.starts_with(
            "# HELP ottla_agent_up 1 while the agent of the pod answers.\n# TYPE ottla_agent_up gauge\n"
        ));
        assert!(!page(false, &[]).contains("volume"));
    }
}
