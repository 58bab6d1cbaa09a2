//! The agent's metrics in the Prometheus text format. The broker has its own endpoint.

use process::metrics::Text;

use crate::volume::Space;

/// Renders the metrics. `spaces` holds the volumes whose size could be read, with their numbers.
pub fn page(is_broker_ready: bool, spaces: &[(u8, Space)]) -> String {
    let mut text = Text::default();
    text.gauge("ottla_agent_up", "1 while the pod's agent is running.").sample(&[], 1);
    text.gauge("ottla_agent_broker_ready", "1 if the pod's broker is ready, otherwise 0.")
        .sample(&[], u8::from(is_broker_ready));

    let mut per_volume = |name: &str, help: &str, value: fn(&Space) -> u64| {
        let mut family = text.gauge(name, help);
        for (number, space) in spaces {
            family.sample(&[("volume", &render::volume_name(*number))], value(space));
        }
    };

    if !spaces.is_empty() {
        per_volume("ottla_agent_volume_size_bytes", "Size of the volume's file system.", |space| {
            space.size_bytes
        });
        per_volume("ottla_agent_volume_available_bytes", "Free disk space on the volume.", |space| {
            space.available_bytes
        });
    }
    text.into_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn metrics_are_in_the_prometheus_text_format() {
        let space = Space { size_bytes: 100, available_bytes: 7 };
        let text = page(/* is_broker_ready */ true, &[(0, space), (1, space)]);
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
            "# HELP ottla_agent_up 1 while the pod's agent is running.\n# TYPE ottla_agent_up gauge\n"
        ));
        assert!(!page(false, &[]).contains("volume"));
    }
}
