//! Metrics for Prometheus.
//!
//! [`Observation::gather`] reads the cluster, and [`render`] turns the result into text without any
//! input or output. The names that begin with `ha_cluster_` are those of ha_cluster_exporter, so
//! that its dashboards and alert rules work. The names that begin with `systole_` are our own.

mod corosync;
mod family;
mod observation;
mod own;
mod pacemaker;
#[cfg(test)]
mod tests;

use family::Family;
pub use observation::{Collected, Observation, SbdDevice};

/// The media type of the result of [`render`].
pub const CONTENT_TYPE: &str = "text/plain; version=0.0.4; charset=utf-8";

/// Formats an observation in the text format of Prometheus.
pub fn render(observation: &Observation) -> String {
    let mut families = scrape(observation);
    if let Some(status) = &observation.status.value {
        families.extend(pacemaker::families(&status.state));
        families.extend(status.state.live.iter().flat_map(corosync::families));
        families.extend(own::cluster(status));
    }
    families.extend(own::proofs(&observation.proofs));
    families.extend(observation.directors.value.iter().flat_map(own::directors));
    families.extend(observation.sbd.value.iter().flat_map(|devices| sbd(devices)));
    let version = [("version", observation.version.as_str())];
    families.push(
        Family::gauge("systole_build_info", "The version of the program.").with(&version, true),
    );
    family::encode(families)
}

fn scrape(observation: &Observation) -> Vec<Family> {
    let Observation { status, directors, sbd, .. } = observation;
    let has_membership = status.value.as_ref().is_some_and(|status| status.state.live.is_some());
    let mut success =
        Family::gauge("ha_cluster_scrape_success", "1 if the collector could read its data.");
    let mut duration =
        Family::gauge("ha_cluster_scrape_duration_seconds", "The time that the collector took.");
    for (collector, has_succeeded, time) in [
        ("pacemaker", status.value.is_some(), status.duration),
        ("corosync", has_membership, status.duration),
        ("director", directors.value.is_some(), directors.duration),
        ("sbd", sbd.value.is_some(), sbd.duration),
    ] {
        // Leave out the collector of sbd on a host without its disks.
        if collector != "sbd" || !sbd.value.as_ref().is_some_and(Vec::is_empty) {
            success.add(&[("collector", collector)], has_succeeded);
            duration.add(&[("collector", collector)], time.as_secs_f64());
        }
    }
    vec![success, duration]
}

fn sbd(all: &[SbdDevice]) -> [Family; 2] {
    let mut devices =
        Family::gauge("ha_cluster_sbd_devices", "The disks of sbd, by whether they can be read.");
    let mut timeouts =
        Family::gauge("ha_cluster_sbd_timeouts", "The timeouts on each disk of sbd, in seconds.");
    for SbdDevice { path, timeouts: read } in all {
        let status = if read.is_some() { "healthy" } else { "unhealthy" };
        devices.add(&[("device", path), ("status", status)], true);
        if let Some(read) = read {
            timeouts.add(&[("device", path), ("type", "watchdog")], read.watchdog);
            timeouts.add(&[("device", path), ("type", "msgwait")], read.msgwait);
        }
    }
    [devices, timeouts]
}
