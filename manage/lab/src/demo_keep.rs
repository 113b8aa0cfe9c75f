//! Keeps the demo's cluster running, and tells the user how to reach it.

use std::collections::BTreeMap;
use std::fs;
use std::io::{Read as _, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, Instant};

use crate::cluster::Cluster;
use crate::console::{out, pause};
use crate::error::{LabError, io_error};
use crate::{demo_tunnel, enter, power};

/// The time for which a host stays without power. It is long enough to watch the failover.
const DOWNTIME: Duration = Duration::from_secs(30);

/// A script that runs a command on a lab host. The host's init process has a different id outside
/// the lab, so the script finds it by host name and lab directory.
const ENTER_SCRIPT: &str = r#"#!/bin/sh
# on HOST [COMMAND]: runs a command on a host of the demo, or a shell
host=$1
shift
process=$(pgrep -f "^/.* lab-init $host @LAB@/") || { echo "there is no host '$host', or it has no power" >&2; exit 1; }
[ $# -gt 0 ] || set -- bash
exec nsenter -t "$process" @USER@-m -u -i -n -p env HOME=/root "PATH=@LAB@/bin:$PATH" "$@"
"#;

/// A script that sends a request to the lab's power switch.
const POWER_SCRIPT: &str = r#"#!/bin/sh
# cut-power HOST: cuts the power of a host of the demo
switch='@SWITCH@'
[ -f "$switch/hosts/$1" ] || { echo "usage: $0 HOST, one of:" $(ls "$switch/hosts") >&2; exit 1; }
[ -s "$switch/hosts/$1" ] || { echo "$1 has no power" >&2; exit 1; }
printf '%s\n' "$1" user > "$switch/new-$$" && mv "$switch/new-$$" "$switch/requests/user-$$"
"#;

/// Prints how to reach the hosts, and keeps them running until the demo is interrupted.
///
/// The first `nodes` hosts form the cluster, and their pages are reachable on the loopback `port`.
/// A host that loses power is booted again, and `after_boot` is then called with its index.
pub(crate) fn run(
    cluster: &mut Cluster,
    nodes: u8,
    port: Option<u16>,
    after_boot: impl Fn(&Cluster, usize) -> Result<(), LabError>,
) -> Result<(), LabError> {
    let lab = cluster.lab.directory().to_owned();
    let user = if enter::is_inside_as_root() { "" } else { "-U --preserve-credentials " };
    let script = ENTER_SCRIPT.replace("@LAB@", &lab.display().to_string()).replace("@USER@", user);
    let on = write_script(&lab, "on", &script)?;
    let switch = power::directory(&lab).display().to_string();
    let cut = write_script(&lab, "cut-power", &POWER_SCRIPT.replace("@SWITCH@", &switch))?;
    out("\nThe hosts stay up.");
    if let Some(port) = port {
        publish_pages(cluster, nodes, port)?;
    }
    out(&format!(
        "\nFrom another terminal,\n  \
         {cut} ser2       cuts the power of a host, which boots again after {} s\n  \
         {on} ser1              gives you a shell on a host\n  \
         {on} ser1 pcs status   runs one command there",
        DOWNTIME.as_secs()
    ));
    out("A shell without that script:");
    let directory = lab.display();
    for host in cluster.lab.hosts().iter().filter(|host| host.is_up()) {
        // The init process has a different id outside the lab, so it is found by its arguments.
        let name = host.name();
        out(&format!(
            "  {name}: nsenter -t $(pgrep -f '^/.* lab-init {name} {directory}/') {user}-m -u -i -n -p \
             env HOME=/root PATH={directory}/bin:$PATH bash"
        ));
    }
    out("\nPress Ctrl-C to stop the demo.");
    let mut down_since = BTreeMap::new();
    let mut reboot_counts = vec![0; cluster.lab.hosts().len()];
    loop {
        pause(Duration::from_millis(250));
        for (number, reboot_count) in reboot_counts.iter_mut().enumerate() {
            if cluster.is_rebooting(number) {
                continue;
            }
            let host = &cluster.lab.hosts()[number];
            let name = host.name().to_owned();
            if *reboot_count != cluster.reboot_count(number) {
                *reboot_count = cluster.reboot_count(number);
                down_since.remove(&number);
                report_boot(&name, after_boot(cluster, number));
            }
            if host.is_up() {
                continue;
            }
            let since = down_since.entry(number).or_insert_with(|| {
                out(&format!("{name} has lost its power."));
                Instant::now()
            });
            if since.elapsed() >= DOWNTIME {
                down_since.remove(&number);
                let booted = cluster.reboot(number).and_then(|()| after_boot(cluster, number));
                report_boot(&name, booted);
            }
        }
    }
}

fn report_boot(name: &str, result: Result<(), LabError>) {
    match result {
        Ok(()) => out(&format!("{name} has booted again.")),
        Err(error) => out(&format!("{name}: {}", model::with_causes(&error))),
    }
}

/// Writes an executable file, and returns its path.
fn write_script(lab: &Path, name: &str, text: &str) -> Result<String, LabError> {
    let path = lab.join(name);
    fs::write(&path, text)
        .and_then(|()| fs::set_permissions(&path, fs::Permissions::from_mode(0o755)))
        .map_err(io_error(format!("write {}", path.display())))?;
    Ok(path.display().to_string())
}

/// Opens the tunnels to the nodes, and prints their addresses with the log-in.
fn publish_pages(cluster: &Cluster, nodes: u8, port: u16) -> Result<(), LabError> {
    // Every user of the machine can reach the tunnels, so the lab's well-known password is replaced
    // on all hosts before the first tunnel opens.
    let password = random_password().map_err(io_error("generate a password"))?;
    for number in 0..cluster.lab.hosts().len() {
        set_password(cluster, number, &password)?;
    }
    let known = cluster.must(0, "cat /var/lib/pcsd/known-hosts")?.stdout;
    let known: serde_json::Value = serde_json::from_str(&known).unwrap_or_default();
    let mut fingerprints = String::new();
    out("\nOpen its web page on any node:");
    for (node, host) in (1..=nodes).zip(cluster.lab.hosts()) {
        let (name, Some(address)) = (host.name(), host.address(0)) else { continue };
        demo_tunnel::open(cluster.lab.directory(), node, address)
            .map_err(io_error(format!("open the tunnel to {name}")))?;
        out(&format!("  {name}      https://{}:{port}/", demo_tunnel::loopback(node)));
        let digest = known["known_hosts"][name]["fingerprint"].as_str().unwrap_or("unknown");
        fingerprints.push_str(&format!("\n  {name}      {digest}"));
    }
    out(&format!("  user      hacluster\n  password  {password}"));
    out(&format!(
        "The browser warns of the self-signed certificates. Their SHA-256 fingerprints are:{fingerprints}"
    ));
    Ok(())
}

/// Returns 80 random bits as characters that are hard to confuse.
fn random_password() -> std::io::Result<String> {
    const ALPHABET: &[u8; 32] = b"abcdefghijkmnpqrstuvwxyz23456789";
    let mut bytes = [0; 16];
    fs::File::open("/dev/urandom")?.read_exact(&mut bytes)?;
    Ok(bytes.iter().map(|byte| char::from(ALPHABET[usize::from(byte % 32)])).collect())
}

/// Sets the password through standard input, because other users can read command lines.
fn set_password(cluster: &Cluster, number: usize, password: &str) -> Result<(), LabError> {
    let line = "pcs pcsd passwd";
    let mut command = cluster.command(number, line)?;
    command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped());
    let output = command.spawn().and_then(|mut child| {
        if let Some(mut input) = child.stdin.take() {
            input.write_all(format!("{password}\n{password}\n").as_bytes())?;
        }
        child.wait_with_output()
    });
    let output = output.map_err(io_error("set the password"))?;
    if output.status.success() {
        return Ok(());
    }
    let reason = String::from_utf8_lossy(&output.stderr).trim().to_owned();
    Err(LabError::Command { command: line.to_owned(), reason })
}
