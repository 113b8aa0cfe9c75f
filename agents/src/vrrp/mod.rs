//! The `vrrp` agent, which implements the priorities, preemption and notify scripts of a keepalived
//! instance.
//!
//! The agent sends no VRRP packets. It runs as a promotable clone and is promoted on the node that
//! runs the address group. Each node publishes a score as a node attribute, which a location rule
//! of that group uses.

mod election;
mod notify;
mod startup;

use std::net::IpAddr;
use std::process::{Command, Stdio};
use std::time::Duration;

use model::OcfCode;
use nix::time::{ClockId, clock_gettime};

use crate::call::{Call, Failure, fail, with_context};
use crate::state::State;
use election::{EffectivePriority, InstanceState, Preemption, Reading, Tracked, VrrpState};
use startup::{Peers, Values};

/// Runs an action of `ocf:systole:vrrp`.
pub(crate) fn act(call: &Call) -> Result<OcfCode, Failure> {
    let state = State::of(call, "state", "/run/systole-vrrp", "");
    let mut memory: InstanceState = serde_json::from_str(&state.read()).unwrap_or_default();
    let role = if memory.is_promoted { OcfCode::RunningPromoted } else { OcfCode::Ok };
    match call.action.as_str() {
        "monitor" | "status" | "promote" | "demote" if !state.exists() => Ok(OcfCode::NotRunning),
        "monitor" | "status" if call.is_probe() => Ok(role),
        "monitor" | "status" => advance(call, &state, memory).map(|()| role),
        "start" | "promote" => {
            state.check()?;
            memory.is_promoted = call.action == "promote";
            memory.starting_since_ms = if memory.is_promoted { None } else { Some(now_ms()?) };
            advance(call, &state, memory).map(|()| OcfCode::Ok)
        }
        // Do not run the notify scripts on demote. The next action runs them, so that a master that
        // is being stopped does not report BACKUP first.
        "demote" => {
            memory.demote();
            store(&state, memory)?;
            remove_master_attribute(call)?;
            Ok(OcfCode::Ok)
        }
        "stop" => {
            if state.exists() {
                state.remove()?;
                let priority = standing(call).map_or(0, |standing| standing.priority);
                notify::announce(call, VrrpState::Stop, priority);
            }
            remove_master_attribute(call)?;
            if let Some(attribute) = call.parameter("attribute") {
                call.remove_attribute(attribute)?;
                call.remove_attribute(&offer_attribute(attribute))?;
            }
            Ok(OcfCode::Ok)
        }
        "reload-agent" => Ok(OcfCode::Ok),
        "validate-all" => {
            state.check()?;
            preemption(call)?;
            let priority = standing(call)?.priority;
            for state in [VrrpState::Backup, VrrpState::Master, VrrpState::Fault, VrrpState::Stop] {
                notify::commands(call, state, priority)?;
            }
            Ok(OcfCode::Ok)
        }
        _ => Ok(OcfCode::UnimplementFeature),
    }
}

/// Updates the VRRP instance: reads the tracked checks and files, publishes the location score as a
/// node attribute, and runs the notify scripts for any state change.
fn advance(call: &Call, state: &State, mut memory: InstanceState) -> Result<(), Failure> {
    if let Some(since) = memory.starting_since_ms
        && startup::awaits_checks(now_ms()?.saturating_sub(since))
        && !checks_have_started(call)?
    {
        return store(state, memory);
    }
    let standing = standing(call)?;
    // Report no state change while a demoted master still has the address. After a network
    // partition, the cluster can demote one of two masters before it decides where the addresses
    // run.
    let is_still_master = memory.is_leaving_master() && has_address(call)?;
    let transitions = if is_still_master { Vec::new() } else { memory.transitions(standing) };
    let announce = || {
        for next in &transitions {
            notify::announce(call, *next, standing.priority);
        }
    };
    // A node that has just become a backup runs its notify script first, because the script must
    // run before the node can receive the addresses. In all other cases the score is published
    // first, because that is more urgent.
    let is_new_backup = transitions == [VrrpState::Backup];
    if is_new_backup {
        announce();
    }
    let published = publish(call, &mut memory, standing);
    store(state, memory)?;
    if !is_new_backup {
        announce();
    }
    published
}

fn publish(
    call: &Call,
    memory: &mut InstanceState,
    standing: EffectivePriority,
) -> Result<(), Failure> {
    let Some(attribute) = call.parameter("attribute") else {
        memory.starting_since_ms = None;
        return Ok(());
    };
    let now = now_ms()?;
    let Some(since) = memory.starting_since_ms else {
        return publish_score(call, attribute, memory, standing, now);
    };
    let offer = offer_attribute(attribute);
    // Read the priorities of starting nodes (offers) before the scores. A node removes its offer
    // only after publishing its score, so this order cannot miss a node.
    let peers = Peers {
        offers: on_other_nodes(call, &offer)?,
        scores: on_other_nodes(call, attribute)?,
        expected: call
            .meta("clone_max")
            .and_then(|n| n.parse::<usize>().ok()?.checked_sub(1))
            .unwrap_or(0),
    };
    if !standing.has_fault && !peers.may_publish(standing.priority, now.saturating_sub(since)) {
        return call.refresh_attribute(&offer, &standing.priority.to_string());
    }
    publish_score(call, attribute, memory, standing, now)?;
    memory.starting_since_ms = None;
    call.remove_attribute(&offer)
}

fn publish_score(
    call: &Call,
    attribute: &str,
    memory: &mut InstanceState,
    standing: EffectivePriority,
    now_ms: u64,
) -> Result<(), Failure> {
    let preemption = preemption(call)?;
    let mut master = None;
    if let Some(name) = master_attribute(call) {
        if memory.is_promoted {
            call.refresh_attribute(&name, &standing.priority.to_string())?;
        } else if preemption != Preemption::AtOnce {
            let priorities = on_other_nodes(call, &name)?.into_values().flatten();
            master = priorities.filter_map(|priority| u8::try_from(priority).ok()).max();
        }
    }
    let score = memory.score(standing, preemption, master, now_ms);
    call.refresh_attribute(attribute, &score.map_or("-INFINITY".to_owned(), |s| s.to_string()))
}

/// Returns `true` if the `address` parameter is assigned on this node. `lo` is ignored, because a
/// real server may also have the address there.
fn has_address(call: &Call) -> Result<bool, Failure> {
    let Some(wanted) = call.parameter("address").and_then(|ip| ip.parse::<IpAddr>().ok()) else {
        return Ok(false);
    };
    let all =
        with_context(crate::interface::addresses(), || "addresses cannot be listed".to_owned())?;
    Ok(all.iter().any(|found| found.ip == wanted && found.interface != "lo"))
}

fn store(state: &State, memory: InstanceState) -> Result<(), Failure> {
    state.replace(&with_context(serde_json::to_string(&memory), || {
        "the state cannot be stored".into()
    })?)
}

fn now_ms() -> Result<u64, Failure> {
    let now = with_context(clock_gettime(ClockId::CLOCK_MONOTONIC), || {
        "the clock cannot be read".into()
    })?;
    Ok(milliseconds(now.into()))
}

/// Returns the name of the attribute that holds a node's priority until the node publishes its
/// first score.
fn offer_attribute(score_attribute: &str) -> String {
    format!("{score_attribute}-offer")
}

fn milliseconds(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

/// Returns the name of the attribute that holds the master's priority. Returns `None` unless
/// `nopreempt` or `preempt_delay` is set.
fn master_attribute(call: &Call) -> Option<String> {
    call.parameter("nopreempt").or(call.parameter("preempt_delay"))?;
    Some(format!("{}-master", call.parameter("attribute")?))
}

fn remove_master_attribute(call: &Call) -> Result<(), Failure> {
    master_attribute(call).map_or(Ok(()), |name| call.remove_attribute(&name))
}

/// Returns the values of a node attribute on all other nodes that have it.
fn on_other_nodes(call: &Call, attribute: &str) -> Result<Values, Failure> {
    let mut query = Command::new("attrd_updater");
    query.args(["-Q", "-A", "-n", attribute]).stdin(Stdio::null());
    let output = with_context(query.output(), || "attrd_updater cannot be run".to_owned())?;
    let text = String::from_utf8_lossy(&output.stdout);
    let entry = |line: &str| {
        let (node, value) = line.split_once(" host=\"")?.1.split_once("\" value=")?;
        let value = value.trim_matches('"');
        (node != call.node() && !value.is_empty()).then(|| (node.to_owned(), value.parse().ok()))
    };
    Ok(text.lines().filter_map(entry).collect())
}

/// Returns `true` if each tracked check has a result on this node.
fn checks_have_started(call: &Call) -> Result<bool, Failure> {
    let words = call.node_words("track")?;
    let mut ids = words.iter().filter_map(|word| Some(split_tracked(word)?.0));
    Ok(ids.all(crate::check::has_result))
}

fn preemption(call: &Call) -> Result<Preemption, Failure> {
    let Ok(delay) = Duration::try_from_secs_f64(call.node_number("preempt_delay", 0.0)?) else {
        return fail(OcfCode::NotConfigured, "parameter preempt_delay must be a number of seconds");
    };
    Ok(match call.node_flag("nopreempt")? {
        true => Preemption::Never,
        false if delay.is_zero() => Preemption::AtOnce,
        false => Preemption::AfterMs(milliseconds(delay)),
    })
}

fn standing(call: &Call) -> Result<EffectivePriority, Failure> {
    let mut tracked = Vec::new();
    for word in call.node_words("track")? {
        tracked.push(read(&word, |id| Reading::Check { passes: crate::check::passes(id) })?);
    }
    for word in call.node_words("track_file")? {
        let value = |path: &str| State::at(path).read().split_whitespace().next()?.parse().ok();
        tracked.push(read(&word, |path| Reading::File { value: value(path).unwrap_or(0) })?);
    }
    Ok(EffectivePriority::of(call.node_number("priority", 100)?, &tracked))
}

/// Splits `SUBJECT:WEIGHT[:reverse]` into its three parts.
fn split_tracked(word: &str) -> Option<(&str, i32, bool)> {
    let plain = word.strip_suffix(":reverse");
    let (subject, weight) = plain.unwrap_or(word).rsplit_once(':')?;
    Some((subject, weight.parse().ok()?, plain.is_some()))
}

/// Parses an entry of `track` or `track_file` and obtains its current value from `reading`.
fn read(word: &str, reading: impl Fn(&str) -> Reading) -> Result<Tracked, Failure> {
    match split_tracked(word) {
        Some((subject, weight, is_reversed)) => {
            Ok(Tracked { reading: reading(subject), weight: weight.into(), is_reversed })
        }
        None => fail(OcfCode::NotConfigured, format!("'{word}' has no weight: write {word}:0")),
    }
}
