//! The quorum device in a move. Both stacks use the same corosync.conf and the same certificate
//! database, so nothing is converted.

use corosync_conf::Conf;
use model::Paths;
use model::quorum_device::DeviceTls;
use pcs::cluster::protocol::DeviceCertificate;

use super::cluster::output;
use super::finding::Finding;

/// Checks that the node daemon could use this host's certificate and settings for the device.
pub(super) fn findings(conf: &Conf, paths: &Paths) -> Vec<Finding> {
    let Some(device) = &conf.quorum.device else { return Vec::new() };
    let mut all = Vec::new();
    if device.tls != DeviceTls::Off
        && let DeviceCertificate::Unusable { reason } = admin::hosts::device_certificate(paths)
    {
        all.push(Finding::blocker(
            format!("the certificate for the quorum device is not usable: {reason}"),
            "run 'pcs quorum device remove' and 'pcs quorum device add', which issue a new one",
        ));
    }
    for path in paths.settings("corosync-qdevice") {
        let text = std::fs::read_to_string(&path).unwrap_or_default();
        let mut settings = exec::pacemaker::assignments(&text);
        if settings
            .any(|(_, name, value)| name == "COROSYNC_QDEVICE_OPTIONS" && value.contains("-S"))
        {
            all.push(Finding::warning(
                format!("Systole ignores the advanced settings (-S) in {}", path.display()),
                "make sure that the quorum device works without them",
            ));
        }
    }
    all
}

/// Returns a warning if the cluster has a quorum device and corosync-qdevice does not run here.
pub(super) fn missing_client(conf: &Conf) -> Option<&'static str> {
    conf.quorum.device.as_ref()?;
    output("corosync-qdevice-tool", &["-s"], None).is_err().then_some(
        "Warning: the quorum device does not vote, because its client does not run. On all nodes, \
         install corosync-qdevice and run 'systemctl enable --now corosync-qdevice'",
    )
}

#[cfg(test)]
mod tests {
    use super::super::finding::Severity;
    use super::*;

    fn conf(tls: &str) -> Conf {
        let text = format!(
            "totem {{\nversion: 2\ncluster_name: c\n}}\nnodelist {{\nnode {{\nnodeid: 1\nring0_addr: a\n}}\n}}\n\
             quorum {{\ndevice {{\nmodel: net\nnet {{\nhost: q\ntls: {tls}\n}}\n}}\n}}\n"
        );
        corosync_conf::load(text, "conf").unwrap()
    }

    #[test]
    fn a_missing_certificate_blocks_the_move_and_advanced_settings_give_a_warning() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let found =
            |tls| Vec::from_iter(findings(&conf(tls), &paths).iter().map(|one| one.severity));
        assert_eq!((found("on"), found("off")), (vec![Severity::Blocker], vec![]));
        std::fs::create_dir_all(paths.at("/etc/default")).unwrap();
        let settings = "COROSYNC_QDEVICE_OPTIONS=\"-S net_nss_qnetd_cn=q\"\n";
        std::fs::write(paths.at("/etc/default/corosync-qdevice"), settings).unwrap();
        assert_eq!(found("off"), [Severity::Warning]);
    }

    #[test]
    fn the_steps_stop_the_original_client_and_start_it_again() {
        let over = super::super::next_steps(&conf("on"));
        assert!(over.contains("disable --now corosync-qdevice"), "{over}");
        let back = super::super::back::next_steps(&conf("on"));
        assert_eq!(back.matches("corosync-qdevice").count(), 2, "{back}");
    }
}
