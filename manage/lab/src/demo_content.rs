//! The resources and the traffic that make a kept demo cluster worth exploring.

use std::collections::VecDeque;
use std::io::{Read as _, Write as _};
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4, TcpStream};
use std::time::Duration;

use crate::cluster::{Cluster, CommandOutput};
use crate::console::{out, pause};
use crate::enter::find_program;
use crate::error::{LabError, io_error};
use crate::hosts::ip;
use crate::web_server::WebServer;

const TIMEOUT: Duration = Duration::from_secs(120);

/// The virtual address of the load balancer that is added to the plain demo.
const SHOP: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::new(172, 25, 0, 101), 80);

/// The pause between two connections of the simulated clients.
const CLIENT_INTERVAL: Duration = Duration::from_millis(250);

/// The least and the greatest number of connections that the simulated clients keep open.
const OPEN_CONNECTIONS: (usize, usize) = (20, 36);

/// The file whose removal makes the resource `app` fail.
const APP_STATE: &str = "/run/app.state";

/// Adds a promotable clone, constraints, a disabled resource that another one needs, and a failure.
pub(crate) fn add_resources(cluster: &Cluster) -> Result<(), LabError> {
    let app = format!("pcs resource create app ocf:pacemaker:Dummy state={APP_STATE}");
    for line in [
        "pcs resource create db ocf:pacemaker:Stateful promotable",
        &format!("{app} op monitor interval=2s --disabled"),
        "pcs constraint colocation add app with Promoted db-clone",
        "pcs constraint order promote db-clone then start app",
        "pcs resource enable app",
        "pcs resource create backup-disk ocf:pacemaker:Dummy --disabled",
        "pcs resource create backup ocf:pacemaker:Dummy --disabled",
        "pcs constraint colocation add backup with backup-disk",
        "pcs constraint order backup-disk then backup",
        "pcs constraint location backup-disk prefers ser2=50",
        "pcs resource enable backup",
    ] {
        cluster.must(0, line)?;
    }
    let is_running = |output: &CommandOutput| output.stdout.contains("is running on");
    cluster.wait(0, TIMEOUT, "app to start", is_running, "crm_resource -W -r app")?;
    cluster.must(0, "pcs status wait 120")?;
    let home = cluster.host_of(0, "app")?.unwrap_or(0);
    cluster.must(home, &format!("rm {APP_STATE}"))?;
    let is_restarted = |output: &CommandOutput| output.code == 0;
    cluster.wait(home, TIMEOUT, "app to restart", is_restarted, &format!("test -e {APP_STATE}"))
}

/// Adds a load balancer with three real servers and with clients, if `nft` is installed. The
/// servers run until the result is dropped.
pub(crate) fn add_balancer(cluster: &Cluster) -> Result<Vec<WebServer>, LabError> {
    if find_program("nft").is_none() {
        out("(The load balancer is left out: it needs the package nftables.)");
        return Ok(Vec::new());
    }
    let mut line = format!("pcs director create shop {SHOP} check=http:/");
    let mut servers = Vec::new();
    for (last, weight) in [(201, 1), (202, 1), (203, 2)] {
        let address = Ipv4Addr::new(172, 25, 0, last);
        ip(&format!("address add {address}/24 dev br0"))?;
        let server = WebServer::start_concurrent(SocketAddrV4::new(address, 80), "shop");
        servers.push(server.map_err(io_error("start a web server"))?);
        line.push_str(&format!(" server={address},weight={weight}"));
    }
    // The rest of the demo is still useful on a kernel that cannot balance.
    match cluster.must(0, &line) {
        Ok(_) => start_clients(SHOP.into()),
        Err(error) => out(&format!("(The load balancer is left out: {error})")),
    }
    Ok(servers)
}

/// Starts a thread that keeps a varying number of connections to `address` open for some seconds
/// each, and then requests a page on them.
pub(crate) fn start_clients(address: SocketAddr) {
    let (least, most) = OPEN_CONNECTIONS;
    std::thread::spawn(move || {
        let mut open = VecDeque::new();
        for limit in (least..most).chain((least..most).rev()).cycle() {
            open.extend(TcpStream::connect_timeout(&address, CLIENT_INTERVAL));
            for stream in open.drain(..open.len().saturating_sub(limit)) {
                // Requests fail while the user tries out faults.
                let _failed = request_page(stream);
            }
            pause(CLIENT_INTERVAL);
        }
    });
}

fn request_page(mut stream: TcpStream) -> std::io::Result<usize> {
    stream.set_read_timeout(Some(CLIENT_INTERVAL))?;
    stream.write_all(b"GET / HTTP/1.0\r\n\r\n")?;
    stream.read_to_end(&mut Vec::new())
}
