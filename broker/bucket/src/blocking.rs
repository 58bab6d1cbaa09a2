//! Threads for the bucket's files, checksums and name lookups. If those hang, the logs keep their own threads, and the process can exit.

use std::io;
use std::sync::LazyLock;

use tokio::runtime::{Builder, Runtime};
use tokio::sync::Semaphore;

const THREAD_COUNT_MAX: usize = 8;

/// Runs `work`. If the future is dropped while it waits for a thread, so is `work`.
pub(crate) async fn run<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> io::Result<T> {
    static TURNS: Semaphore = Semaphore::const_new(THREAD_COUNT_MAX);
    static THREADS: LazyLock<io::Result<Runtime>> = LazyLock::new(|| {
        Builder::new_current_thread().max_blocking_threads(THREAD_COUNT_MAX).thread_name("bucket").build()
    });
    let turn = TURNS.acquire().await;
    let task = THREADS.as_ref().map_err(io::Error::other)?.spawn_blocking(move || {
        let _turn = turn;
        work()
    });
    Ok(task.await?)
}
