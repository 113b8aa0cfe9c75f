//! Compares virtual servers imported from a `keepalived.conf` with keepalived itself. After each
//! event, the same real servers must receive requests.
//!
//! Keepalived's checker does not start without IPVS, so this part of the comparison in
//! `tests/e2e/keepalived` needs hosts with their own kernels. Two hosts run the same files, first
//! under keepalived and then under Systole.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::Path;
use std::time::{Duration, Instant};

use super::keepalived::RealServer;
use super::{KernelHost, authenticate, boot_all, run_ok, traced, until};
use lab::LabError;
use lab::cluster::PASSWORD;
use lab::console::{out, pause};
use lab::web_client::fetch_page;
use lab::web_server::WebServer;

/// The test cases: a name, the virtual server's settings, and the settings of both real servers.
///
/// `@` is the case's port, `%` is the last octet of the real server's address, and `;` ends a line.
/// A real server responds to every path with its last octet.
const ROWS: [(&str, &str, &str); 12] = [
    ("no check", "", ""),
    ("TCP_CHECK", "", "TCP_CHECK {;}"),
    ("inhibit_on_failure", "", "inhibit_on_failure;TCP_CHECK {;}"),
    ("sorry_server", "sorry_server 172.25.0.203 @", "TCP_CHECK {;}"),
    ("quorum", "quorum 2;sorry_server 172.25.0.203 @", "TCP_CHECK {;}"),
    ("alpha", "alpha", "TCP_CHECK {;}"),
    ("connect_port", "", "TCP_CHECK {;connect_port 79;}"),
    ("HTTP_GET", "", "HTTP_GET {;url {;path /;status_code 200;};}"),
    ("wrong status", "", "HTTP_GET {;url {;path /;status_code 204;};}"),
    ("regex", "", "HTTP_GET {;url {;path /;regex 201;};}"),
    ("two urls", "", "HTTP_GET {;url {;path /a;};url {;path /b;regex 202;};}"),
    ("MISC_CHECK", "", "MISC_CHECK {;misc_path \"/usr/bin/test % = 201\";}"),
];

const FIRST_PORT: u16 = 81;

/// The last address octets of the two real servers and of the fallback ("sorry") server.
const SERVERS: [u8; 3] = [201, 202, 203];

/// The time for which the set of responding servers must stay unchanged to count as stable. The
/// slowest health check needs half of this.
const STABLE: Duration = Duration::from_secs(20);

/// The longest wait for the set of responding servers to become stable.
const TIMEOUT: Duration = Duration::from_secs(180);

/// The number of requests that is enough to reach every server under round robin.
const REQUESTS: usize = 4;

#[derive(Clone, Copy, Debug)]
enum Event {
    Begin,
    ServerFails(usize),
    ServerRecovers(usize),
    DirectorStops,
    DirectorStarts,
    PowerOff,
    PowerOn,
}

/// The sequence of events. The load balancer fails over while a server is down, so the new one must
/// know the servers' health.
const EVENTS: [Event; 9] = [
    Event::Begin,
    Event::ServerFails(0),
    Event::ServerFails(1),
    Event::ServerRecovers(0),
    Event::DirectorStops,
    Event::DirectorStarts,
    Event::PowerOff,
    Event::PowerOn,
    Event::ServerRecovers(1),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Program {
    Keepalived,
    Systole,
}

/// The servers that responded in each test case. The string `none` stands for a failed request.
type Responses = Vec<BTreeSet<String>>;

/// Runs all events under keepalived and under Systole.
///
/// # Errors
/// Returns an error if a host fails, or an error that lists the test cases that differ.
pub fn run_test(system: &Path, package: &Path) -> Result<(), LabError> {
    out("booting two directors");
    let mut hosts = boot_all(2, system, &lab::enter::directory())?;
    for (node, host) in hosts.iter_mut().enumerate() {
        traced::install(host, package)?;
        for (name, of) in [("keepalived", node), ("ser1", 0), ("ser2", 1)] {
            let text = configuration(of);
            run_ok(host, &format!("cat > /etc/keepalived/{name}.conf <<'END'\n{text}END\nsync"))?;
        }
    }
    let networks = SERVERS.into_iter().map(RealServer::new).collect::<Result<Vec<_>, _>>()?;
    let mut servers = networks.iter().map(listen).collect::<Result<Vec<_>, _>>()?;
    let mut expected = Vec::new();
    let mut differences = Vec::new();
    for program in [Program::Keepalived, Program::Systole] {
        for (step, event) in EVENTS.into_iter().enumerate() {
            out(&format!("  {program:?}: {event:?}"));
            match event {
                Event::ServerFails(server) => servers[server].clear(),
                Event::ServerRecovers(server) => servers[server] = listen(&networks[server])?,
                _ => change_directors(&mut hosts, program, event)?,
            }
            let responses = settle(expected.get(step));
            if program == Program::Keepalived {
                expected.push(responses);
                continue;
            }
            for (((name, ..), theirs), ours) in ROWS.iter().zip(&expected[step]).zip(&responses) {
                if theirs != ours {
                    differences.push(format!(
                        "{name}, {event:?}: keepalived {theirs:?}, Systole {ours:?}"
                    ));
                }
            }
        }
        for host in &mut hosts {
            run_ok(host, "systemctl stop keepalived")?;
        }
    }
    if !differences.is_empty() {
        return Err(LabError::Journal(differences.join("\n")));
    }
    out(&format!("{} rows agree after each of {} events", ROWS.len(), EVENTS.len()));
    Ok(())
}

fn configuration(node: usize) -> String {
    let mut text = format!(
        "vrrp_instance web {{;interface eth0;virtual_router_id 51;priority {};advert_int 1;\
         virtual_ipaddress {{;172.25.0.100/24;}};}};",
        [150, 100][node]
    );
    for (port, (_, virtual_server, real_server)) in (FIRST_PORT..).zip(ROWS) {
        let real = |number: u8| {
            format!("real_server 172.25.0.% @ {{;{real_server};}}")
                .replace('%', &number.to_string())
        };
        let block = format!(
            "virtual_server 172.25.0.100 @ {{;delay_loop 2;lb_algo rr;lb_kind DR;protocol TCP;\
             {virtual_server};{};{};}};",
            real(SERVERS[0]),
            real(SERVERS[1])
        );
        text += &block.replace('@', &port.to_string());
    }
    text.replace(';', "\n")
}

/// Starts a web server for each test case.
fn listen(server: &RealServer) -> Result<Vec<WebServer>, LabError> {
    (FIRST_PORT..).take(ROWS.len()).map(|port| server.listen(port)).collect()
}

fn change_directors(
    hosts: &mut [KernelHost],
    program: Program,
    event: Event,
) -> Result<(), LabError> {
    let (start, stop) = match program {
        Program::Keepalived => ("systemctl start keepalived", "systemctl stop keepalived"),
        Program::Systole => ("pcs cluster start --wait", "pcs cluster stop"),
    };
    match event {
        Event::Begin if program == Program::Systole => {
            authenticate(&mut hosts[0], "ser1 ser2")?;
            let import = format!(
                "cd /etc/keepalived && echo {PASSWORD} | pcs import --apply ser1=ser1.conf ser2=ser2.conf && sync"
            );
            run_ok(&mut hosts[0], &import).map(drop)
        }
        Event::Begin => hosts.iter_mut().try_for_each(|host| run_ok(host, start).map(drop)),
        Event::DirectorStops => run_ok(&mut hosts[0], stop).map(drop),
        Event::DirectorStarts => run_ok(&mut hosts[0], start).map(drop),
        Event::PowerOff => {
            hosts[0].power_off();
            Ok(())
        }
        Event::PowerOn => {
            let former = hosts[0].boot_id();
            hosts[0].switch_on()?;
            hosts[0].wait_for_boot(former.as_deref())?;
            until(&mut hosts[0], start)
        }
        Event::ServerFails(_) | Event::ServerRecovers(_) => Ok(()),
    }
}

/// Waits until the responses are stable and, if `expected` is given, equal to it. Returns the last responses.
fn settle(expected: Option<&Responses>) -> Responses {
    let began = Instant::now();
    let (mut last, mut changed) = (responses(), began);
    while began.elapsed() < TIMEOUT
        && (changed.elapsed() < STABLE || expected.is_some_and(|expected| *expected != last))
    {
        pause(Duration::from_secs(1));
        let current = responses();
        if current != last {
            (last, changed) = (current, Instant::now());
        }
    }
    last
}

fn responses() -> Responses {
    let of_row = |port| {
        let address = SocketAddr::from(([172, 25, 0, 100], port));
        (0..REQUESTS).map(|_| fetch_page(address).unwrap_or_else(|_| "none".to_owned())).collect()
    };
    (FIRST_PORT..).take(ROWS.len()).map(of_row).collect()
}
