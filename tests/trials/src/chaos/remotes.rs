//! The remote node and the guest node of a cluster under test.
//!
//! The remote node is the host after the last node. The guest is an executor in namespaces of its
//! own, which the resource [`Resource::VM`] runs on a cluster node.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use super::event::{HostId, Resource};
use super::layout::Layout;
use lab::{LabError, io_error};

/// The command line of the program on a remote node contains this.
pub(super) const REMOTE_DAEMON: &str = "pacemaker-remoted";

/// The commands that kill, pause and resume the guest on its host.
pub(super) const KILL_GUEST: &str = "pkill -KILL -P $(cat /run/guest.pid)";
pub(super) const PAUSE_GUEST: &str = "kill -STOP -$(cat /run/guest.pid)";
pub(super) const RESUME_GUEST: &str = "kill -CONT -$(cat /run/guest.pid)";

/// The agent of the guest's virtual machine. It writes to the journal like `ocf:test:journal`.
const AGENT: &str = r#"#!/bin/sh
note() { echo "$(hostname) $OCF_RESOURCE_INSTANCE $1 $2" >> @JOURNAL@; }
pid=$(cat /run/guest.pid 2>/dev/null)
runs() { [ -n "$pid" ] && kill -0 "$pid" 2>/dev/null; }
case "$1" in
meta-data) echo '<resource-agent name="guest" version="1.0"><version>1.1</version><parameters/>
    <actions><action name="monitor" timeout="20s" interval="2s"/></actions></resource-agent>';;
start)
    note start begin
    if ! runs; then
        setsid unshare -mupf --mount-proc sh -c \
            'mount -t tmpfs none /run && hostname @GUEST@ && exec pacemaker-remoted' >/dev/null 2>&1 &
        echo $! > /run/guest.pid
    fi
    note start end;;
stop)
    note stop begin
    while runs; do pkill -KILL -P "$pid"; kill -CONT "$pid"; sleep 0.05; done
    rm -f /run/guest.pid
    note stop end;;
monitor) runs || exit 7;;
esac
exit 0
"#;

/// Installs `ocf:test:guest` beside the journal's agent, in the lab's overlay.
pub(super) fn install_agent(journal: &Path, guest: HostId) -> Result<(), LabError> {
    let path = Path::new("/usr/lib/ocf/resource.d/test/guest");
    let script = AGENT.replace("@JOURNAL@", &journal.display().to_string());
    fs::write(path, script.replace("@GUEST@", &guest.to_string()))
        .and_then(|()| fs::set_permissions(path, fs::Permissions::from_mode(0o755)))
        .map_err(io_error("install the agent ocf:test:guest"))
}

/// Returns the commands that add both nodes and their resources. `agent` is the agent of a resource
/// with its options.
pub(super) fn configuration(layout: Layout, agent: &str) -> Vec<String> {
    let Some((remote, guest)) = layout.remote().zip(layout.guest()) else { return Vec::new() };
    let vm = Resource::VM;
    let mut lines = vec![
        format!("pcs cluster node add-remote {remote}"),
        format!("pcs resource create {vm} ocf:test:guest --disabled"),
        format!("pcs cluster node add-guest {guest} {vm} remote-addr=127.0.0.1 --skip-offline"),
        format!("pcs constraint location {vm} avoids {remote}"),
    ];
    for (resource, home) in layout.homes() {
        lines.push(format!("pcs resource create {resource} {agent}"));
        lines.push(format!("pcs constraint location {resource} prefers {home}=1000"));
    }
    lines.push(format!("pcs constraint location {} avoids {guest}", Resource::FAR));
    lines.push(format!("pcs constraint location {} avoids {remote}", Resource::INNER));
    lines.push(format!("pcs resource enable {vm}"));
    lines
}
