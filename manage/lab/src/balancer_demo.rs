//! The load balancing demo: two directors, two web servers and a client go through a series of
//! faults.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::time::{Duration, Instant};

use crate::cluster::{Cluster, ClusterPlan, PASSWORD};
use crate::console::{out, pause};
use crate::enter::find_program;
use crate::error::LabError;
use crate::power::PowerSwitch;
use crate::web_client::{RequestStats, WebClient, fetch_page};
use crate::{demo_content, demo_keep};

/// The virtual address to which the client connects.
const ADDRESS: SocketAddr =
    SocketAddr::new(std::net::IpAddr::V4(Ipv4Addr::new(172, 25, 0, 100)), 80);

/// The number of cluster nodes. The hosts after them are the web servers.
pub(crate) const DIRECTORS: u8 = 2;

/// The timeout of each step, after which the demo fails.
const TIMEOUT: Duration = Duration::from_secs(60);

/// The programs that the hosts need, each with its package.
const PROGRAMS: [(&str, &str); 3] =
    [("nft", "nftables"), ("python3", "python3"), ("ss", "iproute2")];

/// Runs the demo. Returns `true` if the client was still served after all faults.
pub(crate) fn run(
    program: &Path,
    directory: &Path,
    token_ms: Option<u64>,
    keep: bool,
    web_port: Option<u16>,
) -> Result<bool, LabError> {
    let missing = PROGRAMS.iter().filter(|(program, _)| find_program(program).is_none());
    let missing: Vec<_> = missing.collect();
    for (program, package) in &missing {
        out(&format!("This demo needs `{program}`: install the package {package}."));
    }
    if !missing.is_empty() {
        return Ok(false);
    }
    out(
        "Booting two directors (ser1, ser2), two web servers (ser3, ser4) and a client on one bridge ...",
    );
    let plan = ClusterPlan { nodes: 4, links: 1, token_ms, own_agents: false };
    let _power = keep.then(|| PowerSwitch::install(directory, |_| ())).transpose()?;
    let mut cluster = Cluster::boot(plan, program, directory)?;
    set_up(&cluster, token_ms)?;
    let deadline = Instant::now() + TIMEOUT;
    while fetch_page(ADDRESS).is_err() {
        if Instant::now() > deadline {
            out("The address does not answer: the demo has FAILED.");
            return Ok(false);
        }
        pause(Duration::from_millis(20));
    }
    show(&cluster, 0, "pcs director status")?;
    let home = cluster.host_of(0, "web")?.unwrap_or(0);
    let client = WebClient::start(ADDRESS);
    let began = Instant::now();
    pause(Duration::from_secs(1));
    print_summary(
        "A client sends requests continuously. Both servers respond",
        &client.stats(began),
    );

    show_faults(&mut cluster, home, &client)?;

    let seen = client.stats(began);
    let answered: usize = seen.answers.values().sum();
    let is_good = seen.answers.len() == 2 && fetch_page(ADDRESS).is_ok();
    if !is_good {
        out("The client is no longer served: the demo has FAILED.");
    }
    out(&format!(
        "\nThe client made {} requests: {} failed, and the longest time without an answer was {} ms.",
        answered + seen.failed,
        seen.failed,
        seen.longest_gap.as_millis()
    ));
    if keep && is_good {
        drop(client);
        keep_running(&mut cluster, home, web_port)?;
    }
    Ok(is_good)
}

/// Starts the web servers, and creates the cluster with its director.
fn set_up(cluster: &Cluster, token_ms: Option<u64>) -> Result<(), LabError> {
    let token = token_ms.map(|ms| format!(" totem token={ms}")).unwrap_or_default();
    serve(cluster, 2)?;
    serve(cluster, 3)?;
    for line in [
        format!("pcs host auth ser1 ser2 -u hacluster -p {PASSWORD}"),
        format!("pcs cluster setup balancer ser1 ser2{token}"),
        "pcs cluster start --all --wait".to_owned(),
    ] {
        show(cluster, 0, &line)?;
    }
    // The configuration can only be changed once there is a DC.
    let has_dc = |output: &crate::CommandOutput| output.stdout.contains(": ser");
    cluster.wait(0, TIMEOUT, "a DC", has_dc, "crmadmin -D")?;
    for line in [
        "pcs property set stonith-enabled=false".to_owned(),
        "pcs director create web 172.25.0.100:80 server=172.25.0.3 server=172.25.0.4 check=http:/ \
         interval=500ms --wait"
            .to_owned(),
    ] {
        show(cluster, 0, &line)?;
    }
    Ok(())
}

/// Kills and restarts a web server, then cuts the power of the director on the host `home`.
fn show_faults(cluster: &mut Cluster, home: usize, client: &WebClient) -> Result<(), LabError> {
    let other = 1 - home;
    let name = cluster.lab.hosts()[home].name().to_owned();
    let mut since = Instant::now();
    // End the web server with SIGKILL, because processes started by the demo inherit blocked SIGINT
    // and SIGTERM.
    cluster.must(2, "kill -9 $(cat /run/www.pid)")?;
    wait_for_status(cluster, home, "  down")?;
    pause(Duration::from_secs(1));
    print_summary("The web server of ser3 was killed and is out of rotation", &client.stats(since));
    show(cluster, other, "pcs director status")?;

    since = Instant::now();
    serve(cluster, 2)?;
    wait_for_status(cluster, home, "answers again")?;
    pause(Duration::from_secs(1));
    print_summary("The web server of ser3 is back", &client.stats(since));

    since = Instant::now();
    cluster.lab.host(&name)?.crash()?;
    let deadline = Instant::now() + TIMEOUT;
    while client.stats(since).answers.values().sum::<usize>() < 50 && Instant::now() < deadline {
        pause(Duration::from_millis(20));
    }
    print_summary(
        &format!("{name}, the active director, has lost its power"),
        &client.stats(since),
    );
    show(cluster, other, "pcs director status")?;
    Ok(())
}

/// Boots the lost director, adds fencing and more resources, and keeps the hosts running until the
/// demo is interrupted.
fn keep_running(cluster: &mut Cluster, lost: usize, port: Option<u16>) -> Result<(), LabError> {
    out("\nBooting the lost director, and adding more to look at ...");
    cluster.reboot(lost)?;
    cluster.must(lost, "pcs cluster enable --all && pcs cluster start --wait")?;
    cluster.must(lost, "pcs stonith create power fence_lab")?;
    cluster.must(lost, "pcs property set stonith-enabled=true")?;
    demo_content::start_clients(ADDRESS);
    demo_content::add_resources(cluster)?;
    demo_keep::run(cluster, DIRECTORS, port, |cluster, host| {
        if host < usize::from(DIRECTORS) { Ok(()) } else { serve(cluster, host) }
    })
}

/// Starts a web server whose page is the name of its host.
fn serve(cluster: &Cluster, host: usize) -> Result<(), LabError> {
    let name = cluster.lab.hosts()[host].name();
    cluster.must(host, &format!("mkdir -p /tmp/www && echo {name} > /tmp/www/index.html"))?;
    let line = "cd /tmp/www && (setsid python3 -m http.server 80 >/dev/null 2>&1 </dev/null & \
                echo $! > /run/www.pid)";
    cluster.must(host, line)?;
    let is_listening = |output: &crate::CommandOutput| output.stdout.contains("LISTEN");
    cluster.wait(host, TIMEOUT, "the web server", is_listening, "ss -Hltn sport = :80")
}

fn wait_for_status(cluster: &Cluster, host: usize, word: &str) -> Result<(), LabError> {
    let is_told = |output: &crate::CommandOutput| output.stdout.contains(word);
    cluster.wait(host, TIMEOUT, word.trim(), is_told, "pcs director status")
}

fn show(cluster: &Cluster, host: usize, line: &str) -> Result<(), LabError> {
    let name = cluster.lab.hosts()[host].name();
    out(&format!("\n{name}# {}", line.replace(PASSWORD, "***")));
    let output = cluster.must(host, line)?;
    let text = output.combined();
    if !text.trim().is_empty() {
        out(text.trim_end());
    }
    Ok(())
}

fn print_summary(what: &str, seen: &RequestStats) {
    let answers = seen.answers.iter().map(|(server, count)| format!("{count} by {server}"));
    let answers = answers.collect::<Vec<_>>().join(", ");
    out(&format!("\n{what}: answers {answers}; {} requests failed.", seen.failed));
}
