//! The operating system's statistics of this process: the standard Prometheus `process_*` metrics, and Kafka's two disk
//! I/O metrics. A value that the system does not provide is omitted.

use ::process::metrics::Text;

pub(super) fn write(text: &mut Text) {
    let mut gauge = |name, help: &str, value: Option<u64>| {
        if let Some(value) = value {
            text.gauge(name, help).sample(&[], value);
        }
    };
    let status = read("status");
    gauge("process_resident_memory_bytes", "Resident memory in bytes.", kib(&status, "VmRSS:"));
    gauge("process_virtual_memory_bytes", "Virtual memory in bytes.", kib(&status, "VmSize:"));
    gauge("process_threads", "Threads.", field(&status, "Threads:"));
    gauge(
        "ottla_process_resident_anonymous_memory_bytes",
        "Resident memory that is not file-backed, in bytes.",
        kib(&status, "RssAnon:"),
    );

    let open_files = std::fs::read_dir("/proc/self/fd").ok().map(|files| files.count() as u64);
    gauge("process_open_fds", "Open file descriptors.", open_files);
    let limit = rustix::process::getrlimit(rustix::process::Resource::Nofile);
    gauge("process_max_fds", "The limit on open file descriptors.", limit.current);

    let io = read("io");
    gauge(
        "kafka_server_kafkaserver_linux_disk_read_bytes",
        "Bytes that this process has read from disk.",
        field(&io, "read_bytes:"),
    );
    gauge(
        "kafka_server_kafkaserver_linux_disk_write_bytes",
        "Bytes that this process has written to disk.",
        field(&io, "write_bytes:"),
    );

    if let Some((cpu_seconds, start_seconds)) = times() {
        text.counter("process_cpu_seconds_total", "User and system CPU time in seconds.")
            .sample(&[], cpu_seconds);
        text.gauge(
            "process_start_time_seconds",
            "The start time of the process, in seconds since the Unix epoch.",
        )
        .sample(&[], start_seconds);
    }
}

fn read(file: &str) -> String {
    std::fs::read_to_string(format!("/proc/self/{file}")).unwrap_or_default()
}

/// The number after `name` in lines such as `VmRSS:   123 kB`.
fn field(lines: &str, name: &str) -> Option<u64> {
    let rest = lines.lines().find_map(|line| line.strip_prefix(name))?;
    rest.split_whitespace().next()?.parse().ok()
}

fn kib(lines: &str, name: &str) -> Option<u64> {
    Some(field(lines, name)? * 1024)
}

/// The CPU time and the start time of the process, in seconds.
fn times() -> Option<(f64, f64)> {
    let stat = read("stat");
    // The program's name is in parentheses and may contain any character.
    let (_, rest) = stat.rsplit_once(')')?;
    let fields: Vec<&str> = rest.split_whitespace().collect();
    // Fields 14, 15 and 22 of proc(5), which counts from 1. `fields` starts at field 3.
    let ticks = |number: usize| fields.get(number - 3)?.parse::<f64>().ok();
    let ticks_per_second = rustix::param::clock_ticks_per_second() as f64;
    let boot_seconds = field(&std::fs::read_to_string("/proc/stat").ok()?, "btime ")? as f64;
    let cpu_seconds = (ticks(14)? + ticks(15)?) / ticks_per_second;
    Some((cpu_seconds, boot_seconds + ticks(22)? / ticks_per_second))
}
