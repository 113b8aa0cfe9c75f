//! The NFS client, which writes numbered records during the whole test.

use std::time::Duration;

use super::testbed::{CLIENT, Testbed};
use crate::kernels::{COMMAND_TIMEOUT, Job, failure};
use lab::LabError;

/// The command that mounts the export. The client tries again after 1 s instead of 60 s.
const MOUNT: &str = "mount -t nfs4 -o hard,timeo=10,retrans=1 172.25.0.100:/ /mnt";

/// The number of new records that show that the service works.
const RECORDS_OF_PROGRESS: usize = 10;

/// The running `writer.py`.
#[derive(Debug)]
pub(super) struct Client {
    writer: Job,
}

/// The number of records that were acknowledged at some moment.
#[derive(Clone, Copy, Debug)]
pub(super) struct Mark(usize);

impl Client {
    pub(super) fn start(testbed: &mut Testbed) -> Result<Self, LabError> {
        testbed.give(CLIENT, "writer.py", include_str!("writer.py"))?;
        testbed.run(CLIENT, MOUNT)?;
        let client = Self { writer: testbed.hosts[CLIENT].start("python3 -IS /lab/writer.py")? };
        client.longest_pause(testbed, Mark(0))?;
        testbed.say("the client writes");
        Ok(client)
    }

    /// Waits for new records, and returns the longest time without one since `mark`.
    pub(super) fn longest_pause(
        &self,
        testbed: &Testbed,
        mark: Mark,
    ) -> Result<Duration, LabError> {
        let (wanted, host) = (Mark::now(testbed).0 + RECORDS_OF_PROGRESS, &testbed.hosts[CLIENT]);
        let times = testbed.wait_for("new records", || {
            if let Ok(ended) = host.finish(&self.writer, Duration::ZERO) {
                return Some(Err(failure(format!("the writer has ended\n{}", ended.stdout))));
            }
            Some(acknowledgements(testbed)).filter(|times| times.len() >= wanted).map(Ok)
        })??;
        let gaps = times[mark.0.saturating_sub(1)..].windows(2).map(|pair| pair[1] - pair[0]);
        Ok(Duration::from_millis(gaps.max().unwrap_or(0)))
    }

    /// Stops the writer, and reads all records through a new mount.
    pub(super) fn finish(self, testbed: &mut Testbed) -> Result<(), LabError> {
        testbed.run(CLIENT, "touch /run/stop-writer")?;
        let ended = testbed.hosts[CLIENT]
            .finish(&self.writer, self.writer.began.elapsed() + COMMAND_TIMEOUT)?;
        if ended.code != 0 {
            return Err(failure(format!("the writer has failed\n{}", ended.stdout)));
        }
        testbed.run(CLIENT, &format!("umount /mnt\n{MOUNT}"))?;
        check_file(testbed, CLIENT, "/mnt/records")
    }
}

impl Mark {
    pub(super) fn now(testbed: &Testbed) -> Self {
        Self(acknowledgements(testbed).len())
    }
}

/// Checks that the disk of the primary has every acknowledged record.
pub(super) fn check_records(testbed: &mut Testbed, primary: usize) -> Result<(), LabError> {
    check_file(testbed, primary, "/srv/data/export/records")
}

fn check_file(testbed: &mut Testbed, host: usize, path: &str) -> Result<(), LabError> {
    let Mark(count) = Mark::now(testbed);
    let text = testbed.run(host, &format!("cat {path}"))?;
    if let Some(number) = first_missing(&text, count) {
        return Err(failure(format!("record {number} of {count} acknowledged ones is lost")));
    }
    testbed.say(&format!("{} reads all {count} acknowledged records", testbed.name(host)));
    Ok(())
}

/// Returns the first of `count` records that is not at its place in `text`.
fn first_missing(text: &str, count: usize) -> Option<usize> {
    let mut lines = text.lines();
    (0..count).find(|number| lines.next() != Some(&format!("{number:9}")))
}

/// Returns the time of each acknowledgement, in milliseconds of the client's clock.
fn acknowledgements(testbed: &Testbed) -> Vec<u64> {
    testbed.lines(CLIENT, "acknowledged").iter().map_while(|line| line.parse().ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::first_missing;

    #[test]
    fn a_hole_and_a_short_file_are_losses() {
        let (zero, one, hole) = ("        0\n", "        1\n", "\0".repeat(10));
        assert_eq!(first_missing(&[zero, one].concat(), 2), None);
        assert_eq!(first_missing(&[zero, one].concat(), 1), None);
        assert_eq!(first_missing(&[zero, one].concat(), 3), Some(2));
        assert_eq!(first_missing(&[&hole, one].concat(), 2), Some(0));
    }
}
