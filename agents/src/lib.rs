//! Built-in OCF agents for nodes without the distribution's agents, and support for systemd units.
//!
//! An agent runs as `systole agent ocf:heartbeat:IPaddr2 start` and reads its parameters from the
//! environment, like any OCF agent. The caller must prefer an installed agent of the same name,
//! except where [`overrides_installed`] says otherwise.
//! `systole agent systemd:nginx start` starts a unit.

mod address;
mod alert;
mod announce;
mod attribute;
mod call;
mod check;
mod child;
mod cluster_mon;
mod connections;
mod controld;
mod director;
mod dummy;
mod health;
mod ifspeed;
mod interface;
mod ipaddr2;
mod netlink;
mod ping;
mod processes;
mod realserver;
mod remote;
mod route;
mod script;
mod smart;
mod state;
mod stateful;
mod sysinfo;
pub mod systemd;
mod vrrp;

use std::ffi::OsString;
use std::process::ExitCode;

use exec::dlm::Control;
use model::OcfCode;

use Act::{Plain, WithDlm};
pub use announce::{announce_held, arp_claimant};
use call::{Call, Failure, fail};
pub use ipaddr2::AddressCache;

/// A built-in OCF agent.
#[derive(Clone, Copy, Debug)]
struct Agent {
    provider: &'static str,
    kind: &'static str,
    metadata: &'static str,
    act: Act,
}

/// The function that runs an action of an agent.
#[derive(Clone, Copy, Debug)]
enum Act {
    Plain(fn(&Call) -> Result<OcfCode, Failure>),
    /// The agent needs the program's `dlm_controld`.
    WithDlm(fn(&Call, &dyn Control) -> Result<OcfCode, Failure>),
}

/// Builds an [`Agent`] whose metadata is in `metadata/FILE.xml`.
macro_rules! agent {
    ($provider:literal, $kind:literal, $file:literal, $act:expr) => {
        Agent {
            provider: $provider,
            kind: $kind,
            metadata: include_str!(concat!("metadata/", $file, ".xml")),
            act: $act,
        }
    };
}

const AGENTS: [Agent; 21] = [
    agent!("heartbeat", "Dummy", "heartbeat-dummy", Plain(dummy::heartbeat)),
    agent!("heartbeat", "IPaddr2", "heartbeat-ipaddr2", Plain(ipaddr2::act)),
    agent!("pacemaker", "ClusterMon", "pacemaker-clustermon", Plain(cluster_mon::act)),
    agent!("pacemaker", "Dummy", "pacemaker-dummy", Plain(dummy::pacemaker)),
    agent!("pacemaker", "HealthCPU", "pacemaker-healthcpu", Plain(health::health_cpu)),
    agent!("pacemaker", "HealthIOWait", "pacemaker-healthiowait", Plain(health::waiting)),
    agent!("pacemaker", "HealthSMART", "pacemaker-healthsmart", Plain(smart::act)),
    agent!("pacemaker", "Stateful", "pacemaker-stateful", Plain(stateful::act)),
    agent!("pacemaker", "SysInfo", "pacemaker-sysinfo", Plain(sysinfo::act)),
    agent!("pacemaker", "attribute", "pacemaker-attribute", Plain(attribute::act)),
    agent!("pacemaker", "controld", "pacemaker-controld", WithDlm(controld::act)),
    agent!("pacemaker", "ifspeed", "pacemaker-ifspeed", Plain(ifspeed::act)),
    agent!("pacemaker", "ping", "pacemaker-ping", Plain(ping::act)),
    agent!("pacemaker", "remote", "pacemaker-remote", Plain(remote::act)),
    agent!("systole", "check", "systole-check", Plain(check::act)),
    agent!("systole", "connections", "systole-connections", Plain(connections::act)),
    agent!("systole", "director", "systole-director", Plain(director::act)),
    agent!("systole", "realserver", "systole-realserver", Plain(realserver::act)),
    agent!("systole", "script", "systole-script", Plain(script::act)),
    agent!("systole", "route", "systole-route", Plain(route::act)),
    agent!("systole", "vrrp", "systole-vrrp", Plain(vrrp::act)),
];

/// Returns the metadata XML of a built-in agent, or `None` if there is no such agent.
pub fn metadata(provider: &str, kind: &str) -> Option<&'static str> {
    find(provider, kind).map(|agent| agent.metadata)
}

/// Returns `true` if the built-in agent must run even where a file of its name is installed.
///
/// Pacemaker's `controld` has its node fenced when `dlm_controld` ends, which Systole's daemon
/// survives. Its `remote` has only metadata.
pub fn overrides_installed(provider: &str, kind: &str) -> bool {
    provider == "pacemaker" && matches!(kind, "controld" | "remote")
}

/// Returns the provider and name of each built-in agent.
pub fn list() -> impl Iterator<Item = (&'static str, &'static str)> {
    AGENTS.iter().map(|agent| (agent.provider, agent.kind))
}

fn find(provider: &str, kind: &str) -> Option<&'static Agent> {
    AGENTS.iter().find(|agent| agent.provider == provider && agent.kind == kind)
}

/// Runs one action of one agent: `ocf:PROVIDER:NAME ACTION`. `dlm` is the `dlm_controld` that this
/// program contains, if any.
#[allow(clippy::print_stdout, clippy::print_stderr, reason = "an agent speaks by its outputs")]
pub fn main(arguments: &[OsString], dlm: Option<&dyn Control>) -> ExitCode {
    let words: Vec<String> =
        arguments.iter().map(|word| word.to_string_lossy().into_owned()).collect();
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    if let ["announce", interface, ip, count, interval_ms] = words.as_slice() {
        return exit(announce::run_background(interface, ip, count, interval_ms));
    }
    if let [director::BALANCE_SUBCOMMAND, ..] = words.as_slice() {
        return ::director::service::main(&arguments[1..]);
    }
    if let ["alert", kind] = words.as_slice() {
        return alert::run(kind);
    }
    let [name, action] = words.as_slice() else {
        eprintln!("usage: systole agent ocf:PROVIDER:NAME|systemd:UNIT ACTION");
        return ExitCode::from(2);
    };
    if let Some(unit) = name.strip_prefix("systemd:") {
        return act_on_unit(unit, action);
    }
    let agent = match name.split(':').collect::<Vec<_>>().as_slice() {
        ["ocf", provider, kind] => find(provider, kind),
        _ => None,
    };
    let Some(agent) = agent else {
        eprintln!("Systole has no agent {name}");
        return exit(OcfCode::NotInstalled);
    };
    if matches!(*action, "meta-data" | "metadata") {
        print!("{}", agent.metadata);
        return exit(OcfCode::Ok);
    }
    let call = Call::from_environment(agent.kind, action);
    let result = match (agent.act, dlm) {
        (Plain(act), _) => act(&call),
        (WithDlm(act), Some(dlm)) => act(&call, dlm),
        (WithDlm(_), None) => {
            fail(OcfCode::NotInstalled, "this systole executable does not include dlm_controld")
        }
    };
    match result {
        Ok(code) => exit(code),
        Err(failure) => {
            eprintln!("ocf-exit-reason:{}", failure.reason);
            exit(failure.code)
        }
    }
}

#[allow(clippy::print_stderr, reason = "an agent speaks by its outputs")]
fn act_on_unit(unit: &str, action: &str) -> ExitCode {
    let runtime = match tokio::runtime::Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => {
            eprintln!("ocf-exit-reason:cannot query systemd: {error}");
            return exit(OcfCode::UnknownError);
        }
    };
    let units = systemd::Units::default();
    let (code, reason) = runtime.block_on(units.act(unit, action, |text| eprintln!("{text}")));
    if !reason.is_empty() {
        eprintln!("ocf-exit-reason:{reason}");
    }
    exit(code)
}

fn exit(code: OcfCode) -> ExitCode {
    ExitCode::from(u8::try_from(code.code()).unwrap_or(1))
}

#[cfg(test)]
mod tests {
    use super::{AGENTS, OcfCode, Plain};
    use crate::call::tests::call;

    #[test]
    fn every_agent_knows_its_actions_and_no_other() {
        for agent in AGENTS {
            let name = format!("name=\"{}\"", agent.kind);
            assert!(agent.metadata.contains(&name), "{}", agent.kind);
            let Plain(act) = agent.act else { continue };
            let unknown = act(&call(agent.kind, "dance", &[]));
            assert_eq!(unknown, Ok(OcfCode::UnimplementFeature), "{}", agent.kind);
            let nothing = [("state", "/no/such"), ("pidfile", "/no/such"), ("ip", "192.0.2.1")];
            let stopped = act(&call(agent.kind, "monitor", &nothing));
            assert_eq!(stopped, Ok(OcfCode::NotRunning), "{}", agent.kind);
        }
    }
}
