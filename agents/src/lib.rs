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

use model::OcfCode;

pub use announce::{announce_held, arp_claimant};
use call::{Call, Failure};
pub use ipaddr2::AddressCache;

/// A built-in OCF agent.
#[derive(Clone, Copy, Debug)]
struct Agent {
    provider: &'static str,
    kind: &'static str,
    metadata: &'static str,
    act: fn(&Call) -> Result<OcfCode, Failure>,
}

const AGENTS: [Agent; 21] = [
    Agent {
        provider: "heartbeat",
        kind: "Dummy",
        metadata: include_str!("metadata/heartbeat-dummy.xml"),
        act: dummy::heartbeat,
    },
    Agent {
        provider: "heartbeat",
        kind: "IPaddr2",
        metadata: include_str!("metadata/heartbeat-ipaddr2.xml"),
        act: ipaddr2::act,
    },
    Agent {
        provider: "pacemaker",
        kind: "ClusterMon",
        metadata: include_str!("metadata/pacemaker-clustermon.xml"),
        act: cluster_mon::act,
    },
    Agent {
        provider: "pacemaker",
        kind: "Dummy",
        metadata: include_str!("metadata/pacemaker-dummy.xml"),
        act: dummy::pacemaker,
    },
    Agent {
        provider: "pacemaker",
        kind: "HealthCPU",
        metadata: include_str!("metadata/pacemaker-healthcpu.xml"),
        act: health::health_cpu,
    },
    Agent {
        provider: "pacemaker",
        kind: "HealthIOWait",
        metadata: include_str!("metadata/pacemaker-healthiowait.xml"),
        act: health::waiting,
    },
    Agent {
        provider: "pacemaker",
        kind: "HealthSMART",
        metadata: include_str!("metadata/pacemaker-healthsmart.xml"),
        act: smart::act,
    },
    Agent {
        provider: "pacemaker",
        kind: "Stateful",
        metadata: include_str!("metadata/pacemaker-stateful.xml"),
        act: stateful::act,
    },
    Agent {
        provider: "pacemaker",
        kind: "SysInfo",
        metadata: include_str!("metadata/pacemaker-sysinfo.xml"),
        act: sysinfo::act,
    },
    Agent {
        provider: "pacemaker",
        kind: "attribute",
        metadata: include_str!("metadata/pacemaker-attribute.xml"),
        act: attribute::act,
    },
    Agent {
        provider: "pacemaker",
        kind: "controld",
        metadata: include_str!("metadata/pacemaker-controld.xml"),
        act: controld::act,
    },
    Agent {
        provider: "pacemaker",
        kind: "ifspeed",
        metadata: include_str!("metadata/pacemaker-ifspeed.xml"),
        act: ifspeed::act,
    },
    Agent {
        provider: "pacemaker",
        kind: "ping",
        metadata: include_str!("metadata/pacemaker-ping.xml"),
        act: ping::act,
    },
    Agent {
        provider: "pacemaker",
        kind: "remote",
        metadata: include_str!("metadata/pacemaker-remote.xml"),
        act: remote::act,
    },
    Agent {
        provider: "systole",
        kind: "check",
        metadata: include_str!("metadata/systole-check.xml"),
        act: check::act,
    },
    Agent {
        provider: "systole",
        kind: "connections",
        metadata: include_str!("metadata/systole-connections.xml"),
        act: connections::act,
    },
    Agent {
        provider: "systole",
        kind: "director",
        metadata: include_str!("metadata/systole-director.xml"),
        act: director::act,
    },
    Agent {
        provider: "systole",
        kind: "realserver",
        metadata: include_str!("metadata/systole-realserver.xml"),
        act: realserver::act,
    },
    Agent {
        provider: "systole",
        kind: "script",
        metadata: include_str!("metadata/systole-script.xml"),
        act: script::act,
    },
    Agent {
        provider: "systole",
        kind: "route",
        metadata: include_str!("metadata/systole-route.xml"),
        act: route::act,
    },
    Agent {
        provider: "systole",
        kind: "vrrp",
        metadata: include_str!("metadata/systole-vrrp.xml"),
        act: vrrp::act,
    },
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

/// Runs one action of one agent: `ocf:PROVIDER:NAME ACTION`.
#[allow(clippy::print_stdout, clippy::print_stderr, reason = "an agent speaks by its outputs")]
pub fn main(arguments: &[OsString]) -> ExitCode {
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
    match (agent.act)(&call) {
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
            eprintln!("ocf-exit-reason:systemd cannot be asked: {error}");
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
    use super::{AGENTS, OcfCode};
    use crate::call::tests::call;

    #[test]
    fn every_agent_knows_its_actions_and_no_other() {
        for agent in AGENTS {
            let name = format!("name=\"{}\"", agent.kind);
            assert!(agent.metadata.contains(&name), "{}", agent.kind);
            let unknown = (agent.act)(&call(agent.kind, "dance", &[]));
            assert_eq!(unknown, Ok(OcfCode::UnimplementFeature), "{}", agent.kind);
            let nothing = [("state", "/no/such"), ("pidfile", "/no/such"), ("ip", "192.0.2.1")];
            let stopped = (agent.act)(&call(agent.kind, "monitor", &nothing));
            assert_eq!(stopped, Ok(OcfCode::NotRunning), "{}", agent.kind);
        }
    }
}
