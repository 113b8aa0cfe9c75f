//! Lists the settings of corosync.conf that decide which partition has quorum, so that nodes can
//! compare them. Different versions compare these texts, so they must not change.

use corosync_conf::{DeviceSettings, QuorumSettings, TieBreaker};
use model::quorum_device::{DeviceAlgorithm, DeviceTieBreaker};

use super::agreement::fnv;

/// The key of the quorum device, which [`list`] never omits.
pub const DEVICE_KEY: &str = "the quorum device";

/// Returns the keys and values of the settings. Options at their defaults are omitted.
pub fn list(quorum: &QuorumSettings) -> impl Iterator<Item = (&'static str, String)> {
    let flag = |is_on: bool| is_on.then(|| "1".to_owned());
    let tie_breaker = quorum.auto_tie_breaker.as_ref().map(|breaker| match breaker {
        TieBreaker::Lowest => "lowest".to_owned(),
        TieBreaker::Highest => "highest".to_owned(),
        TieBreaker::Listed(nodes) => {
            nodes.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
        }
    });
    let options = [
        ("expected_votes", quorum.expected_votes.map(|votes| votes.to_string())),
        ("two_node", flag(quorum.two_node)),
        ("last_man_standing", flag(quorum.last_man_standing)),
        ("auto_tie_breaker_node", tie_breaker),
        ("allow_downscale", flag(quorum.allow_downscale)),
        (DEVICE_KEY, Some(quorum.device.as_ref().map_or_else(|| "none".to_owned(), describe))),
    ];
    options.into_iter().filter_map(|(key, value)| Some((key, value?)))
}

fn describe(device: &DeviceSettings) -> String {
    let DeviceSettings { host, port, votes, .. } = device;
    let algorithm = match device.algorithm {
        DeviceAlgorithm::FiftyFifty => "ffsplit",
        DeviceAlgorithm::LastManStanding => "lms",
        DeviceAlgorithm::TwoNodeLastManStanding => "2nodelms",
    };
    let tie_breaker = match device.tie_breaker {
        DeviceTieBreaker::Lowest => "lowest".to_owned(),
        DeviceTieBreaker::Highest => "highest".to_owned(),
        DeviceTieBreaker::Node(node) => node.to_string(),
    };
    format!("{host}:{port} {algorithm} tie_breaker={tie_breaker} votes={votes}")
}

/// Returns the hash of [`list`] that heartbeats carry.
pub(super) fn digest(quorum: &QuorumSettings) -> u64 {
    fnv(list(quorum).flat_map(|(key, value)| format!("{key}: {value}\n").into_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_digest_covers_who_decides_and_how_but_no_timeouts() {
        let of = |net: &str| {
            let text = format!(
                "totem {{\nversion: 2\ncluster_name: c\n}}\n\
                 nodelist {{\nnode {{\nring0_addr: n1\nnodeid: 1\n}}\n}}\n\
                 quorum {{\nprovider: corosync_votequorum\n\
                 device {{\nmodel: net\nnet {{\n{net}\n}}\n}}\n}}\n"
            );
            digest(&corosync_conf::load(text, "corosync.conf").unwrap().quorum)
        };
        assert_eq!(of("host: q"), of("host: q\nport: 5403\nconnect_timeout: 2000"));
        for other in ["host: r", "host: q\nport: 1", "host: q\ntie_breaker: highest"] {
            assert_ne!(of("host: q"), of(other));
        }
    }
}
