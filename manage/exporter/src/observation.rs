//! Reads the values from which the metrics are derived.

use std::io::ErrorKind;
use std::time::{Duration, Instant};

use admin::director::DirectorReport;
use admin::procedure::ProofStatus;
use admin::status::{ClusterStatus, StatusRequest};
use admin::{Host, Session};
use sbd::disk::{Disk, DiskError};
use sbd::layout::Timeouts;
use sbd::settings::Settings;

/// The data of one scrape.
#[derive(Debug)]
pub struct Observation {
    /// The version of the program.
    pub version: String,
    pub status: Collected<ClusterStatus>,
    pub directors: Collected<DirectorReport>,
    /// The abilities that a drill can prove. Empty if the record of drills cannot be read.
    pub proofs: Vec<ProofStatus>,
    /// The disks of sbd on this host.
    pub sbd: Collected<Vec<SbdDevice>>,
}

/// The result of one collector.
#[derive(Debug)]
pub struct Collected<T> {
    /// The data, or `None` if it cannot be read.
    pub value: Option<T>,
    pub duration: Duration,
}

/// A shared disk of sbd.
#[derive(Debug)]
pub struct SbdDevice {
    pub path: String,
    /// The timeouts in the disk's header, or `None` if the header cannot be read.
    pub timeouts: Option<Timeouts>,
}

impl Observation {
    /// Reads the cluster and this host. A part that cannot be read has no value.
    pub fn gather(session: &mut Session) -> Self {
        let request = StatusRequest { operations: true, ..StatusRequest::default() };
        let status = collect(|| session.status(&request).ok());
        Self {
            version: model::version::get().to_owned(),
            proofs: status.value.as_ref().and_then(|one| proofs(session, one)).unwrap_or_default(),
            status,
            directors: collect(|| session.director_status(&[]).ok()),
            sbd: collect(|| {
                if session.is_live() { sbd_devices(session.host()) } else { Some(Vec::new()) }
            }),
        }
    }
}

fn proofs(session: &mut Session, status: &ClusterStatus) -> Option<Vec<ProofStatus>> {
    let ledger = session.supported_procedures(status.state.live.as_ref()).ok()?;
    session.proofs(&status.state, &ledger, |_, _| true).ok()
}

fn collect<T>(read: impl FnOnce() -> Option<T>) -> Collected<T> {
    let start = Instant::now();
    Collected { value: read(), duration: start.elapsed() }
}

/// Reads the header of each disk. Returns `None` if this user may not open the disks, because that
/// says nothing about their health.
fn sbd_devices(host: &Host) -> Option<Vec<SbdDevice>> {
    let settings = Settings::of_host(&host.paths, &sbd::Options::default());
    let read = |path: std::path::PathBuf| {
        let timeouts = match Disk::open(&path).and_then(|disk| sbd::table::header(&disk)) {
            Err(DiskError::Open { source, .. }) if source.kind() == ErrorKind::PermissionDenied => {
                return None;
            }
            header => header.ok().map(|header| header.timeouts),
        };
        Some(SbdDevice { path: path.display().to_string(), timeouts })
    };
    settings.map(|settings| settings.disks).unwrap_or_default().into_iter().map(read).collect()
}
