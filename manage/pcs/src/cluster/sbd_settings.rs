//! Generates each host's SBD configuration for `pcs stonith sbd enable`, and checks the SBD state
//! that hosts report.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::ClusterMessage;
use super::options::{Pairs, any_error, error};
use crate::message::Message;
use crate::options::{ValidValues, bad_value};
use crate::report::{Failed, Outcome, Report};

/// Options that a user may set.
const ALLOWED: [&str; 4] =
    ["SBD_DELAY_START", "SBD_STARTMODE", "SBD_TIMEOUT_ACTION", "SBD_WATCHDOG_TIMEOUT"];

/// The options that pcs generates itself, so the user may not set them.
const DERIVED: [&str; 4] = ["SBD_DEVICE", "SBD_OPTS", "SBD_PACEMAKER", "SBD_WATCHDOG_DEV"];

const TIMEOUT_ACTIONS: [&str; 17] = [
    "crashdump",
    "crashdump,flush",
    "crashdump,noflush",
    "flush",
    "flush,crashdump",
    "flush,off",
    "flush,reboot",
    "noflush",
    "noflush,crashdump",
    "noflush,off",
    "noflush,reboot",
    "off",
    "off,flush",
    "off,noflush",
    "reboot",
    "reboot,flush",
    "reboot,noflush",
];

/// The maximum number of disks that the sbd daemon supports.
const DISKS_MAX: usize = 3;

/// The default watchdog device.
pub const WATCHDOG: &str = "/dev/watchdog";

/// The warning about diskless SBD in a two-node cluster.
pub const PAIR_LIMIT: &str = "with two nodes and sbd without a disk, a failure of the node that has the tie breaker \
    (by default the one with the lower nodeid) also resets the other node, and nothing runs until both are back. \
    An orderly stop or reboot of either node is safe";

/// The advice that accompanies [`PAIR_LIMIT`], the warning about diskless SBD in a two-node
/// cluster.
pub const PAIR_REMEDY: &str = "add a third node, an arbitrator or a quorum device (pcs quorum device add), or use a shared \
    disk: pcs stonith sbd enable device=DISK, and pcs quorum update auto_tie_breaker=0";

/// Returns the warning about a watchdog that cannot be switched off.
pub fn nowayout_warning(node: &str, watchdog: &str) -> String {
    format!(
        "the watchdog {watchdog} on {node} cannot be switched off (nowayout): after the cluster stops there, the \
         process sbd-feeder feeds it, and the host is reset if that process is killed"
    )
}

/// The facts about a running sbd daemon that `pcs cluster doctor` checks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SbdFacts {
    /// `true` if the daemon watches shared disks.
    pub has_disks: bool,
    /// The path of the watchdog, if it has `nowayout` set and so cannot be switched off.
    pub nowayout_watchdog: Option<String>,
    /// The settings in the sbd configuration that this daemon ignores.
    pub ignored: Vec<String>,
}

/// A default value with per-node overrides.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PerNode<T> {
    /// The value for nodes without an override.
    pub all: T,
    /// The overrides, by node name.
    pub named: BTreeMap<String, T>,
}

impl<T: Default> PerNode<T> {
    /// Returns the override for `node`, creating it if necessary. If `node` is `None`, returns the
    /// default value.
    pub fn entry(&mut self, node: Option<&str>) -> &mut T {
        match node {
            Some(node) => self.named.entry(node.to_owned()).or_default(),
            None => &mut self.all,
        }
    }

    fn of(&self, node: &str) -> &T {
        self.named.get(node).unwrap_or(&self.all)
    }
}

/// The arguments of `pcs stonith sbd enable`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SbdRequest {
    /// The watchdog devices. `None` selects the default device.
    pub watchdogs: PerNode<Option<String>>,
    /// The shared disks.
    pub disks: PerNode<Vec<String>>,
    /// The `SBD_*` options.
    pub options: Pairs,
}

/// The SBD settings of one host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HostSettings {
    pub node: String,
    pub watchdog: String,
    pub disks: Vec<String>,
    /// The contents of the sbd configuration file.
    pub text: String,
}

/// Validates the request and builds the SBD settings of each node.
pub fn settings(
    request: &SbdRequest,
    nodes: &[String],
    force: bool,
    reports: &mut Vec<Report>,
) -> Outcome<Vec<HostSettings>> {
    let named = request.watchdogs.named.keys().chain(request.disks.named.keys());
    let mut unknown: Vec<&String> = named.filter(|name| !nodes.contains(name)).collect();
    unknown.sort();
    unknown.dedup();
    for node in unknown {
        reports.push(error(ClusterMessage::NodeNotFound { node: node.clone() }));
    }
    let options: Pairs =
        request.options.iter().map(|(name, value)| (name.to_uppercase(), value.clone())).collect();
    check_options(&options, force, reports);
    let has_disks = !request.disks.all.is_empty() || !request.disks.named.is_empty();
    for node in nodes.iter().filter(|_| has_disks) {
        check_disks(node, request.disks.of(node), reports);
    }
    if any_error(reports) {
        return Err(Failed::Reported);
    }
    let of_node = |node: &String| {
        let watchdog = request.watchdogs.of(node).clone().unwrap_or_else(|| WATCHDOG.to_owned());
        let disks = request.disks.of(node).clone();
        let text = text(node, &watchdog, &disks, &options);
        HostSettings { node: node.clone(), watchdog, disks, text }
    };
    Ok(nodes.iter().map(of_node).collect())
}

fn check_options(options: &Pairs, force: bool, reports: &mut Vec<Report>) {
    let allowed = || ALLOWED.map(str::to_owned).to_vec();
    let invalid = |names: Vec<String>| Message::InvalidOptions {
        names,
        allowed: allowed(),
        kind: String::new(),
        near: None,
    };
    let names = |wanted: &dyn Fn(&str) -> bool| -> Vec<String> {
        options.iter().map(|(name, _)| name.clone()).filter(|name| wanted(name)).collect()
    };
    let unknown = names(&|name| !ALLOWED.contains(&name) && !DERIVED.contains(&name));
    if !unknown.is_empty() {
        reports.push(Report::forceable(invalid(unknown), force));
    }
    let derived = names(&|name| DERIVED.contains(&name));
    if !derived.is_empty() {
        reports.push(Report::error(invalid(derived)));
    }
    let is_delay = |value: &str| {
        matches!(value, "yes" | "no") || value.parse::<u32>().is_ok_and(|seconds| seconds > 1)
    };
    let delay = ValidValues::Words("'yes', 'no' or an integer greater than 1");
    let mut check = |name: &str, is_good: &dyn Fn(&str) -> bool, wanted, can_force| {
        let given = options.iter().find(|(known, _)| known == name);
        if let Some((_, value)) = given.filter(|(_, value)| !is_good(value)) {
            let message = bad_value(name, value, wanted);
            reports.push(match can_force {
                true => Report::forceable(message, force),
                false => Report::error(message),
            });
        }
    };
    let modes = ["always", "clean"];
    check("SBD_DELAY_START", &is_delay, delay, true);
    check("SBD_STARTMODE", &|value| modes.contains(&value), ValidValues::Choice(&modes), true);
    // Reject an invalid `SBD_WATCHDOG_TIMEOUT` even with `--force`, because the sbd daemon does not
    // start without a valid one.
    let is_time = |value: &str| value.parse::<u32>().is_ok_and(|seconds| seconds > 0);
    check("SBD_WATCHDOG_TIMEOUT", &is_time, ValidValues::Words("a positive integer"), false);
    let is_action = |value: &str| TIMEOUT_ACTIONS.contains(&value);
    check("SBD_TIMEOUT_ACTION", &is_action, ValidValues::Choice(&TIMEOUT_ACTIONS), true);
}

fn check_disks(node: &str, disks: &[String], reports: &mut Vec<Report>) {
    let node = || node.to_owned();
    if disks.is_empty() {
        reports.push(error(ClusterMessage::SbdWithoutDevice { node: node() }));
    }
    if disks.len() > DISKS_MAX {
        let (max, devices) = (DISKS_MAX, disks.to_vec());
        reports.push(error(ClusterMessage::SbdTooManyDevices { node: node(), max, devices }));
    }
    for device in disks.iter().filter(|disk| !disk.starts_with('/')).cloned() {
        reports.push(error(ClusterMessage::SbdDeviceNotAbsolute { node: node(), device }));
    }
}

fn text(node: &str, watchdog: &str, disks: &[String], options: &Pairs) -> String {
    let mut values = BTreeMap::from([
        ("SBD_DELAY_START", "no".to_owned()),
        ("SBD_OPTS", format!("\"-n {node}\"")),
        ("SBD_PACEMAKER", "yes".to_owned()),
        ("SBD_STARTMODE", "always".to_owned()),
        ("SBD_WATCHDOG_DEV", watchdog.to_owned()),
        ("SBD_WATCHDOG_TIMEOUT", sbd::layout::WATCHDOG_TIMEOUT.to_string()),
    ]);
    if !disks.is_empty() {
        values.insert("SBD_DEVICE", format!("\"{}\"", disks.join(";")));
    }
    values.extend(options.iter().map(|(name, value)| (name.as_str(), value.clone())));
    let lines = values.iter().map(|(name, value)| format!("{name}={value}\n"));
    "# This file has been generated by pcs.\n".to_owned() + &lines.collect::<String>()
}

/// Parses the `NAME=value` lines of an sbd configuration file. Values are not unquoted.
pub fn lines(text: &str) -> BTreeMap<String, String> {
    let lines = text.lines().map(str::trim).filter(|line| !line.starts_with('#'));
    let pairs = lines.filter_map(|line| line.split_once('='));
    pairs.map(|(name, value)| (name.trim().to_owned(), value.trim().to_owned())).collect()
}

/// Returns `true` if a setting is the same on all hosts, rather than generated for each.
pub fn is_common(name: &str) -> bool {
    !DERIVED.contains(&name)
}

/// The response to [`Request::CheckSbd`](super::protocol::Request::CheckSbd).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SbdState {
    pub sbd: SbdService,
    /// The state of the watchdog named in the request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub watchdog: Option<WatchdogState>,
    /// The state of the disks named in the request.
    #[serde(default)]
    pub device_list: Vec<DiskState>,
}

/// The state of a host's sbd service.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SbdService {
    pub installed: bool,
    /// `true` if the service starts with the cluster.
    pub enabled: bool,
    pub running: bool,
}

/// The state of a watchdog device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WatchdogState {
    pub path: String,
    /// `true` if `path` exists.
    pub exist: bool,
    /// `true` if `path` is a supported watchdog.
    pub is_supported: bool,
    /// `true` if the watchdog cannot be switched off once it has been opened.
    #[serde(default)]
    pub nowayout: bool,
}

/// The state of an SBD disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DiskState {
    pub path: String,
    /// `true` if `path` exists.
    pub exist: bool,
    /// `true` if `path` is a block device.
    pub block_device: bool,
}

/// Reports the problems that would prevent SBD from running on a host.
pub fn check_state(node: &str, state: &SbdState, reports: &mut Vec<Report>) {
    let node = || node.to_owned();
    if !state.sbd.installed {
        reports.push(error(ClusterMessage::SbdNotInstalled { node: node() }));
    }
    if let Some(WatchdogState { path, exist, is_supported, nowayout: _ }) = &state.watchdog {
        let watchdog = path.clone();
        if !exist {
            reports.push(error(ClusterMessage::WatchdogNotFound { node: node(), watchdog }));
        } else if !is_supported {
            reports.push(error(ClusterMessage::WatchdogNotSupported { node: node(), watchdog }));
        }
    }
    for DiskState { path, exist, block_device } in &state.device_list {
        let device = path.clone();
        if !exist {
            reports.push(error(ClusterMessage::SbdDeviceNotFound { node: node(), device }));
        } else if !block_device {
            reports.push(error(ClusterMessage::SbdDeviceNotBlock { node: node(), device }));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nodes() -> Vec<String> {
        vec!["n1".to_owned(), "n2".to_owned()]
    }

    fn texts(reports: &[Report]) -> Vec<String> {
        reports.iter().map(Report::text).collect()
    }

    fn pairs(words: &[(&str, &str)]) -> Pairs {
        words.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
    }

    #[test]
    fn the_file_is_the_one_that_pcs_writes() {
        let mut request = SbdRequest::default();
        *request.watchdogs.entry(Some("n2")) = Some("/dev/wd1".to_owned());
        request.disks.entry(None).push("/dev/sda".to_owned());
        *request.disks.entry(Some("n2")) = vec!["/dev/sdb".to_owned(), "/dev/sdc".to_owned()];
        request.options = pairs(&[("sbd_startmode", "clean"), ("SBD_TIMEOUT_ACTION", "off")]);
        let made = settings(&request, &nodes(), false, &mut Vec::new()).unwrap();
        assert_eq!(
            made[1].text,
            "# This file has been generated by pcs.\nSBD_DELAY_START=no\n\
             SBD_DEVICE=\"/dev/sdb;/dev/sdc\"\nSBD_OPTS=\"-n n2\"\nSBD_PACEMAKER=yes\n\
             SBD_STARTMODE=clean\nSBD_TIMEOUT_ACTION=off\nSBD_WATCHDOG_DEV=/dev/wd1\n\
             SBD_WATCHDOG_TIMEOUT=5\n"
        );
        assert_eq!((&*made[0].watchdog, made[0].disks.len()), ("/dev/watchdog", 1));
        assert_eq!(lines(&made[0].text)["SBD_DEVICE"], "\"/dev/sda\"");
    }

    #[test]
    fn sbd_validation_errors_match_those_of_pcs() {
        let mut request = SbdRequest::default();
        request.watchdogs.entry(Some("n8")).replace("/dev/a".to_owned());
        *request.disks.entry(Some("n1")) =
            ["sda", "/dev/a", "/dev/b", "/dev/c"].map(str::to_owned).into();
        request.options = pairs(&[("foo", "1"), ("SBD_OPTS", "1"), ("SBD_WATCHDOG_TIMEOUT", "0")]);
        let mut reports = Vec::new();
        settings(&request, &nodes(), false, &mut reports).unwrap_err();
        let allowed = "allowed options are: 'SBD_DELAY_START', 'SBD_STARTMODE', \
                       'SBD_TIMEOUT_ACTION', 'SBD_WATCHDOG_TIMEOUT'";
        assert_eq!(
            texts(&reports),
            [
                "Error: Node 'n8' does not appear to exist in configuration",
                &format!("Error: invalid option 'FOO', {allowed}, use --force to override"),
                &format!("Error: invalid option 'SBD_OPTS', {allowed}"),
                "Error: '0' is not a valid SBD_WATCHDOG_TIMEOUT value, use a positive integer",
                "Error: At most 3 SBD devices can be specified for a node, '/dev/a', '/dev/b', \
                 '/dev/c', 'sda' specified for node 'n1'",
                "Error: Device path 'sda' on node 'n1' is not absolute",
                "Error: No SBD device specified for node 'n2'",
            ]
        );
    }

    #[test]
    fn an_unusable_watchdog_or_disk_is_reported_per_host() {
        let device =
            |path: &str, exist| DiskState { path: path.into(), exist, block_device: false };
        let state = SbdState {
            sbd: SbdService::default(),
            watchdog: Some(WatchdogState {
                path: "/dev/watchdog".to_owned(),
                exist: true,
                is_supported: false,
                nowayout: false,
            }),
            device_list: vec![device("/dev/a", false), device("/dev/b", true)],
        };
        let mut reports = Vec::new();
        check_state("n1", &state, &mut reports);
        assert_eq!(
            texts(&reports),
            [
                "Error: n1: Required cluster services not installed: 'sbd'",
                "Error: n1: Watchdog '/dev/watchdog' is not supported (it may be a software watchdog)",
                "Error: n1: device '/dev/a' not found",
                "Error: n1: device '/dev/b' is not a block device",
            ]
        );
    }
}
