//! Checks the file system's guarantees under random operations, against trivially simple models.

use super::*;

/// Writes `value` over a range.
fn write(files: &mut FileSystem, id: FileId, start: usize, size: usize, value: u8) {
    files.write(id, start as u64, &[IoSlice::new(&vec![value; size])]).unwrap();
}

/// The possible values of each byte after a power loss, and the possible file sizes.
#[derive(Clone)]
struct Possible {
    /// Past the end a byte counts as 0.
    bytes: Vec<BTreeSet<u8>>,
    sizes: (usize, usize),
}

const SIZE_MAX: usize = 3000;

/// Synced bytes survive, and no byte appears that was never written. The model keeps all values of each byte since the
/// last completed sync, and the power fails at a random moment.
#[test]
fn a_power_loss_leaves_synced_or_newer_bytes() {
    for seed in 0..300 {
        let mut rng = Rng::new(seed);
        let mut files = FileSystem::new();
        let id = files.open(Path::new("/f"), OpenMode::Create).unwrap();
        files.sync_dir(Path::new("/")).unwrap();

        let mut current = vec![0; SIZE_MAX];
        let mut size = 0;
        let mut possible = Possible { bytes: vec![BTreeSet::from([0]); SIZE_MAX], sizes: (0, 0) };

        // A sync in progress, with the states that are possible once it completes.
        let mut sync: Option<(SyncPoint, Possible)> = None;
        for step in 0..rng.range(1..30) {
            let value = step as u8 + 1;
            let mut changed = None;
            match rng.below(5) {
                0 | 1 => {
                    let start = rng.below(SIZE_MAX as u64) as usize;
                    // Often an append.
                    let start = if rng.one_in(2) { size.min(SIZE_MAX - 1) } else { start };
                    let count = rng.range(1..(SIZE_MAX - start) as u64 + 1) as usize;
                    write(&mut files, id, start, count, value);
                    current[start..start + count].fill(value);
                    size = size.max(start + count);
                    changed = Some(start..start + count);
                }
                2 => {
                    let new_size = rng.below(SIZE_MAX as u64) as usize;
                    files.set_size(id, new_size as u64).unwrap();
                    changed = Some(new_size.min(size)..size.max(new_size));
                    current[new_size.min(size)..].fill(0);
                    size = new_size;
                }
                3 if sync.is_none() => {
                    let bytes = current.iter().map(|byte| BTreeSet::from([*byte])).collect();
                    sync = Some((files.begin_sync(id).unwrap(), Possible { bytes, sizes: (size, size) }));
                }
                _ => {
                    if let Some((point, since)) = sync.take() {
                        files.end_sync(id, point).unwrap();
                        possible = since;
                    }
                }
            }

            let since = sync.as_mut().map(|(_, since)| since);
            for possible in [Some(&mut possible), since].into_iter().flatten() {
                possible.sizes = (possible.sizes.0.min(size), possible.sizes.1.max(size));
                for position in changed.clone().into_iter().flatten() {
                    possible.bytes[position].insert(current[position]);
                }
            }

            assert_eq!(files.read(id, 0, SIZE_MAX).unwrap(), &current[..size], "seed {seed}");
        }

        files.close(id);
        files.lose_power(&mut rng);
        let after = files.read_path(Path::new("/f")).unwrap().to_vec();
        let (least, most) = possible.sizes;
        assert!((least..=most).contains(&after.len()), "seed {seed}: {} of {least}..={most}", after.len());

        for (position, byte) in after.iter().enumerate() {
            // Where the file may have grown, what was never written is 0.
            let hole = *byte == 0 && position >= least;
            assert!(
                hole || possible.bytes[position].contains(byte),
                "seed {seed}: byte {position} is {byte}"
            );
        }
    }
}

fn tree(files: &FileSystem, dir: &str) -> Vec<String> {
    let mut names = Vec::new();
    for entry in files.list(Path::new(dir)).unwrap() {
        let path = format!("{dir}/{}", entry.name);
        if entry.is_dir {
            names.extend(tree(files, &path));
        }
        names.push(path);
    }
    names.sort();
    names
}

/// Entries survive once their directory is synced, and a rename is atomic. The test makes random changes in two
/// directories, and syncs both at random moments before the power loss.
#[test]
fn a_power_loss_leaves_synced_or_newer_entries() {
    for seed in 0..2000 {
        let mut rng = Rng::new(seed);
        let mut files = FileSystem::new();
        for dir in ["/a", "/b"] {
            files.create_dir_all(Path::new(dir)).unwrap();
        }

        files.sync_dir(Path::new("/")).unwrap();
        let mut states = vec![tree(&files, "")];
        for _ in 0..rng.range(1..40) {
            let mut path = || format!("/{}/{}", rng.choose(&["a", "b"]), rng.below(4));
            let one = path();
            let other = path();
            match rng.below(5) {
                0 | 1 => {
                    let id = files.open(Path::new(&one), OpenMode::Create).unwrap();
                    files.close(id);
                }
                2 => drop(files.remove_file(Path::new(&one))),
                3 => drop(files.rename(Path::new(&one), Path::new(&other))),
                _ if rng.one_in(3) => {
                    ["/a", "/b"].into_iter().for_each(|dir| files.sync_dir(Path::new(dir)).unwrap());
                    states.clear();
                }
                _ => {}
            }
            states.push(tree(&files, ""));
        }

        files.lose_power(&mut rng);
        let after = tree(&files, "");
        // Each directory is as it was at some moment since the sync.
        for dir in ["/a/", "/b/"] {
            let from_dir = |tree: &[String]| -> Vec<String> {
                tree.iter().filter(|path| path.starts_with(dir)).cloned().collect()
            };
            let known = states.iter().any(|state| from_dir(state) == from_dir(&after));
            assert!(known, "seed {seed}: {after:?} is not an earlier state");
        }

        assert_eq!(files.used_bytes, 0, "empty files use no space");
    }
}

#[test]
fn used_space_is_accounted_for() {
    let mut files = FileSystem::new();
    for round in 0..500 {
        let mut rng = Rng::new(round);
        let path = format!("/f{}", rng.below(5));
        let id = files.open(Path::new(&path), OpenMode::Create).unwrap();
        let position = rng.below(50_000) as usize;
        write(&mut files, id, position, 5000, 1);
        files.reserve(id, rng.below(200_000));
        if rng.one_in(2) {
            files.set_size(id, rng.below(50_000)).unwrap();
        }
        if rng.one_in(3) {
            files.remove_file(Path::new(&path)).unwrap();
        }

        files.close(id);
        let named: u64 = files
            .nodes
            .values()
            .map(|node| if let Node::File(file) = node { file.allocated_bytes } else { 0 })
            .sum();
        assert_eq!(files.used_bytes, named);

        if rng.one_in(20) {
            files.lose_power(&mut rng);
        }
    }
    assert!(files.nodes.len() < 5 + UNLINKED_MAX + 10, "unlinked files are swept");
}

#[test]
fn a_directory_is_removed_with_its_contents() {
    let mut files = FileSystem::new();
    files.create_dir_all(Path::new("/a/b/c")).unwrap();
    let id = files.open(Path::new("/a/b/f"), OpenMode::Create).unwrap();
    assert!(files.rename(Path::new("/a"), Path::new("/a/b/d")).is_err());
    files.rename(Path::new("/a/b"), Path::new("/x")).unwrap();
    assert_eq!(tree(&files, ""), ["/a", "/x", "/x/c", "/x/f"]);
    files.remove_dir_all(Path::new("/x")).unwrap();
    write(&mut files, id, 0, 10, 1);
    files.close(id);
    assert_eq!((tree(&files, "").len(), files.used_bytes), (1, 0));
}

/// Corruption affects both the cache and the disk, and only the chosen files.
#[test]
fn corruption_persists_until_overwritten() {
    let mut rng = Rng::new(1);
    let mut files = FileSystem::new();
    let is_log = |dir: &str, name: &str| dir == "a" && name == "log";
    assert!(
        !files.corruption(is_log, &mut rng) && !files.flip_random_bit(is_log, &mut rng),
        "there is no file"
    );

    for dir in ["/a", "/b"] {
        files.create_dir_all(Path::new(dir)).unwrap();
        let id = files.open(Path::new(&format!("{dir}/log")), OpenMode::Create).unwrap();
        write(&mut files, id, 0, 3000, 7);
        let point = files.begin_sync(id).unwrap();
        files.end_sync(id, point).unwrap();
    }

    let changed = |files: &FileSystem, path: &str| {
        let id = files.resolve(Path::new(path)).unwrap();
        let file = files.file(id).unwrap();
        assert_eq!(file.bytes, file.durable);
        file.bytes.iter().filter(|byte| **byte != 7).count()
    };
    assert!(files.flip_random_bit(is_log, &mut rng));
    assert_eq!((changed(&files, "/a/log"), changed(&files, "/b/log")), (1, 0));
    assert!(!files.is_corrupt(is_log));
    assert!(files.corruption(is_log, &mut rng) && files.is_corrupt(is_log));

    let count = changed(&files, "/a/log");
    assert!((2..=SECTOR_BYTES + 1).contains(&count), "{count}");
    let id = files.open(Path::new("/a/log"), OpenMode::Create).unwrap();
    write(&mut files, id, 0, 3000, 7);
    assert!(!files.is_corrupt(is_log));
}

/// The directories of a replaced disk stay lost across further power losses.
#[test]
fn lost_directories_do_not_come_back() {
    let mut files = FileSystem::new();
    for path in ["/data/a", "/data/b", "/data/kept"] {
        files.create_dir_all(Path::new(path)).unwrap();
    }
    for dir in ["/", "/data"] {
        files.sync_dir(Path::new(dir)).unwrap();
    }

    files.lose_power(&mut Rng::new(1));
    files.lose_dirs(Path::new("/data"), |name| name != "kept");
    assert_eq!(tree(&files, ""), ["/data", "/data/kept"]);

    files.lose_power(&mut Rng::new(1));
    assert_eq!(tree(&files, ""), ["/data", "/data/kept"]);
}
