//! A host outside the cluster that runs the installed corosync-qnetd as a quorum device.

use std::net::Ipv4Addr;
use std::time::{Duration, Instant};

use crate::cluster::{Cluster, CommandOutput, PASSWORD};
use crate::console::pause;
use crate::enter::find_program;
use crate::error::LabError;
use crate::hosts::{Host, HostPlan};

/// The host name of the quorum device.
pub const NAME: &str = "qnetd";

/// The address of the quorum device, which is on the first link.
pub const ADDRESS: Ipv4Addr = Ipv4Addr::new(172, 25, 0, 200);

/// The time allowed for the server to listen, and for the nodes to get its votes.
const TIMEOUT: Duration = Duration::from_secs(90);

/// Returns a missing program and how to install it, or `None` if a quorum device can run.
pub fn missing() -> Option<String> {
    [("corosync-qnetd", "corosync-qnetd"), ("nft", "nftables")]
        .into_iter()
        .find(|(program, _)| find_program(program).is_none())
        .map(|(program, package)| {
            format!("`{program}` is not installed; on Debian: apt-get install {package}")
        })
}

/// The host of a quorum device. It is not among [`crate::Lab::hosts`].
#[derive(Debug)]
pub struct Qnetd {
    host: Host,
}

impl Qnetd {
    /// Boots the host, starts corosync-qnetd with new certificates, and authenticates the cluster's
    /// first host against it.
    pub fn boot(cluster: &mut Cluster) -> Result<Self, LabError> {
        let plan = HostPlan { name: NAME.to_owned(), addresses: vec![ADDRESS] };
        let qnetd = Self { host: cluster.lab.boot_outsider(plan)? };
        cluster.start_daemon_on(&qnetd.host)?;
        cluster.set_password(&qnetd.host)?;
        qnetd.must(cluster, "pcs qdevice setup model net --enable --start")?;
        qnetd.wait_listening(cluster)?;
        cluster.must(0, &format!("pcs host auth {NAME} -u hacluster -p {PASSWORD}"))?;
        Ok(qnetd)
    }

    /// Adds the device to the cluster. `options` follow `pcs quorum device add model net host=…`,
    /// for example `algorithm=ffsplit`.
    pub fn add_to(&self, cluster: &Cluster, options: &str) -> Result<CommandOutput, LabError> {
        cluster.must(0, &format!("pcs quorum device add model net host={NAME} {options}"))
    }

    /// Returns the host, for example to cut its link.
    pub fn host(&self) -> &Host {
        &self.host
    }

    /// Runs a shell command line on the device's host and requires it to succeed.
    pub fn must(&self, cluster: &Cluster, line: &str) -> Result<CommandOutput, LabError> {
        cluster.must_on(&self.host, line)
    }

    /// Simulates a power loss.
    pub fn crash(&mut self) -> Result<(), LabError> {
        self.host.crash()
    }

    /// Boots the host after a power loss, and waits until the server listens.
    pub fn reboot(&mut self, cluster: &Cluster) -> Result<(), LabError> {
        self.host.boot()?;
        cluster.start_daemon_on(&self.host)?;
        self.wait_listening(cluster)
    }

    /// Stops the server, which closes its connections, and starts it again.
    pub fn restart(&self, cluster: &Cluster) -> Result<(), LabError> {
        self.must(cluster, "pcs qdevice stop net --force && pcs qdevice start net")?;
        self.wait_listening(cluster)
    }

    /// Returns the server's own report about its clients.
    pub fn clients(&self, cluster: &Cluster) -> Result<String, LabError> {
        Ok(self.must(cluster, "corosync-qnetd-tool -l -v")?.stdout)
    }

    /// Returns `true` if the first `nodes` hosts are connected with TLS and count all expected
    /// votes, including those of the device.
    pub fn votes_for(&self, cluster: &Cluster, nodes: usize) -> bool {
        let verified = |report: String| report.matches("client certificate verified").count();
        let has_all_votes = |number| {
            let status = cluster.run(number, "corosync-quorumtool -s");
            status.is_ok_and(|status| has_all_votes(&status.stdout, nodes))
        };
        self.clients(cluster).map(verified).is_ok_and(|count| count == nodes)
            && (0..nodes).all(has_all_votes)
    }

    /// Waits until [`Self::votes_for`] is true.
    pub fn wait_for_votes(&self, cluster: &Cluster, nodes: usize) -> Result<(), LabError> {
        let deadline = Instant::now() + TIMEOUT;
        while !self.votes_for(cluster, nodes) {
            if Instant::now() > deadline {
                let command = "pcs quorum status; pcs quorum device status";
                let reason = format!(
                    "waited {} s for the votes of the device:\n{}{}",
                    TIMEOUT.as_secs(),
                    cluster.run(0, command)?.combined(),
                    self.clients(cluster)?
                );
                return Err(LabError::Command { command: command.to_owned(), reason });
            }
            pause(Duration::from_millis(100));
        }
        Ok(())
    }

    fn wait_listening(&self, cluster: &Cluster) -> Result<(), LabError> {
        let listens = |output: &CommandOutput| output.stdout.contains("LISTEN");
        let what = "corosync-qnetd to listen";
        cluster.wait_on(&self.host, TIMEOUT, what, listens, "ss -Hltn sport = :5403")
    }
}

impl Drop for Qnetd {
    fn drop(&mut self) {
        self.host.end();
    }
}

/// Returns `true` if the output of `corosync-quorumtool -s` counts all expected votes, and these
/// are more than the votes of the nodes.
pub fn has_all_votes(status: &str, nodes: usize) -> bool {
    let number = |label: &str| -> Option<usize> {
        status.lines().find_map(|line| line.strip_prefix(label))?.trim().parse().ok()
    };
    let total = number("Total votes:");
    total > Some(nodes) && total == number("Expected votes:")
}

#[cfg(test)]
mod tests {
    use super::has_all_votes;

    #[test]
    fn the_votes_of_the_device_must_be_expected_and_present() {
        assert!(has_all_votes("Expected votes:   3\nTotal votes:      3\n", 2));
        assert!(!has_all_votes("Expected votes:   3\nTotal votes:      2\n", 2));
        assert!(!has_all_votes("Expected votes:   2\nTotal votes:      2\n", 2));
        assert!(!has_all_votes("", 2));
    }
}
