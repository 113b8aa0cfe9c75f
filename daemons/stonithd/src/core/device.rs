//! Interprets the `pcmk_*` parameters of a fence device and builds the input of its agent.

use std::collections::BTreeSet;

use model::Interval;
use pengine::FenceDevice;
use serde::{Deserialize, Serialize};

use super::request::Action;

/// The agent parameters that can name the target, in order of preference.
const HOST_ARGUMENTS: [&str; 2] = ["port", "plug"];

/// The default number of attempts of an action.
const ATTEMPTS: u32 = 2;

/// The pause between two attempts.
pub(crate) const RETRY_PAUSE_MS: u64 = 1_000;

/// The properties of a fence agent, taken from its metadata.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AgentTraits {
    /// The parameter that names the target (`port` or `plug`), or `None` if the agent has neither.
    pub host_argument: Option<String>,
    /// The supported actions.
    pub actions: BTreeSet<String>,
    /// `true` if a node must be unfenced with this agent before it can run resources.
    pub unfences: bool,
    /// `true` if the `on` action must run on the target itself.
    pub on_target: bool,
    /// The parameters whose values are secret.
    #[serde(default)]
    pub private: BTreeSet<String>,
}

impl AgentTraits {
    /// Returns `true` if the metadata lists actions, and this action is not among them.
    fn lacks(&self, action: &str) -> bool {
        !self.actions.is_empty() && !self.actions.contains(action)
    }

    /// Parses an agent's metadata.
    ///
    /// # Errors
    /// Returns an error if the metadata is not valid XML.
    pub fn read(metadata: &str) -> Result<Self, cib::ParseError> {
        let root = cib::parse(metadata.trim_start())?;
        let is_set = |value: Option<&str>| value.is_some_and(model::is_true);
        let named = |kind: &str, name: &str| {
            root.descendants().any(|one| one.name() == kind && one.get("name") == Some(name))
        };
        let actions = root.descendants().filter(|one| one.name() == "action");
        let on =
            root.descendants().find(|one| one.name() == "action" && one.get("name") == Some("on"));
        Ok(Self {
            host_argument: HOST_ARGUMENTS
                .into_iter()
                .find(|name| named("parameter", name))
                .map(str::to_owned),
            actions: actions.filter_map(|one| one.get("name")).map(str::to_owned).collect(),
            unfences: on
                .is_some_and(|on| is_set(on.get("automatic")) || is_set(on.get("required"))),
            on_target: on.is_some_and(|on| is_set(on.get("on_target"))),
            private: cib::secrets::declared(&root),
        })
    }
}

/// The method that determines which nodes a device can fence (`pcmk_host_check`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HostCheck {
    /// The nodes are listed in `pcmk_host_list` or `pcmk_host_map`.
    StaticList,
    /// The agent's `list` action returns the nodes.
    DynamicList,
    /// The agent's `status` action is run for the target.
    Status,
    /// The device can fence any node.
    Any,
}

fn get<'a>(device: &'a FenceDevice, name: &str) -> Option<&'a str> {
    device.parameters.get(name).map(String::as_str).filter(|value| !value.is_empty())
}

pub(super) fn parse_duration_ms(text: &str) -> Option<u64> {
    text.trim().parse().ok().map(|Interval(ms)| ms)
}

pub(crate) fn host_check(device: &FenceDevice, traits: &AgentTraits) -> HostCheck {
    match get(device, "pcmk_host_check") {
        Some("static-list") => HostCheck::StaticList,
        Some("dynamic-list") => HostCheck::DynamicList,
        Some("status") => HostCheck::Status,
        Some("none") => HostCheck::Any,
        Some(_) | None => {
            let is_listed =
                ["pcmk_host_list", "pcmk_host_map"].iter().any(|n| get(device, n).is_some());
            if is_listed {
                HostCheck::StaticList
            } else if traits.actions.contains("list") {
                HostCheck::DynamicList
            } else if traits.actions.contains("status") {
                HostCheck::Status
            } else {
                HostCheck::Any
            }
        }
    }
}

/// The result of checking whether a device can act on a target.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Coverage {
    Yes,
    No,
    /// The agent failed with this error.
    Unknown(String),
    /// The check needs the output of the agent's `list`.
    NeedsList,
    /// The check needs the result of the agent's `status` for the target.
    NeedsStatus,
}

/// Checks whether a device can fence a target, given the results of `list` and `status` that are
/// known so far.
///
/// The fencer, `stonith_admin --list` and the `doctor` command all use this function, so their
/// results agree.
pub(crate) fn coverage(
    device: &FenceDevice,
    traits: &AgentTraits,
    target: &str,
    list: Option<Result<&BTreeSet<String>, &str>>,
    status: Option<Result<(), &str>>,
) -> Coverage {
    let answer = |can| if can { Coverage::Yes } else { Coverage::No };
    let by_status = |list_failure: Option<&str>| match (status, list_failure) {
        (None, _) => Coverage::NeedsStatus,
        (Some(Ok(())), _) => Coverage::Yes,
        (Some(Err(why)), None) => Coverage::Unknown(format!("'status' of {target} failed: {why}")),
        (Some(Err(why)), Some(list)) => {
            Coverage::Unknown(format!("'list' failed: {list}; 'status' of {target} failed: {why}"))
        }
    };
    match (host_check(device, traits), list) {
        (HostCheck::Any, _) => Coverage::Yes,
        (HostCheck::StaticList, _) => answer(names(device, target)),
        (HostCheck::Status, _) => by_status(None),
        (HostCheck::DynamicList, None) => Coverage::NeedsList,
        (HostCheck::DynamicList, Some(Ok(listed))) => answer(is_listed(device, listed, target)),
        (HostCheck::DynamicList, Some(Err(why))) if falls_back_to_status(device, traits) => {
            by_status(Some(why))
        }
        (HostCheck::DynamicList, Some(Err(why))) => {
            Coverage::Unknown(format!("'list' failed: {why}"))
        }
    }
}

/// Checks whether a device can fence a target, using only the device's parameters. Returns `None`
/// if the agent would have to be asked.
pub fn configured_coverage(device: &FenceDevice, target: &str) -> Option<bool> {
    let traits = AgentTraits { actions: ["list".to_owned()].into(), ..AgentTraits::default() };
    match coverage(device, &traits, target, None, None) {
        Coverage::Yes => Some(true),
        Coverage::No => Some(false),
        Coverage::Unknown(_) | Coverage::NeedsList | Coverage::NeedsStatus => None,
    }
}

/// Returns `true` if `status` should be tried when `list` fails. The device account may be allowed
/// to control one machine but not to list all of them.
pub(super) fn falls_back_to_status(device: &FenceDevice, traits: &AgentTraits) -> bool {
    get(device, "pcmk_host_check").is_none() && traits.actions.contains("status")
}

/// Returns `true` if the target appears in the output of `list`. If `pcmk_host_map` assigns several
/// plugs, such as `2,3`, all of them must appear.
pub(super) fn is_listed(device: &FenceDevice, listed: &BTreeSet<String>, target: &str) -> bool {
    has_plug(listed, &plug(device, target))
}

pub(crate) fn has_plug(listed: &BTreeSet<String>, plug: &str) -> bool {
    let has = |plug: &str| listed.iter().any(|name| name.eq_ignore_ascii_case(plug));
    has(plug) || plug.split(',').all(has)
}

/// Returns the name that the agent receives for a target, or `None` if it receives none.
pub(crate) fn passed_plug(
    device: &FenceDevice,
    traits: &AgentTraits,
    target: &str,
) -> Option<String> {
    let own = get(device, "pcmk_host_argument");
    let is_plug = |name: &str| HOST_ARGUMENTS.contains(&name) || own == Some(name);
    let parameters = agent_parameters(device, traits, "status", Some(target)).ok()?;
    parameters.into_iter().rfind(|(name, _)| is_plug(name)).map(|(_, value)| value)
}

/// Returns `true` if the agent offers `action`, and no `pcmk_*_action` parameter maps it to an
/// action that switches power.
pub(crate) fn can_read_with(device: &FenceDevice, traits: &AgentTraits, action: &str) -> bool {
    let actual = agent_action(device, traits, action).to_ascii_lowercase();
    traits.actions.contains(action)
        && ["monitor", "list", "list-status", "status"].contains(&&*actual)
}

/// Returns `true` if `pcmk_host_map` gives the target another name.
pub fn is_renamed(device: &FenceDevice, target: &str) -> bool {
    plug(device, target) != target
}

/// Returns `true` if `pcmk_host_list` or `pcmk_host_map` contains the target.
pub(crate) fn names(device: &FenceDevice, target: &str) -> bool {
    named(device).iter().any(|name| name.eq_ignore_ascii_case(target))
}

/// Returns the nodes in `pcmk_host_list` and `pcmk_host_map`.
pub fn named(device: &FenceDevice) -> Vec<String> {
    let listed = get(device, "pcmk_host_list").unwrap_or_default();
    let separates = |c: char| c.is_whitespace() || matches!(c, ',' | ';');
    let listed = listed.split(separates).filter(|name| !name.is_empty()).map(str::to_owned);
    let map = entries(get(device, "pcmk_host_map").unwrap_or_default());
    let mut names: Vec<String> = listed.chain(map.into_iter().map(|(name, _)| name)).collect();
    let mut seen = BTreeSet::new();
    names.retain(|name| seen.insert(name.clone()));
    names
}

/// Returns the device's name for a node, according to `pcmk_host_map`.
pub(crate) fn plug(device: &FenceDevice, target: &str) -> String {
    lookup(get(device, "pcmk_host_map"), target).unwrap_or_else(|| target.to_owned())
}

/// Looks up `target` in a map such as `pcmk_host_map`.
fn lookup(map: Option<&str>, target: &str) -> Option<String> {
    let own = |(name, _): &(String, String)| name.eq_ignore_ascii_case(target);
    entries(map?).into_iter().find(own).map(|(_, value)| value)
}

/// Parses a map such as `node1:1;node2:2,3`.
fn entries(map: &str) -> Vec<(String, String)> {
    map_entries(map).iter().filter_map(|entry| parse_entry(entry)).collect()
}

/// Parses an entry of the form `NAME:VALUE` or `NAME=VALUE`.
pub(super) fn parse_entry(entry: &str) -> Option<(String, String)> {
    let (name, value) = entry.split_once([':', '='])?;
    (!value.is_empty()).then(|| (name.to_owned(), value.to_owned()))
}

/// Splits a map at semicolons and whitespace. A backslash escapes the next character.
pub(super) fn map_entries(map: &str) -> Vec<String> {
    let mut entries = vec![String::new()];
    let mut is_escaped = false;
    for c in map.chars() {
        match (is_escaped, c) {
            (false, '\\') => is_escaped = true,
            (false, c) if c == ';' || c.is_whitespace() => entries.push(String::new()),
            (_, c) => {
                is_escaped = false;
                if let Some(entry) = entries.last_mut() {
                    entry.push(c);
                }
            }
        }
    }
    entries
}

/// Returns a digest of the agent and the parameters. It is the same on all nodes.
pub(super) fn digest(device: &FenceDevice) -> String {
    let by_node: Vec<(String, &str)> = device
        .parameters_by_node
        .iter()
        .flat_map(|(node, own)| {
            own.iter().map(move |(name, value)| (format!("{node}/{name}"), &**value))
        })
        .collect();
    let common = device.parameters.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    let all = common.chain(by_node.iter().map(|(name, value)| (name.as_str(), *value)));
    let all = all.chain([("agent", device.agent.as_str())]);
    cib::digest::operation(all, 0, cib::digest::Parameters::All)
}

/// Returns the parameter `pcmk_ACTION_SETTING`. If `reboot` runs as `off` because the agent cannot
/// reboot, the setting for `off` takes precedence.
fn setting<'a>(
    device: &'a FenceDevice,
    traits: &AgentTraits,
    action: &str,
    setting: &str,
) -> Option<&'a str> {
    let of = |action: &str| get(device, &format!("pcmk_{action}_{setting}"));
    let runs_as_off = action == Action::Reboot.as_str() && traits.lacks(action);
    runs_as_off.then(|| of(Action::Off.as_str())).flatten().or_else(|| of(action))
}

/// Returns the time limit of an action, including all attempts.
pub(crate) fn timeout_ms(
    device: &FenceDevice,
    traits: &AgentTraits,
    action: &str,
    default_ms: u64,
) -> u64 {
    let own = setting(device, traits, action, "timeout").and_then(parse_duration_ms);
    own.filter(|ms| *ms > 0).unwrap_or(default_ms)
}

/// Returns the number of attempts of an action.
pub(crate) fn attempts(device: &FenceDevice, traits: &AgentTraits, action: &str) -> u32 {
    let own = setting(device, traits, action, "retries").and_then(|text| text.trim().parse().ok());
    own.unwrap_or(ATTEMPTS).max(1)
}

/// Returns the maximum number of concurrent actions on a device, or `None` if there is no limit.
pub(super) fn action_limit(device: &FenceDevice) -> Option<usize> {
    let text = get(device, "pcmk_action_limit").and_then(|text| text.trim().parse::<i64>().ok());
    match text.unwrap_or(1) {
        limit if limit < 0 => None,
        limit => Some(usize::try_from(limit).unwrap_or(1).max(1)),
    }
}

/// Returns the minimum and maximum delay before a device fences `target`. A random delay in this
/// range keeps two nodes from fencing each other at the same moment.
pub fn delay_ms(device: &FenceDevice, target: &str) -> (u64, u64) {
    let base = get(device, "pcmk_delay_base");
    let own = lookup(base, target).and_then(|text| parse_duration_ms(&text));
    let base = own.or_else(|| base.and_then(parse_duration_ms)).unwrap_or(0);
    match get(device, "pcmk_delay_max").and_then(parse_duration_ms).filter(|ms| *ms > 0) {
        Some(most) => (base.min(most), most),
        None => (base, base),
    }
}

/// Returns the action name to pass to the agent.
///
/// If the agent cannot reboot, `reboot` becomes `off`. No `on` follows, because that could restore
/// storage access to a node that is still running.
pub(super) fn agent_action(device: &FenceDevice, traits: &AgentTraits, action: &str) -> String {
    let own = get(device, &format!("pcmk_{action}_action"));
    // `action=off` is the legacy form of `pcmk_reboot_action=off`.
    let wants_off = get(device, "action").is_some_and(is_off);
    match own {
        Some(own) => own.to_owned(),
        None if action == Action::Reboot.as_str() && (wants_off || traits.lacks(action)) => {
            agent_action(device, traits, Action::Off.as_str())
        }
        None => action.to_owned(),
    }
}

pub(super) fn is_off(action: &str) -> bool {
    Action::parse(&action.to_ascii_lowercase()) == Some(Action::Off)
}

/// Returns `true` if the target stays off after a reboot with this device. Either the device's
/// reboot action is configured as `off`, or the device cannot switch it on. The `on` of `fence_sbd`
/// only clears the message on the shared disk.
pub(super) fn stays_off(device: &FenceDevice, traits: &AgentTraits) -> bool {
    let reboot = get(device, "pcmk_reboot_action").or_else(|| get(device, "action"));
    let has_on = get(device, "pcmk_on_action").is_some() || !traits.lacks(Action::On.as_str());
    reboot.is_some_and(is_off) || !has_on || device.agent == "fence_sbd"
}

/// Returns `true` if the device has no `off` action.
pub(super) fn lacks_off(device: &FenceDevice, traits: &AgentTraits) -> bool {
    get(device, "pcmk_off_action").is_none() && traits.lacks(Action::Off.as_str())
}

/// A parameter of a device that cannot be passed to its agent.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{device}: {reason}")]
pub struct ParameterError {
    pub device: String,
    pub reason: String,
}

/// Returns the parameters to write to the agent's standard input.
///
/// # Errors
/// Returns an error if a value contains a line break, which the agent would read as the start of
/// another parameter.
pub fn agent_parameters(
    device: &FenceDevice,
    traits: &AgentTraits,
    action: &str,
    target: Option<&str>,
) -> Result<Vec<(String, String)>, ParameterError> {
    let mut parameters = model::fence_agent::agent_parameters(&device.parameters);
    if let Some(target) = target {
        let argument = match get(device, "pcmk_host_argument") {
            Some("none") => None,
            Some(name) => Some(name),
            None => traits.host_argument.as_deref(),
        };
        let is_given = |name: &str| {
            device
                .parameters
                .get(name)
                .is_some_and(|value| !matches!(value.as_str(), "" | "dynamic"))
        };
        // Agents treat `port` and `plug` as aliases and use the last one that they read.
        let is_same = |name: &str, argument: &str| {
            name == argument || [name, argument].iter().all(|one| HOST_ARGUMENTS.contains(one))
        };
        let is_mapped = lookup(get(device, "pcmk_host_map"), target).is_some();
        let is_chosen = |argument: &str| {
            let by_other_name =
                HOST_ARGUMENTS.iter().any(|name| is_same(name, argument) && is_given(name));
            is_given(argument) || (by_other_name && !is_mapped)
        };
        if let Some(argument) = argument.filter(|name| !is_chosen(name)) {
            parameters.retain(|(name, _)| !is_same(name, argument));
            parameters.push((argument.to_owned(), plug(device, target)));
        }
        if !is_given("nodename") {
            parameters.retain(|(name, _)| name != "nodename");
            parameters.push(("nodename".to_owned(), target.to_owned()));
        }
    }
    // Append `action` last, because agents use the last value of a repeated parameter.
    parameters.push(("action".to_owned(), agent_action(device, traits, action)));
    model::fence_agent::input(&parameters).map_err(|error| ParameterError {
        device: device.id.clone(),
        reason: format!("{error}"),
    })?;
    Ok(parameters)
}

/// Reads the output of `list`. Each column and each word can name a target, except the states `on` and `off`.
pub(crate) fn listed(output: &str) -> BTreeSet<String> {
    let columns = output.lines().filter(|line| line.contains(',')).flat_map(|line| line.split(','));
    let words = output.split(|c: char| c.is_whitespace() || matches!(c, ',' | ';'));
    let is_state = |word: &str| ["on", "off"].iter().any(|state| word.eq_ignore_ascii_case(state));
    let names = columns.map(str::trim).chain(words);
    names.filter(|name| !name.is_empty() && !is_state(name)).map(str::to_owned).collect()
}

/// Returns the first column of the output of `list`: one name for each target.
pub(crate) fn first_column(output: &str) -> BTreeSet<String> {
    let name = |line: &str| {
        let first = match line.split_once(',') {
            Some((first, _)) => Some(first.trim()),
            None => line.split_whitespace().next(),
        };
        first.filter(|name| !name.is_empty()).map(str::to_owned)
    };
    output.lines().filter_map(name).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn device(parameters: &[(&str, &str)]) -> FenceDevice {
        FenceDevice {
            id: "f".to_owned(),
            agent: "fence_x".to_owned(),
            parameters: parameters
                .iter()
                .map(|(k, v)| ((*k).to_owned(), (*v).to_owned()))
                .collect(),
            ..FenceDevice::default()
        }
    }

    const METADATA: &str = r#"<?xml version="1.0"?><resource-agent name="fence_x"><parameters>
        <parameter name="ip"/><parameter name="plug"/></parameters><actions>
        <action name="on" automatic="1" on_target="1"/><action name="off"/><action name="reboot"/>
        <action name="status"/><action name="list"/></actions></resource-agent>"#;

    #[test]
    fn agent_traits_are_read_from_metadata() {
        let traits = AgentTraits::read(METADATA).unwrap();
        assert_eq!(traits.host_argument.as_deref(), Some("plug"));
        assert!(traits.unfences && traits.on_target && traits.actions.contains("list"));
        assert!(AgentTraits::read("no XML").is_err());
    }

    #[test]
    fn parameters_select_the_targets_of_a_device() {
        let traits = AgentTraits::read(METADATA).unwrap();
        for (parameters, check) in [
            (&[][..], HostCheck::DynamicList),
            (&[("pcmk_host_list", "a")], HostCheck::StaticList),
            (&[("pcmk_host_map", "a:1")], HostCheck::StaticList),
            (&[("pcmk_host_check", "status")], HostCheck::Status),
            (&[("pcmk_host_check", "none"), ("pcmk_host_list", "a")], HostCheck::Any),
        ] {
            assert_eq!(host_check(&device(parameters), &traits), check, "{parameters:?}");
        }
        assert_eq!(host_check(&device(&[]), &AgentTraits::default()), HostCheck::Any);
        for (list, target, wanted) in [
            ("ser1 ser2", "ser2", true),
            ("ser1,ser2", "SER2", true),
            ("ser1;ser2", "ser3", false),
            ("ser12", "ser1", false),
        ] {
            assert_eq!(
                names(&device(&[("pcmk_host_list", list)]), target),
                wanted,
                "{list} {target}"
            );
        }
    }

    #[test]
    fn a_map_gives_nodes_the_names_that_the_device_knows() {
        for (map, target, plug_name) in [
            ("ser1:1;ser2:2,3", "ser2", "2,3"),
            ("ser1:1 ser2:2", "ser1", "1"),
            ("ser1=1;ser2=2", "ser2", "2"),
            (r"ser1:my\ machine;ser2:2", "ser1", "my machine"),
            ("ser1:1", "ser9", "ser9"),
        ] {
            assert_eq!(plug(&device(&[("pcmk_host_map", map)]), target), plug_name, "{map}");
        }
    }

    #[test]
    fn an_agent_is_given_its_parameters_the_target_and_last_the_action() {
        let traits = AgentTraits::read(METADATA).unwrap();
        let given = |parameters: &[(&str, &str)], action: &str| {
            let list =
                agent_parameters(&device(parameters), &traits, action, Some("ser2")).unwrap();
            list.iter().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>().join(" ")
        };
        assert_eq!(
            given(&[("ip", "10.0.0.9"), ("pcmk_host_map", "ser2:7"), ("action", "on")], "off"),
            "ip=10.0.0.9 plug=7 nodename=ser2 action=off"
        );
        assert_eq!(given(&[("plug", "4")], "off"), "plug=4 nodename=ser2 action=off");
        assert_eq!(given(&[("pcmk_host_argument", "none")], "off"), "nodename=ser2 action=off");
        assert_eq!(
            given(&[("pcmk_host_argument", "vm"), ("pcmk_reboot_action", "off")], "reboot"),
            "vm=ser2 nodename=ser2 action=off"
        );
        // Like most agents, this one accepts both `port` and `plug`.
        let traits = AgentTraits { host_argument: Some("port".to_owned()), ..traits };
        let given = |parameters: &[(&str, &str)]| {
            let list = agent_parameters(&device(parameters), &traits, "off", Some("ser2")).unwrap();
            list.iter().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>().join(" ")
        };
        for (parameters, wanted) in [
            (&[("plug", "4")][..], "plug=4"),
            (&[("port", "4")], "port=4"),
            (&[("plug", "dynamic")], "port=ser2"),
            (&[("plug", "4"), ("pcmk_host_map", "ser2:7")], "port=7"),
        ] {
            assert_eq!(given(parameters), format!("{wanted} nodename=ser2 action=off"));
        }
        let broken = device(&[("ip", "x\naction=on")]);
        assert!(agent_parameters(&broken, &traits, "off", None).is_err());
    }

    #[test]
    fn an_agent_that_cannot_reboot_switches_off() {
        let traits = AgentTraits { actions: ["off".to_owned()].into(), ..AgentTraits::default() };
        assert_eq!(agent_action(&device(&[]), &traits, "reboot"), "off");
        assert_eq!(agent_action(&device(&[]), &AgentTraits::default(), "reboot"), "reboot");
    }

    #[test]
    fn times_and_limits_are_read() {
        let one = device(&[
            ("pcmk_delay_base", "ser1:5s;ser2:0"),
            ("pcmk_delay_max", "3"),
            ("pcmk_off_timeout", "90"),
            ("pcmk_off_retries", "4"),
            ("pcmk_action_limit", "-1"),
        ]);
        assert_eq!(delay_ms(&one, "ser1"), (3_000, 3_000), "the maximum limits the base");
        assert_eq!(delay_ms(&one, "ser2"), (0, 3_000));
        let limits = |traits: &AgentTraits, action| {
            (timeout_ms(&one, traits, action, 60_000), attempts(&one, traits, action))
        };
        let traits = AgentTraits::read(METADATA).unwrap();
        assert_eq!(limits(&traits, "off"), (90_000, 4));
        assert_eq!(limits(&traits, "reboot"), (60_000, 2));
        let only_off = AgentTraits { actions: ["off".to_owned()].into(), ..traits };
        assert_eq!(limits(&only_off, "reboot"), (90_000, 4), "this reboot runs as 'off'");
        assert_eq!((action_limit(&one), action_limit(&device(&[]))), (None, Some(1)));
        assert_eq!(delay_ms(&device(&[("pcmk_delay_base", "2s")]), "ser1"), (2_000, 2_000));
    }

    #[test]
    fn lists_are_read_as_agents_print_them() {
        let names = |text: &str| first_column(text).into_iter().collect::<Vec<_>>().join("|");
        assert_eq!(names("1,Outlet 1\n2,Outlet 2\n"), "1|2");
        assert_eq!(names("vm one,4f2c\n\nvm2,\n"), "vm one|vm2");
        assert_eq!(names("ser1   5f0a on\nser2 5f0b off\n"), "ser1|ser2");
    }

    #[test]
    fn each_column_of_a_list_can_name_a_target() {
        for (output, map, target, is_covered) in [
            ("4711,ser2\n", "", "ser2", true),
            ("4711,SER2\r\n", "", "ser2", true),
            ("5f0a  ser2  on\n", "", "ser2", true),
            ("4711,vm two\n", r"ser2:vm\ two", "ser2", true),
            ("2,a\n3,b\n", "ser2:2,3", "ser2", true),
            ("2,a\n", "ser2:2,3", "ser2", false),
            ("4711,ser22\n", "", "ser2", false),
            ("ser2 on\n", "", "on", false),
        ] {
            let device = device(&[("pcmk_host_map", map)]);
            assert_eq!(is_listed(&device, &listed(output), target), is_covered, "{output:?}");
        }
    }

    #[test]
    fn status_replaces_a_failed_list_unless_the_check_is_configured() {
        let traits = AgentTraits::read(METADATA).unwrap();
        let check = |parameters: &[(&str, &str)], status| {
            coverage(&device(parameters), &traits, "ser2", Some(Err("denied")), status)
        };
        assert_eq!(check(&[], None), Coverage::NeedsStatus);
        assert_eq!(check(&[], Some(Ok(()))), Coverage::Yes);
        let only_list = [("pcmk_host_check", "dynamic-list")];
        assert_eq!(check(&only_list, None), Coverage::Unknown("'list' failed: denied".to_owned()));
    }

    #[test]
    fn a_configured_nodename_reaches_the_agent() {
        let device = device(&[("nodename", "10.1.0.2")]);
        let given = agent_parameters(&device, &AgentTraits::default(), "off", Some("ser2"));
        let input = model::fence_agent::input(&given.unwrap()).unwrap();
        assert_eq!(input, "nodename=10.1.0.2\naction=off\n");
    }

    #[test]
    fn a_device_stays_off_by_its_parameters_or_without_the_action_on() {
        let traits = AgentTraits::read(METADATA).unwrap();
        for name in ["pcmk_reboot_action", "action"] {
            let device = device(&[(name, "off")]);
            assert!(stays_off(&device, &traits), "{name}");
            assert_eq!(agent_action(&device, &traits, "reboot"), "off", "{name}");
        }
        assert!(!stays_off(&device(&[("action", "reboot")]), &traits));
        let only_off = AgentTraits { actions: ["off".to_owned()].into(), ..traits };
        assert!(stays_off(&device(&[]), &only_off));
    }
}
