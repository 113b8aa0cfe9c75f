//! The demo, which sets up a real cluster on lab hosts, injects a fault and shows the recovery.

use std::net::Ipv4Addr;
use std::path::Path;
use std::process::{ExitCode, Stdio};
use std::time::{Duration, Instant};

use crate::cluster::{Cluster, ClusterPlan, CommandOutput, PASSWORD};
use crate::console::{out, own_arguments, pause, report_error, run_in_lab, run_in_lab_with};
use crate::demo_events::Watchers;
use crate::demo_tunnel::Entrance;
use crate::error::{LabError, io_error};
use crate::hosts::Host;
use crate::power::PowerSwitch;
use crate::probe::{Outage, Prober};
use crate::{balancer_demo, demo_content, demo_keep, enter};

/// The floating address that the client probes.
const ADDRESS: Ipv4Addr = Ipv4Addr::new(172, 25, 0, 100);

/// The timeout of each step, after which the demo fails. It is generous because a busy machine is
/// slow.
const TIMEOUT: Duration = Duration::from_secs(120);

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Fault {
    /// Power loss: its links go down and all its processes end at once
    Crash,
    /// Its links go down
    Cut,
    /// It stands still, as a paused virtual machine does
    Pause,
    /// Only its node daemon is killed; nothing else may notice
    Daemon,
}

/// The options of `systole demo`.
#[derive(Clone, Debug, clap::Args)]
pub struct Options {
    /// Hosts in the cluster, 2 to 8
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = clap::value_parser!(u8).range(2..=8))]
    nodes: u8,
    /// The fault to inject on the host that holds the address
    #[arg(long, value_enum, default_value_t = Fault::Crash)]
    fault: Fault,
    /// Leave the cluster up at the end, and print the address of its web page
    #[arg(long)]
    keep: bool,
    /// Show a load balancer instead: a web server ends and comes back, then a director is lost
    #[arg(long)]
    balancer: bool,
    /// With --keep, only boot the hosts, so that you can follow the tutorial on them
    #[arg(long, requires = "keep", conflicts_with_all = ["balancer", "fault"])]
    empty: bool,
    /// The loopback port on which the process outside the lab accepts browsers
    #[arg(long, hide = true)]
    web_port: Option<u16>,
}

/// Runs the demo: `systole demo`.
pub fn main(options: &Options) -> ExitCode {
    let mut arguments = own_arguments();
    if !options.keep || options.empty || enter::is_inside() {
        return run_in_lab(&arguments, false, || inside(options));
    }
    let nodes = if options.balancer { balancer_demo::DIRECTORS } else { options.nodes };
    let entrance = match Entrance::bind(nodes) {
        Ok(entrance) => entrance,
        Err(error) => return report_error(&format!("cannot listen on loopback: {error}")),
    };
    arguments.push(format!("--web-port={}", entrance.port).into());
    run_in_lab_with(&arguments, false, |lab| entrance.serve(lab), || inside(options))
}

fn inside(options: &Options) -> Result<bool, LabError> {
    end_on_interrupt();
    let program = std::env::current_exe().map_err(io_error("find this program"))?;
    let directory = enter::directory();

    if options.empty {
        let plan =
            ClusterPlan { nodes: options.nodes, links: 1, token_ms: None, own_agents: false };
        let _power = PowerSwitch::install(&directory, |_| ())?;
        let mut cluster = Cluster::boot(plan, &program, &directory)?;
        out(&format!(
            "The hosts {} are up, with the password '{PASSWORD}' for hacluster.",
            cluster.names()
        ));
        return demo_keep::run(&mut cluster, options.nodes, None, |_, _| Ok(())).map(|()| true);
    }
    let real_time = can_have_real_time();
    let token_ms = real_time.then_some(1000);
    match token_ms {
        Some(ms) => out(&format!(
            "This user may have real-time scheduling, so corosync.conf gets `token: {ms}`: a node that \
             is silent for {ms} ms is lost."
        )),
        None => out(
            "This user may not have real-time scheduling, so `token` keeps its default: a node that is \
             silent for 3 s is lost.",
        ),
    }
    if options.balancer {
        return balancer_demo::run(&program, &directory, token_ms, options.keep, options.web_port);
    }
    out(&format!("Booting {} hosts and a client on one bridge ...", options.nodes));
    let plan = ClusterPlan { nodes: options.nodes, links: 1, token_ms, own_agents: false };
    let _power = PowerSwitch::install(&directory, |_| ())?;
    let cluster = Cluster::boot(plan, &program, &directory)?;
    let mut show = Show { cluster, failed: false };
    tutorial(&mut show, token_ms)?;
    let good = fault(&mut show, options, &program)?;
    if options.keep && good {
        keep(&mut show.cluster, options)?;
    }
    Ok(good)
}

struct Show {
    cluster: Cluster,
    failed: bool,
}

impl Show {
    /// Runs a command on a host, prints it with its output, and records whether it failed.
    fn type_on(&mut self, number: usize, line: &str) -> Result<CommandOutput, LabError> {
        let host = self.cluster.lab.hosts()[number].name().to_owned();
        out(&format!("\n{host}# {}", line.replace(PASSWORD, "***")));
        let output = self.cluster.run(number, line)?;
        let text = output.combined();
        if !text.trim().is_empty() {
            out(text.trim_end());
        }
        if output.code != 0 {
            out(&format!("(exit status {})", output.code));
            self.failed = true;
        }
        Ok(output)
    }
}

/// Sets up the demo cluster with the `pcs` commands that Pacemaker tutorials use.
fn tutorial(show: &mut Show, token_ms: Option<u64>) -> Result<(), LabError> {
    let names = show.cluster.names();
    let token = token_ms.map(|ms| format!(" totem token={ms}")).unwrap_or_default();
    show.type_on(0, &format!("pcs host auth {names} -u hacluster -p {PASSWORD}"))?;
    show.type_on(0, &format!("pcs cluster setup mycluster {names}{token}"))?;
    let began = Instant::now();
    show.type_on(0, "pcs cluster start --all")?;
    let count = show.cluster.lab.hosts().len();
    show.cluster.wait_online(0, count, TIMEOUT)?;
    out(&format!("All {count} nodes are online after {:.2} s.", began.elapsed().as_secs_f64()));
    show.type_on(0, "pcs cluster enable --all")?;
    // `fence_lab` is the lab's fence device, which cuts a host's power.
    show.type_on(0, "pcs stonith create power fence_lab")?;
    show.type_on(0, "pcs cluster status")?;
    show.type_on(0, "corosync-cfgtool -s")?;
    show.type_on(0, "pcs status corosync")?;
    // The stickiness keeps the address in place when the lost host returns.
    show.type_on(
        0,
        &format!(
            "pcs resource create ClusterIP ocf:heartbeat:IPaddr2 ip={ADDRESS} op monitor interval=30s meta \
             resource-stickiness=1"
        ),
    )?;
    if can_run_anything() {
        show.type_on(
            0,
            "pcs resource create web ocf:heartbeat:anything binfile=/bin/sleep cmdline_options=86400",
        )?;
        show.type_on(0, "pcs resource group add webgroup ClusterIP web")?;
    } else {
        out(
            "\n(`ocf:heartbeat:anything` is left out: it needs the resource-agents package, and a user \
             who may change to others for `su`; install uidmap and give this user a range in \
             /etc/subuid, or run as root.)",
        );
    }
    // Wait for the resources to start, without printing this command. Its result is ignored,
    // because the status below shows any failure.
    let _waited = show.cluster.run(0, "pcs status wait 20")?;
    show.type_on(0, "pcs status")?;
    Ok(())
}

/// Returns `true` if the `anything` agent is installed and the lab runs as root, which the agent's
/// `su` requires.
fn can_run_anything() -> bool {
    Path::new("/usr/lib/ocf/resource.d/heartbeat/anything").exists() && enter::is_inside_as_root()
}

impl Fault {
    fn describe(self, name: &str) -> String {
        match self {
            Self::Crash => format!("power loss of {name}"),
            Self::Cut => format!("the cable of {name} is pulled"),
            Self::Pause => format!("{name} stands still"),
            Self::Daemon => format!("kill -9 of the node daemon on {name}"),
        }
    }

    /// Causes the fault on `host`, and returns the time at which it took effect. On a busy machine
    /// the injection takes a while, during which the old holder still answers.
    fn inject(self, host: &mut Host, program: &Path) -> Result<Instant, LabError> {
        match self {
            Self::Crash => host.crash_and(Instant::now),
            Self::Cut => host.cut(0).map(|()| Instant::now()),
            Self::Pause => host.pause().map(|()| Instant::now()),
            Self::Daemon => {
                host.kill(&format!("{} node", program.display())).map(|_| Instant::now())
            }
        }
    }
}

fn fault(show: &mut Show, options: &Options, program: &Path) -> Result<bool, LabError> {
    let holder = show.cluster.host_of(0, "ClusterIP")?.ok_or_else(|| LabError::Command {
        command: "crm_resource -W -r ClusterIP".to_owned(),
        reason: "the address runs nowhere".to_owned(),
    })?;
    let count = show.cluster.lab.hosts().len();
    let observer = (holder + 1) % count;
    let dc = show.cluster.dc(observer)?;
    let name = show.cluster.lab.hosts()[holder].name().to_owned();
    let dc_name = dc.map_or("nobody", |dc| show.cluster.lab.hosts()[dc].name()).to_owned();

    let prober = Prober::start(ADDRESS)
        .map_err(|source| LabError::Io { what: "probe the address".to_owned(), source })?;
    let before = Instant::now();
    if prober.wait_for_answer(before, Duration::from_secs(5)).is_none() {
        out("The address does not answer the client even before the fault.");
        return Ok(false);
    }
    if options.fault == Fault::Cut && count == 2 {
        // Delay the fencing of the node that stays connected. Both nodes will try to fence each
        // other, and the one that clients can reach must win.
        let winner = show.cluster.lab.hosts()[observer].name().to_owned();
        let line = format!("pcs stonith update power pcmk_delay_base='{winner}:5s'");
        show.type_on(observer, &line)?;
    }
    let watchers = Watchers::start(&show.cluster, holder)?;
    pause(Duration::from_millis(300));
    out(&format!(
        "\nA client asks {ADDRESS} every 10 ms. {name} holds it; {dc_name} is DC. Now: {}.\n",
        options.fault.describe(&name)
    ));
    let fault = Instant::now();
    watchers.begin(fault);
    let injected = options.fault.inject(show.cluster.lab.host(&name)?, program)?;
    if options.fault == Fault::Daemon {
        return daemon_fault(show, &prober, &watchers, fault, holder);
    }
    let answered = prober.wait_for_answer(injected + Duration::from_millis(100), TIMEOUT);
    let Some(answered) = answered else {
        out(&format!("No answer within {} s: the demo has FAILED.", TIMEOUT.as_secs()));
        return Ok(false);
    };
    watchers.note(answered, "client", &format!("{ADDRESS} answers again"));
    pause(Duration::from_millis(700));
    let outage = prober.outage(fault);
    bring_back(show, options.fault, holder, fault)?;
    let home = show.cluster.host_of(observer, "ClusterIP")?;
    let new_dc = show.cluster.dc(observer)?;
    watchers.stop();
    show.type_on(observer, "pcs resource explain ClusterIP")?;
    let host = |number: Option<usize>| {
        number.map_or("nowhere", |n| show.cluster.lab.hosts()[n].name()).to_owned()
    };
    summary(outage, &dc_name, &host(new_dc), &name, &host(home));
    let good = outage.is_some() && home.is_some() && home != Some(holder) && !show.failed;
    if !good {
        out("Some checks did not pass: the demo has FAILED.");
    }
    Ok(good)
}

fn bring_back(
    show: &mut Show,
    fault: Fault,
    holder: usize,
    began: Instant,
) -> Result<(), LabError> {
    let count = show.cluster.lab.hosts().len();
    let observer = (holder + 1) % count;
    let name = show.cluster.lab.hosts()[holder].name().to_owned();
    if !show.cluster.lab.host(&name)?.is_up() {
        out(&format!("\nPower is back: {name} boots."));
        show.cluster.reboot(holder)?;
    } else if fault == Fault::Cut {
        out(&format!("\nThe cable of {name} is back."));
        show.cluster.lab.host(&name)?.reconnect(0)?;
    } else if fault == Fault::Pause {
        pause(Duration::from_secs(10).saturating_sub(began.elapsed()));
        out(&format!("\n{name} goes on."));
        show.cluster.lab.host(&name)?.resume()?;
    }
    let back = Instant::now();
    show.cluster.wait_online(observer, count, Duration::from_secs(60))?;
    out(&format!("{name} is online again after {:.2} s.", back.elapsed().as_secs_f64()));
    show.type_on(observer, "pcs status")?;
    Ok(())
}

fn daemon_fault(
    show: &mut Show,
    prober: &Prober,
    watchers: &Watchers,
    fault: Instant,
    holder: usize,
) -> Result<bool, LabError> {
    pause(Duration::from_secs(5));
    watchers.stop();
    let count = show.cluster.lab.hosts().len();
    let observer = (holder + 1) % count;
    show.cluster.wait_online(observer, count, Duration::from_secs(10))?;
    let home = show.cluster.host_of(observer, "ClusterIP")?;
    let gap = prober.outage(fault).map_or(Duration::ZERO, |outage| outage.length);
    let name = show.cluster.lab.hosts()[holder].name();
    out(&format!("\nSummary\n  longest time between two answers   {} ms", gap.as_millis()));
    let stayed = home == Some(holder);
    let where_now = if stayed { "still on" } else { "NOT on" };
    out(&format!("  the address                        {where_now} {name}"));
    let good = stayed && gap < Duration::from_millis(200) && prober.is_answering() && !show.failed;
    out(if good { "  no outage and no move" } else { "  the demo has FAILED" });
    Ok(good)
}

fn summary(outage: Option<Outage>, old_dc: &str, new_dc: &str, from: &str, to: &str) {
    out("\nSummary");
    if let Some(outage) = outage {
        out(&format!("  outage, as the client saw it   {} ms", outage.length.as_millis()));
    }
    let dc = if old_dc == new_dc {
        format!("{old_dc}, before and after")
    } else {
        format!("{old_dc} before, {new_dc} now")
    };
    out(&format!("  DC                             {dc}"));
    out(&format!("  ClusterIP moved                from {from} to {to}"));
}

/// Adds more resources to the cluster, and keeps it running until the demo is interrupted.
fn keep(cluster: &mut Cluster, options: &Options) -> Result<(), LabError> {
    out("\nAdding more to look at: a database, a load balancer, constraints and a failure ...");
    if !can_run_anything() {
        cluster.must(0, "pcs resource create web ocf:pacemaker:Dummy")?;
        cluster.must(0, "pcs resource group add webgroup ClusterIP web")?;
    }
    let _servers = demo_content::add_balancer(cluster)?;
    demo_content::add_resources(cluster)?;
    demo_keep::run(cluster, options.nodes, options.web_port, |_, _| Ok(()))
}

/// Exits the demo on Ctrl-C. The hosts terminate with it, and the outer process removes their
/// disks.
#[allow(clippy::exit, reason = "the main thread may be waiting for a command on a host")]
fn end_on_interrupt() {
    use nix::sys::signal::{SigSet, Signal};
    let mut set = SigSet::empty();
    set.add(Signal::SIGINT);
    set.add(Signal::SIGTERM);
    if set.thread_block().is_ok() {
        std::thread::spawn(move || {
            if set.wait().is_ok() {
                out("\nInterrupted: everything is cleaned up.");
                std::process::exit(130);
            }
        });
    }
}

/// Returns `true` if this user may use real-time scheduling, which the node daemon requests for its
/// heartbeat thread.
fn can_have_real_time() -> bool {
    enter::find_program("chrt").is_some_and(|chrt| {
        std::process::Command::new(chrt)
            .args(["--rr", "1", "true"])
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .status()
            .is_ok_and(|status| status.success())
    })
}
