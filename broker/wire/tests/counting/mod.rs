//! An allocator that counts what the current thread holds.

#![allow(dead_code)] // each test counts something else

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;

pub struct Counting;

struct Counts {
    held: Cell<isize>,
    peak: Cell<isize>,
    calls: Cell<usize>,
}

thread_local! {
    // One variable, because each access is several calls in an unoptimised build.
    static COUNTS: Counts = const { Counts { held: Cell::new(0), peak: Cell::new(0), calls: Cell::new(0) } };
}

/// Runs `work` and returns the most bytes that it held at once beyond what was held before.
pub fn peak<T>(work: impl FnOnce() -> T) -> (T, usize) {
    COUNTS.with(|Counts { held, peak, .. }| {
        let before = held.get();
        peak.set(before);
        let result = work();
        (result, usize::try_from(peak.get() - before).unwrap_or_default())
    })
}

/// Runs `work` and returns how often it allocated.
pub fn allocations<T>(work: impl FnOnce() -> T) -> (T, usize) {
    COUNTS.with(|Counts { calls, .. }| {
        let before = calls.get();
        let result = work();
        (result, calls.get() - before)
    })
}

fn count(bytes: isize) {
    COUNTS.with(|Counts { held, peak, calls }| {
        let now = held.get() + bytes;
        held.set(now);
        if bytes > 0 {
            calls.set(calls.get() + 1);
            peak.set(peak.get().max(now));
        }
    });
}

// SAFETY: every call is passed on to the system's allocator unchanged; counting touches only thread-local cells that
// need no allocation.
#[allow(unsafe_code)]
unsafe impl GlobalAlloc for Counting {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        count(layout.size() as isize);
        // SAFETY: the caller keeps the contract of `alloc`.
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, pointer: *mut u8, layout: Layout) {
        count(-(layout.size() as isize));
        // SAFETY: the pointer came from `alloc` above with this layout.
        unsafe { System.dealloc(pointer, layout) }
    }
}
