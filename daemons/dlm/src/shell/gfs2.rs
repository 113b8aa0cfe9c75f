//! Finds the withdrawn GFS2 file systems in sysfs.
//!
//! The files are polled. GFS2's uevent comes only after its attempt at a recovery, and is lost while
//! no daemon runs.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use model::Paths;

/// Has a directory `CLUSTER:LOCKSPACE` from before the join of a file system until its unmount.
const SYSFS: &str = "/sys/fs/gfs2";
const INTERVAL: Duration = Duration::from_secs(1);

/// The GFS2 file systems of this host.
#[derive(Debug)]
pub(super) struct Gfs2 {
    directory: PathBuf,
    /// `None` while nothing is mounted.
    next_at: Option<Instant>,
}

impl Gfs2 {
    pub(super) fn new(paths: &Paths) -> Self {
        Self { directory: paths.at(SYSFS), next_at: None }
    }

    /// Returns the time at which [`Self::withdrawn`] is due again.
    pub(super) fn next_deadline(&self) -> Option<Instant> {
        self.next_at
    }

    /// Returns the lockspaces whose file systems have withdrawn and are still mounted.
    pub(super) fn withdrawn(&mut self) -> BTreeSet<String> {
        let mounted: Vec<_> =
            fs::read_dir(&self.directory).into_iter().flatten().flatten().collect();
        self.next_at = (!mounted.is_empty()).then(|| Instant::now() + INTERVAL);
        let lockspace = |entry: &fs::DirEntry| {
            let state = fs::read_to_string(entry.path().join("withdraw")).ok()?;
            let name = entry.file_name().into_string().ok()?;
            let (_cluster, lockspace) = name.split_once(':')?;
            (state.trim() == "1").then(|| lockspace.to_owned())
        };
        mounted.iter().filter_map(lockspace).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_system_is_withdrawn_and_watched_until_it_is_unmounted() {
        let root = tempfile::tempdir().unwrap();
        let mut gfs2 = Gfs2::new(&Paths::under(Some(root.path().into())));
        for (name, state) in [("alpha:data", "1\n"), ("alpha:web", "0\n"), ("sdb", "1\n")] {
            fs::create_dir_all(gfs2.directory.join(name)).unwrap();
            fs::write(gfs2.directory.join(name).join("withdraw"), state).unwrap();
        }
        assert_eq!(Vec::from_iter(gfs2.withdrawn()), ["data"]);
        assert!(gfs2.next_deadline().is_some());
        fs::remove_dir_all(&gfs2.directory).unwrap();
        assert!(gfs2.withdrawn().is_empty());
        assert_eq!(gfs2.next_deadline(), None);
    }
}
