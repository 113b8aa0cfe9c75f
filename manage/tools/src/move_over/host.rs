//! Checks whether the local host is ready to migrate from Pacemaker to Systole: its cluster key,
//! agents, sbd, lockspaces, systemd units, connectivity to the other nodes, and the software
//! around the cluster.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use cib::Element;
use client::agent_files;
use corosync_conf::{Conf, NodeEntry};
use sbd::settings::Settings;

use super::cluster::output;
use super::finding::Finding;
use super::{firewalld, lockspaces, pcsd, programs, security};

/// The Debian and RPM packages that Systole's package replaces.
const REPLACED: [&str; 11] = [
    "corosync",
    "corosync-qdevice",
    "dlm",
    "dlm-controld",
    "libdlm",
    "pacemaker",
    "pacemaker-cli",
    "pacemaker-cli-utils",
    "pacemaker-remote",
    "pcs",
    "sbd",
];

/// The systemd units that belong to the cluster stack itself.
const OWN_UNITS: [&str; 7] = [
    "corosync.service",
    "corosync-notifyd.service",
    "corosync-qdevice.service",
    "crm_mon.service",
    lockspaces::UNIT,
    "pacemaker.service",
    "sbd.service",
];

/// Returns the problems on the local host that affect a migration from Pacemaker to Systole.
pub(super) fn findings(document: &Element, conf: &Conf, me: &NodeEntry) -> Vec<Finding> {
    let mut all = Vec::from_iter(key(conf));
    all.extend(agents(document));
    all.extend(alerts(document));
    all.extend(sbd(document, || {
        Settings::of_host(&client::hosts::paths(), &sbd::Options::default())
    }));
    all.extend(lockspaces::on_host(document, &client::hosts::paths()));
    all.extend(lockspaces::unit());
    all.extend(dependent_units());
    all.extend(super::port::findings(conf, me));
    all.extend(neighbours(document, conf));
    all.into_iter().map(|finding| finding.on(me.name.as_str())).collect()
}

/// Checks the software around the cluster.
fn neighbours(document: &Element, conf: &Conf) -> Vec<Finding> {
    let paths = client::hosts::paths();
    let mut all = pcsd::findings(&paths);
    all.extend(security::fips(&paths));
    all.extend(security::selinux(&paths, || output("semodule", &["--list-modules"], None).ok()));
    let ports: Vec<u16> = conf.links().into_iter().map(|link| conf.port(link)).collect();
    all.extend(firewalld::findings(&ports, |words| output("firewall-cmd", words, None).ok()));
    all.extend(programs::packages(&REPLACED));
    all.extend(programs::crmsh(&paths));
    let agents = super::configuration::agents(document).into_iter();
    let agents = agents.filter(|(agent, _)| !agent_files::is_built_in(agent));
    let agents = agents.filter_map(|(agent, _)| agent_files::program(&agent));
    let alerts = document.at(&["configuration", "alerts"]).into_iter().flat_map(Element::children);
    let alerts = alerts.filter_map(|alert| alert.get("path")).map(PathBuf::from);
    all.extend(programs::scripts(&paths, agents.chain(alerts).collect()));
    all
}

/// Checks that there is a usable cluster key (`authkey`). Corosync can run without one, but Systole
/// requires it.
fn key(conf: &Conf) -> Option<Finding> {
    let error =
        membership::heartbeat::cluster_key(conf, &client::hosts::paths().corosync_authkey())
            .err()?;
    let remedy = "Systole always encrypts: all nodes need the same key, which only root may read ('corosync-keygen' makes one)";
    Some(Finding::blocker(model::with_causes(&error), remedy))
}

fn agents(document: &Element) -> Vec<Finding> {
    let foreign = super::configuration::agents(document)
        .into_iter()
        .filter(|(agent, _)| !agent_files::is_built_in(agent));
    let finding = |(agent, id): (pcs::agent::AgentName, &str)| match agent_files::program(&agent) {
        Some(file) => check_package_owner(&file, &format!("the agent of {id}")),
        None if agent_files::is_installed(&agent) || agent.is_remote() => None,
        None => Some(Finding::warning(
            format!("the agent {agent} of {id} is not installed"),
            "install it if this node is to run the resource",
        )),
    };
    foreign.filter_map(finding).collect()
}

fn alerts(document: &Element) -> Vec<Finding> {
    let all = document.at(&["configuration", "alerts"]).into_iter().flat_map(Element::children);
    all.filter_map(|alert| {
        check_package_owner(
            Path::new(alert.get("path")?),
            &format!("the agent of the alert {}", alert.id()?),
        )
    })
    .collect()
}

/// Checks the sbd settings.
///
/// Pacemaker can consider a lost node off after `stonith-watchdog-timeout` even if sbd has disks.
/// Systole does not, because such a node keeps running while it can read the disks.
fn sbd(
    document: &Element,
    settings: impl FnOnce() -> Result<Settings, sbd::settings::SettingsError>,
) -> Option<Finding> {
    let property = |name| pcs::property::value(document, name);
    property("have-watchdog").filter(|value| model::is_true(value))?;
    let settings = match settings() {
        Ok(settings) => settings,
        Err(reason) => {
            return Some(Finding::blocker(
                format!("Systole refuses the settings of sbd: {reason}"),
                "correct them",
            ));
        }
    };
    let waits = property("stonith-watchdog-timeout")
        .is_some_and(|value| !matches!(value.parse(), Ok(model::Interval(0))));
    let text = "sbd has disks, so Systole does not assume that a lost node is off after \
         stonith-watchdog-timeout";
    let is_device = |one: &Element| {
        one.get("class") == Some("stonith") && one.get("type") != Some(model::fence_agent::WATCHDOG)
    };
    (waits && !settings.disks.is_empty()).then(|| {
        match cib::resources::primitives(document).any(is_device) {
            true => Finding::warning(
                text,
                "only fence devices can confirm that a node is off; make sure that they work",
            ),
            false => Finding::blocker(text, "create a fence device with the agent fence_sbd"),
        }
    })
}

fn check_package_owner(file: &Path, what: &str) -> Option<Finding> {
    let file = file.to_str()?;
    let owners = output("dpkg-query", &["--search", file], None).or_else(|_| {
        output("rpm", &["--query", "--file", "--queryformat", "%{NAME},", file], None)
    });
    let package = replaced_package(&owners.ok()?)?;
    let text = format!("{file}, {what}, is removed with the package {package}");
    Some(Finding::blocker(
        text,
        "copy it to a place or provider of your own on every node, and use the copy",
    ))
}

/// Returns the package that owns a file, if installing Systole would remove that package. `owners`
/// has dpkg's format, `NAME, NAME:ARCH: PATH`.
fn replaced_package(owners: &str) -> Option<&'static str> {
    let names = || owners.split([',', ':', '\n']).map(str::trim);
    REPLACED.into_iter().find(|package| names().any(|name| name == *package))
}

/// Reports each active unit that systemd would stop together with Pacemaker or corosync as an
/// obstacle to the migration.
fn dependent_units() -> Vec<Finding> {
    let show = [
        "show",
        "--value",
        "--property=RequiredBy,RequisiteOf,BoundBy,ConsistsOf",
        "pacemaker.service",
        "corosync.service",
    ];
    let listed = output("systemctl", &show, None).unwrap_or_default();
    let units: BTreeSet<&str> =
        listed.split_whitespace().filter(|unit| !OWN_UNITS.contains(unit)).collect();
    let active = units
        .into_iter()
        .filter(|unit| output("systemctl", &["is-active", "--quiet", "--", unit], None).is_ok());
    let remedy = "remove its Requires=, BindsTo= or PartOf= on pacemaker and corosync, then 'systemctl daemon-reload'";
    active
        .map(|unit| {
            Finding::blocker(format!("systemd stops {unit} together with the cluster"), remedy)
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::super::finding::Severity;
    use super::*;

    #[test]
    fn a_cluster_that_relies_on_watchdogs_beside_disks_needs_a_device() {
        let severity = |settings: &str, timeout: &str, resources: &str| {
            let document = format!(
                "<cib><configuration><crm_config><cluster_property_set id='cib-bootstrap-options'>\
                 <nvpair id='a' name='have-watchdog' value='true'/><nvpair id='b' name='stonith-watchdog-timeout' value='{timeout}'/>\
                 </cluster_property_set></crm_config><resources>{resources}</resources></configuration></cib>"
            );
            let settings = || Settings::read(settings, "a", &sbd::Options::default());
            sbd(&cib::parse(&document).unwrap(), settings).map(|finding| finding.severity)
        };
        let (disk, device) =
            ("SBD_DEVICE=/dev/x\n", "<primitive id='d' class='stonith' type='fence_sbd'/>");
        assert_eq!((severity("", "10s", ""), severity(disk, "0", device)), (None, None));
        assert_eq!(severity(disk, "10s", device), Some(Severity::Warning));
        assert_eq!(severity(disk, "10s", ""), Some(Severity::Blocker));
    }

    #[test]
    fn only_the_whole_name_of_a_package_counts() {
        assert_eq!(
            replaced_package("pacemaker: /usr/lib/ocf/resource.d/pacemaker/o2cb\n"),
            Some("pacemaker")
        );
        assert_eq!(replaced_package("other, sbd:amd64: /usr/sbin/x\n"), Some("sbd"));
        assert_eq!(replaced_package("pacemaker-cli,"), Some("pacemaker-cli"));
        assert_eq!(
            replaced_package("pacemaker-resource-agents: /usr/lib/ocf/resource.d/pacemaker/ping\n"),
            None
        );
    }
}
