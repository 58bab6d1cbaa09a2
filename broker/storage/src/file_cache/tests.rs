use env::machine::{self, Machine};

use super::*;

const CAPACITY: usize = 64;

fn with_cache(test: impl FnOnce(&FileCache<Machine>, &Path) + Send + 'static) {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("file");
    machine::run(1, |env| async move { test(&FileCache::new(&env, CAPACITY), &path) }).unwrap();
}

fn log_file(log: u64, base: i64) -> FileKey {
    FileKey { log, base: Offset(base), kind: FileKind::Log }
}

fn held(cache: &FileCache<Machine>) -> usize {
    cache.shards.lock_each(0).map(|state| state.files.len()).sum()
}

#[test]
fn one_log_may_fill_the_cache_and_pinned_files_stay() {
    with_cache(|cache, path| {
        cache.create(log_file(2, 0), path, Residency::Pinned).unwrap();
        cache.move_pinned(Offset(0), 2, 3);
        for base in 0..200 {
            cache.create(log_file(1, base), path, Residency::Evictable).unwrap();
        }
        assert_eq!([cache.open_file_count(), held(cache)], [CAPACITY; 2]);
        cache.get(log_file(3, 0), || panic!("the pinned file was closed")).unwrap();
    });
}

#[test]
fn the_limit_holds_for_many_threads_and_one_shard_does_not_stop_another() {
    with_cache(|cache, path| {
        cache.create(log_file(1, 0), path, Residency::Pinned).unwrap();
        let locked = cache.shards.lock(0);
        cache.get(log_file(1, 0), || path.to_owned()).unwrap();
        drop(locked);
        std::thread::scope(|scope| {
            for log in 2..34 {
                scope.spawn(move || {
                    for step in 0..500 {
                        cache.get(log_file(log, step % 7), || path.to_owned()).unwrap();
                        cache.close_segment(log, Offset(step % 11));
                    }
                });
            }
        });
        assert!(cache.open_file_count() == held(cache) && held(cache) <= CAPACITY, "{}", held(cache));
    });
}

#[test]
fn a_reader_of_many_segments_does_not_evict_the_files_of_busy_logs() {
    with_cache(|cache, path| {
        let busy = || (2..12).map(|log| log_file(log, 0));
        busy().for_each(|key| drop(cache.create(key, path, Residency::Evictable).unwrap()));
        for base in 0..300 {
            cache.get(log_file(1, base), || path.to_owned()).unwrap();
            for key in busy() {
                cache.get(key, || panic!("{key:?} was closed for segment {base}")).unwrap();
            }
        }
    });
}
