//! Writes lines to standard output or a file on a thread of its own, so that a blocked pipe or disk delays no caller.
//!
//! The queue is bounded, and half of it is reserved for important lines. A line that does not fit or cannot be written is
//! counted. The others are written in order.

mod output;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::io;
use std::path::Path;
use std::sync::{Arc, Condvar, Mutex, MutexGuard};
use std::time::{Duration, Instant};

use output::Output;

/// A drain ends when no line has been written for this long.
const DRAIN_SILENCE_MAX: Duration = Duration::from_secs(1);
/// A drain to a slow reader ends after this long.
const DRAIN_TIME_MAX: Duration = Duration::from_secs(5);
const NO_PANIC: &str = "nothing panics under the lock";

/// A queue of lines, and the thread that writes them until the process exits.
#[derive(Clone, Debug)]
pub struct LineWriter(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    /// What the lines are, for messages.
    name: &'static str,
    size_bytes_max: usize,
    queue: Mutex<Queue>,
    /// Notified when a line is added.
    added: Condvar,
    /// Notified when a line is written or has failed.
    finished: Condvar,
}

#[derive(Debug, Default)]
struct Queue {
    lines: VecDeque<Box<str>>,
    /// The size of those lines, and of the one that is being written.
    size_bytes: usize,
    dropped_count: u64,
}

impl LineWriter {
    /// Starts to write to the end of `file`, or else to standard output.
    ///
    /// # Errors
    /// If the file cannot be opened, or the thread cannot start.
    pub fn start(name: &'static str, file: Option<&Path>, size_bytes_max: usize) -> io::Result<Self> {
        let output = match file {
            Some(path) => Output::for_path(path)?,
            None => Output::standard()?,
        };
        Self::start_on(name, output, size_bytes_max)
    }

    fn start_on(name: &'static str, output: Output, size_bytes_max: usize) -> io::Result<Self> {
        let shared = Arc::new(Shared {
            name,
            size_bytes_max,
            queue: Mutex::default(),
            added: Condvar::new(),
            finished: Condvar::new(),
        });

        let writer = Self(Arc::clone(&shared));
        std::thread::Builder::new().name(name.to_owned()).spawn(move || shared.write_lines(output))?;
        Ok(writer)
    }

    /// Queues a line, unless half of the queue is in use.
    pub fn write(&self, line: String) {
        self.0.push(line, self.0.size_bytes_max / 2);
    }

    /// Queues a line, unless the queue is full.
    pub fn write_important(&self, line: String) {
        self.0.push(line, self.0.size_bytes_max);
    }

    /// How many lines did not fit into the queue, or could not be written.
    pub fn dropped_count(&self) -> u64 {
        self.0.lock().dropped_count
    }

    /// Waits until the queue is empty, or its reader proves blocked or too slow. Call it before the process exits.
    pub fn drain(&self) {
        let deadline = Instant::now() + DRAIN_TIME_MAX;
        let mut queue = self.0.lock();
        while queue.size_bytes > 0 && Instant::now() < deadline {
            let (locked, wait) = self.0.finished.wait_timeout(queue, DRAIN_SILENCE_MAX).expect(NO_PANIC);
            queue = locked;
            if wait.timed_out() {
                break;
            }
        }

        let lost_bytes = queue.size_bytes;
        drop(queue);
        if lost_bytes > 0 {
            tracing::warn!(
                lost_bytes,
                "exiting without the last lines of the {}, because its output is blocked",
                self.0.name
            );
        }
    }
}

impl Shared {
    fn lock(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().expect(NO_PANIC)
    }

    /// It logs nothing, because the ordinary log may go to the same blocked pipe.
    fn push(&self, mut line: String, size_bytes_max: usize) {
        line.push('\n');
        // A copy has no spare capacity, so the queue takes the memory that it counts.
        let line = Box::<str>::from(line.as_str());

        let mut queue = self.lock();
        if queue.size_bytes + line.len() > size_bytes_max {
            queue.dropped_count += 1;
            return;
        }

        queue.size_bytes += line.len();
        queue.lines.push_back(line);
        drop(queue);
        self.added.notify_one();
    }

    fn write_lines(&self, mut output: Output) {
        let mut is_failing = false;
        let mut reported_count = 0;
        loop {
            let line = self.next_line();
            let written = output.write_line(&line);

            let mut queue = self.lock();
            queue.size_bytes -= line.len();
            queue.dropped_count += u64::from(written.is_err());
            let has_caught_up = queue.lines.is_empty();
            let lost_lines = queue.dropped_count - reported_count;
            drop(queue);
            self.finished.notify_all();

            match &written {
                Err(error) if !is_failing => {
                    tracing::error!(%error, %output, "failed to write to the {}; its lines are lost until that is fixed", self.name);
                }
                Ok(()) if has_caught_up && lost_lines > 0 => {
                    tracing::warn!(lost_lines, %output, "the {} has a gap, because its output was blocked, slow or failing", self.name);
                    reported_count += lost_lines;
                }
                Ok(()) | Err(_) => {}
            }
            is_failing = written.is_err();
        }
    }

    fn next_line(&self) -> Box<str> {
        let mut queue = self.added.wait_while(self.lock(), |queue| queue.lines.is_empty()).expect(NO_PANIC);
        queue.lines.pop_front().expect("the wait ends with a line")
    }
}
