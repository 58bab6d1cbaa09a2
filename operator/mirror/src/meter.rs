//! Measurements over a recent window.

const WINDOW_MS: i64 = 30_000;

/// The last, least, greatest and mean value of the past 30 to 60 seconds.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Summary {
    /// The last value.
    pub last: f64,
    /// The smallest value.
    pub min: f64,
    /// The largest value.
    pub max: f64,
    /// The mean of the values.
    pub avg: f64,
}

#[derive(Clone, Copy, Debug, Default)]
struct Window {
    start: i64,
    count: f64,
    sum: f64,
    min: f64,
    max: f64,
}

/// Values in the current and the previous window.
#[derive(Debug, Default)]
pub(crate) struct Meter {
    last: f64,
    windows: [Window; 2],
}

impl Meter {
    pub(crate) fn record(&mut self, value: f64, now: i64) {
        if now - self.windows[0].start >= WINDOW_MS || self.windows[0].count == 0.0 {
            self.windows =
                [Window { start: now, count: 0.0, sum: 0.0, min: value, max: value }, self.windows[0]];
        }
        let window = &mut self.windows[0];
        window.count += 1.0;
        window.sum += value;
        window.min = window.min.min(value);
        window.max = window.max.max(value);
        self.last = value;
    }

    fn recent(&self, now: i64) -> Option<Window> {
        let recent = self
            .windows
            .into_iter()
            .filter(|window| window.count > 0.0 && now - window.start < 2 * WINDOW_MS);
        recent.reduce(|a, b| Window {
            start: a.start.min(b.start),
            count: a.count + b.count,
            sum: a.sum + b.sum,
            min: a.min.min(b.min),
            max: a.max.max(b.max),
        })
    }

    pub(crate) fn summary(&self, now: i64) -> Summary {
        let summary =
            |all: Window| Summary { last: self.last, min: all.min, max: all.max, avg: all.sum / all.count };
        self.recent(now).map_or(Summary { last: self.last, ..Summary::default() }, summary)
    }

    pub(crate) fn rate(&self, now: i64) -> f64 {
        self.recent(now).map_or(0.0, |all| all.sum * 1000.0 / (now - all.start).max(WINDOW_MS) as f64)
    }
}
