//! Wall-clock readings that stages take while they run. A reading never fails a test: `cargo measure` compares the
//! readings with their targets.

use std::sync::Mutex;
use std::time::Duration;

/// The readings of this process, in the order in which they were taken.
static READINGS: Mutex<Vec<Reading>> = Mutex::new(Vec::new());

struct Reading {
    what: String,
    took: Duration,
    target: Duration,
}

/// Prints a reading and keeps it for [`table`]. `target` is the longest that release programs should take on an idle
/// machine.
pub fn record(what: &str, took: Duration, target: Duration) {
    println!("  {what}: {} (target {})", display(took), display(target));
    READINGS.lock().expect("no panic while held").push(Reading { what: what.to_owned(), took, target });
}

/// A Markdown table of the readings so far, with the slowest reading of each name.
pub fn table() -> String {
    render(&READINGS.lock().expect("no panic while held"))
}

fn render(readings: &[Reading]) -> String {
    let mut rows: Vec<&Reading> = Vec::new();
    for reading in readings {
        match rows.iter().position(|row| row.what == reading.what) {
            Some(index) if reading.took > rows[index].took => rows[index] = reading,
            Some(_) => {}
            None => rows.push(reading),
        }
    }

    let mut table = "| what | measured | target | reached |\n|---|---|---|---|\n".to_owned();
    for Reading { what, took, target } in rows {
        let reached = if took <= target { "yes" } else { "no" };
        table += &format!("| {what} | {} | {} | {reached} |\n", display(*took), display(*target));
    }
    table
}

fn display(duration: Duration) -> String {
    match duration.as_secs() {
        0 => format!("{} ms", duration.as_millis()),
        _ => format!("{:.1} s", duration.as_secs_f64()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_has_the_slowest_reading_of_each_name() {
        let ms = Duration::from_millis;
        record("stop", ms(120), ms(500));
        record("start", ms(15_000), ms(15_000));
        record("stop", ms(2_300), ms(500));
        record("stop", ms(80), ms(500));
        assert_eq!(
            table(),
            "| what | measured | target | reached |\n\
             |---|---|---|---|\n\
             | stop | 2.3 s | 500 ms | no |\n\
             | start | 15.0 s | 15.0 s | yes |\n"
        );
    }
}
