//! The disk space and the stalls of each log directory.

use ::process::metrics::Text;
use node::{LogDirView, NodeView};

pub(super) fn write(text: &mut Text, view: &NodeView) {
    let mut gauge = |name: &str, help: &str, value: fn(&LogDirView) -> u64| {
        let mut family = text.gauge(name, help);
        for dir in &view.log_dirs {
            family.sample(&[("dir", &dir.path.display())], value(dir));
        }
    };
    gauge("ottla_log_dir_total_bytes", "The size of the log directory's volume.", |dir| dir.total_bytes);
    gauge("ottla_log_dir_free_bytes", "Free space of the volume, including the reserve.", |dir| {
        dir.free_bytes
    });
    gauge("ottla_log_dir_reserved_bytes", "Free space that records may not use.", |dir| dir.reserve_bytes);
    gauge("ottla_log_dir_full", "1 while the log directory rejects records, else 0.", |dir| {
        dir.is_full.into()
    });
    gauge(
        "ottla_log_dir_stalled_writes",
        "Writes that have been waiting for the disk for over 10 ms.",
        |dir| dir.stalled_write_count as u64,
    );
}
