//! Benchmarks Systole's load balancer ("director") against keepalived on the same host with the
//! same IPVS table.
//!
//! It measures the CPU time per request and how long requests fail after a real server stops. The
//! client and the real servers run in the test process, because on User-Mode Linux hosts they would
//! be the bottleneck.

use std::fs::File;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::path::Path;
use std::time::{Duration, Instant};

use nix::sched::{CloneFlags, setns, unshare};

use super::{COMMAND_TIMEOUT, KernelHost, authenticate, boot_all, run_ok, traced, until};
use lab::bench::Table;
use lab::console::{out, pause};
use lab::hosts::{ip, run};
use lab::web_client::{WebClient, fetch_page};
use lab::web_server::WebServer;
use lab::{LabError, io_error};

const ADDRESS: SocketAddr = SocketAddr::V4(SocketAddrV4::new(Ipv4Addr::new(172, 25, 0, 100), 80));

/// The number of runs for each load balancer. They alternate, so that changes in the machine's
/// speed favor neither.
const TURNS: u32 = 3;

/// The number of real server failures per run.
const LOSSES: u32 = 4;

/// The interval between health checks, and the delay before a failed check is retried.
const INTERVAL: Duration = Duration::from_secs(1);

/// The duration of each CPU time measurement.
const WINDOW: Duration = Duration::from_secs(8);

/// The number of concurrent clients.
const CLIENTS: usize = 4;

const FORM: [&str; 4] = [
    "pcs cluster setup balancer ser1",
    "pcs cluster start --wait",
    "pcs property set stonith-enabled=false",
    "pcs director create web 172.25.0.100:80 server=172.25.0.201 server=172.25.0.202 forward=dr scheduler=rr \
     backend=ipvs interval=1s timeout=1s retries=1 delay=1s --wait",
];

const CONFIGURE: &str = "\
server() { printf 'real_server %s 80 {\\n TCP_CHECK {\\n connect_timeout 1\\n retry 1\\n delay_before_retry 1\\n }\\n}\\n' $1; }
cat > /etc/keepalived/keepalived.conf <<END
vrrp_instance web {
 state MASTER
 interface eth0
 virtual_router_id 51
 priority 255
 advert_int 1
 virtual_ipaddress {
  172.25.0.100/24
 }
}
virtual_server 172.25.0.100 80 {
 delay_loop 1
 lb_algo rr
 lb_kind DR
 protocol TCP
$(server 172.25.0.201)
$(server 172.25.0.202)
}
END";

/// The name, start command and stop command of each load balancer.
const DIRECTORS: [(&str, &str, &str); 2] = [
    ("systole", "pcs cluster start --wait && pcs status wait", "pcs cluster stop --force"),
    ("keepalived", "systemctl start keepalived", "systemctl stop keepalived"),
];

/// Boots a host and measures Systole's load balancer and keepalived on it in turn.
pub fn run_test(system: &Path, package: &Path) -> Result<(), LabError> {
    out("booting a director");
    let mut hosts = boot_all(1, system, &lab::enter::directory())?;
    let host = &mut hosts[0];
    // Allow client ports in `TIME_WAIT` to be reused.
    run("sysctl", &["-qw", "net.ipv4.tcp_tw_reuse=1"])?;
    let mut servers = [RealServer::new(201)?, RealServer::new(202)?];
    traced::install(host, package)?;
    run_ok(host, CONFIGURE)?;
    authenticate(host, "ser1")?;
    for line in FORM {
        run_ok(host, line)?;
    }
    let mut table = Table::default();
    for turn in 0..TURNS {
        for (name, start, stop) in DIRECTORS {
            out(&format!("  turn {} of {TURNS}: {name}", turn + 1));
            run_ok(host, start)?;
            wait_for_both_servers()?;
            measure_cpu(host, name, &mut table)?;
            for loss in 0..LOSSES {
                // Spread the failures evenly over the check interval across all runs.
                pause(INTERVAL * (loss * TURNS + turn) / (LOSSES * TURNS));
                table.row(&format!("{name}_fails_for_ms")).add_ms(measure_outage(&mut servers[0])?);
            }
            run_ok(host, stop)?;
            until(host, "[ $(wc -l < /proc/net/ip_vs) = 3 ]")?;
        }
    }
    table.print_rows();
    Ok(())
}

/// Measures the host's total CPU time when idle and under maximum load.
fn measure_cpu(host: &KernelHost, name: &str, table: &mut Table) -> Result<(), LabError> {
    let before = host.processor_time();
    pause(WINDOW);
    let idle = host.processor_time().saturating_sub(before);
    let (began, before) = (Instant::now(), host.processor_time());
    let requests: u32 = std::thread::scope(|scope| {
        let client = || {
            let mut answered = 0;
            while began.elapsed() < WINDOW {
                answered += u32::from(fetch_page(ADDRESS).is_ok());
            }
            answered
        };
        let clients: Vec<_> = (0..CLIENTS).map(|_| scope.spawn(client)).collect();
        clients.into_iter().filter_map(|client| client.join().ok()).sum()
    });
    let used = host.processor_time().saturating_sub(before);
    if requests == 0 {
        return Err(LabError::Journal(format!("{name} passed on no request")));
    }
    let each = |time: Duration| time.as_secs_f64() * 1e6 / f64::from(requests);
    table.row(&format!("{name}_requests_a_second")).add(f64::from(requests) / WINDOW.as_secs_f64());
    table.row(&format!("{name}_idle_percent")).add(idle.div_duration_f64(WINDOW) * 100.0);
    table.row(&format!("{name}_us_a_request")).add(each(used));
    table.row(&format!("{name}_us_without_idle")).add(each(used.saturating_sub(idle)));
    Ok(())
}

/// Stops and restarts a real server, and returns how long requests failed.
fn measure_outage(server: &mut RealServer) -> Result<Duration, LabError> {
    let client = WebClient::start(ADDRESS);
    let ended = Instant::now();
    server.web = None;
    // Wait until the server has been taken out of rotation. The health check that decides this
    // starts at most two intervals after the stop.
    pause(INTERVAL * 3);
    let last = client.last_failure(ended);
    server.start()?;
    wait_for_both_servers()?;
    Ok(last.ok_or_else(|| LabError::Journal("no request has failed".to_owned()))? - ended)
}

fn wait_for_both_servers() -> Result<(), LabError> {
    let began = Instant::now();
    while began.elapsed() < COMMAND_TIMEOUT {
        if fetch_page(ADDRESS).is_ok_and(|one| fetch_page(ADDRESS).is_ok_and(|other| one != other))
        {
            return Ok(());
        }
        pause(Duration::from_millis(20));
    }
    Err(LabError::Journal("the two real servers do not answer in turn".to_owned()))
}

/// A web server in its own network namespace on the test network, set up for IPVS direct routing.
pub(super) struct RealServer {
    /// The last octet of the server's address.
    number: u8,
    network: File,
    web: Option<WebServer>,
}

impl RealServer {
    pub(super) fn new(number: u8) -> Result<Self, LabError> {
        let lab = std::process::id();
        let network = on_a_thread(|| {
            unshare(CloneFlags::CLONE_NEWNET).map_err(|e| io_error("make a network")(e.into()))?;
            ip(&format!("link add eth0 type veth peer name real{number} netns {lab}"))?;
            run(
                "sysctl",
                &["-qw", "net.ipv4.conf.all.arp_ignore=1", "net.ipv4.conf.all.arp_announce=2"],
            )?;
            ip(&format!("address add 172.25.0.{number}/24 dev eth0"))?;
            ip("address add 172.25.0.100/32 dev lo")?;
            ip("link set lo up")?;
            ip("link set eth0 up")?;
            File::open("/proc/thread-self/ns/net").map_err(io_error("keep a network"))
        })?;
        ip(&format!("link set real{number} master br0 up"))?;
        let mut server = Self { number, network, web: None };
        server.start().map(|()| server)
    }

    fn start(&mut self) -> Result<(), LabError> {
        self.web = Some(self.listen(80)?);
        Ok(())
    }

    /// Starts a web server that responds with this server's number.
    pub(super) fn listen(&self, port: u16) -> Result<WebServer, LabError> {
        on_a_thread(|| {
            let entered = setns(&self.network, CloneFlags::CLONE_NEWNET);
            entered.map_err(|e| io_error("enter a network")(e.into()))?;
            let every = SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, port);
            WebServer::start(every, &self.number.to_string())
                .map_err(io_error("start a web server"))
        })
    }
}

/// Runs `work` on a temporary thread, so that it can switch network namespaces.
fn on_a_thread<T: Send>(work: impl FnOnce() -> Result<T, LabError> + Send) -> Result<T, LabError> {
    let ended = std::thread::scope(|scope| scope.spawn(work).join());
    ended.unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}
