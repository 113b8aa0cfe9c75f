//! Two clusters and an arbitrator that run the real booth, set up with `pcs` commands only.

use std::net::Ipv4Addr;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::json;

use crate::needs::Need;
use crate::world::{TestResult, World};

/// The number of hosts. The first two form the site `NORTH`.
pub(crate) const HOSTS: u8 = 4;
pub(super) const ARBITRATOR: usize = 3;
pub(super) const ARBITRATOR_ADDRESS: Ipv4Addr = Ipv4Addr::new(172, 25, 0, 4);

/// A cluster with the address on which its booth runs.
#[derive(Clone, Copy, Debug)]
pub(super) struct Site {
    pub(super) hosts: &'static [usize],
    pub(super) address: Ipv4Addr,
}

pub(super) const NORTH: Site = Site { hosts: &[0, 1], address: Ipv4Addr::new(172, 25, 0, 101) };
pub(super) const SOUTH: Site = Site { hosts: &[2], address: Ipv4Addr::new(172, 25, 0, 102) };

const AGENT: &str = "usr/lib/ocf/resource.d/pacemaker/booth-site";

/// Short times, with room for a renewal that is some seconds late.
const TIMES: &str = "expire=10 renewal-freq=3 timeout=500ms retries=3 acquire-after=6";

/// Returns the directory that `.ci/booth` has filled, if `SYSTOLE_BOOTH` names one.
fn unpacked() -> Option<PathBuf> {
    std::env::var_os("SYSTOLE_BOOTH").map(PathBuf::from)
}

fn is_installed() -> bool {
    let output = Command::new("booth").arg("--version").output();
    let text = output.map(|output| String::from_utf8_lossy(&output.stdout).into_owned());
    let text = text.unwrap_or_default();
    let numbers = text.split([' ', '.', '-', '\n']).filter_map(|word| word.parse::<u32>().ok());
    numbers.ge([1, 2]) && Path::new("/").join(AGENT).exists()
}

pub(crate) const BOOTH: Need = Need::Check(|| {
    let has_booth = unpacked().map_or_else(is_installed, |root| root.join(AGENT).exists());
    (!has_booth).then(|| {
        "booth 1.2 or later is not installed; on Debian 13: apt-get install booth-pacemaker; on \
         Debian 12: .ci/booth DIRECTORY && export SYSTOLE_BOOTH=DIRECTORY"
            .to_owned()
    })
});

/// Puts the unpacked booth on all hosts. Returns the root directory of booth's files there.
fn install() -> TestResult<PathBuf> {
    let Some(unpacked) = unpacked() else { return Ok(PathBuf::from("/")) };
    let lab = lab::enter::directory();
    let root = lab.join("booth");
    lab::hosts::run("cp", &[Path::new("-a"), &unpacked, &root])?;
    for name in ["booth", "boothd"] {
        symlink(root.join("usr/sbin").join(name), lab.join("bin").join(name))?;
    }
    // The directory of the agents is an overlay of this lab, so the machine is not modified.
    std::fs::copy(root.join(AGENT), Path::new("/").join(AGENT))?;
    Ok(root)
}

fn run_all(world: &World, host: usize, lines: &[&str]) -> TestResult {
    lines.iter().try_for_each(|line| world.run_ok(host, line).map(drop))
}

/// Sets up both sites and the arbitrator, and grants the ticket `shop` to `NORTH`. On each site the
/// group `service`, of `db` and `web`, needs the ticket.
pub(crate) fn set_up(world: &World) -> TestResult {
    let handler = install()?.join("usr/share/booth/service-runnable");
    for host in NORTH.hosts.iter().chain(SOUTH.hosts) {
        // booth limits the length of a value, so the handler needs a short path.
        world.run_ok(*host, &format!("ln -s {} /etc/runnable", handler.display()))?;
    }
    let auth = |hosts| format!("pcs host auth {hosts} -u hacluster -p {}", lab::cluster::PASSWORD);
    let (north, south) = (NORTH.address, SOUTH.address);
    let handler = "'before-acquire-handler=/etc/runnable db'";
    run_all(
        world,
        0,
        &[
            &auth("ser1 ser2"),
            "pcs cluster setup north ser1 --start --enable --wait",
            &format!("pcs booth setup sites {north} {south} arbitrators {ARBITRATOR_ADDRESS}"),
            &format!("pcs booth ticket add shop {TIMES} {handler}"),
            "pcs booth ticket add spare mode=manual",
            "pcs booth sync",
            "pcs property set stonith-enabled=false",
        ],
    )?;
    let add = "pcs cluster node add ser2 --start --enable --wait";
    world.expect_output(0, add, &["ser2: Booth config saved"])?;
    run_all(
        world,
        2,
        &[
            &auth("ser1 ser3"),
            "pcs cluster setup south ser3 --start --enable --wait",
            "pcs property set stonith-enabled=false",
            "pcs booth pull ser1",
            "pcs booth sync",
        ],
    )?;
    let lines = [&auth("ser1"), "pcs booth pull ser1", "pcs booth enable", "pcs booth start"];
    run_all(world, ARBITRATOR, &lines)?;
    for site in [NORTH, SOUTH] {
        let create = |id: &str| {
            format!(
                "pcs resource create {id} ocf:test:journal stop_time=0.2 op stop timeout=3s \
                 --group service --disabled"
            )
        };
        let lines = [
            &format!("pcs booth create ip {}", site.address),
            &create("db"),
            &create("web"),
            "pcs constraint ticket add shop service loss-policy=stop",
            "pcs resource enable db web",
        ];
        run_all(world, site.hosts[0], &lines)?;
    }
    wait_healthy(world, NORTH)?;
    world.run_ok(0, "pcs booth ticket grant shop")?;
    wait_serving(world, NORTH)
}

/// Waits until a site reaches all members.
pub(super) fn wait_healthy(world: &World, site: Site) -> TestResult {
    world.until_json(site.hosts[0], "pcs booth status", &json!({"problems": []})).map(drop)
}

/// Waits until the service runs on a site.
pub(super) fn wait_serving(world: &World, site: Site) -> TestResult {
    world.wait_started(site.hosts[0], "web").map(drop)
}

/// Waits until `passive` knows that `holder` has the ticket.
pub(super) fn wait_passive(world: &World, passive: Site, holder: Site) -> TestResult {
    let holder = json!({"local": false, "address": holder.address.to_string()});
    let ticket = json!({"id": "shop", "state": "elsewhere", "granted": false, "holder": holder});
    world.until_json(passive.hosts[0], "pcs status", &json!({"tickets": [ticket]})).map(drop)
}
