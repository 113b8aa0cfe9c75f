//! Scripts, processes and interfaces on which an instance depends.

use std::collections::BTreeMap;

use super::blocks::Entry;
use super::instances::{Instance, Tracked};
use super::keys::meant;
use super::scripts::{Purpose, purpose};
use crate::File;
use crate::plan::{Command, Kind, Place, Plan, has_secret};
use crate::service::{duration, milliseconds};

/// A script that is tracked, or a process.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Script {
    pub(super) place: Place,
    pub(super) name: String,
    command: String,
    interval: String,
    weight: i32,
    /// Options of the check: how often it must fail or work, and for whom it runs.
    options: Vec<(&'static str, String)>,
}

impl Script {
    /// Says whether the file of another node defines the same.
    pub(super) fn is_same(&self, other: &Self) -> bool {
        *self == Self { place: self.place.clone(), ..other.clone() }
    }

    /// Reads a script; `is_late`: it stands below an instance, where keepalived did not find it.
    pub(super) fn read(block: &Entry, is_late: bool, plan: &mut Plan) -> Self {
        let mut script = Self {
            place: block.place.clone(),
            name: block.value().to_owned(),
            command: String::new(),
            interval: "1s".to_owned(),
            weight: i32::from(block.key == "vrrp_track_process"),
            options: Vec::new(),
        };
        if is_late {
            let text =
                "stands below an instance, where keepalived did not look for it: it counts now";
            plan.say(Kind::Corrected, &block.place, text);
        }
        for entry in meant(block, plan) {
            let value = entry.value();
            match entry.key.as_str() {
                "script" => script.command = entry.text(),
                "process" if value.contains(' ') => {
                    script.command = format!("pgrep -f '^{}'", value.replace('\'', "."));
                }
                "process" => script.command = format!("pgrep -x {value}"),
                "interval" | "timeout" => match milliseconds(value, 1_000.0) {
                    Some(ms) if entry.key == "interval" => {
                        script.interval = duration(ms.max(1_000))
                    }
                    Some(ms) => {
                        let seconds = ms.div_ceil(1_000).to_string();
                        script.options.push(("timeout", seconds));
                    }
                    None => {
                        let text = format!("{} '{value}' is no time", entry.key);
                        plan.say(Kind::Unread, &entry.place, text);
                    }
                },
                "weight" => match value.parse() {
                    Ok(weight) => script.weight = weight,
                    Err(_) => {
                        let text = format!("weight '{value}' is no number");
                        plan.say(Kind::Unread, &entry.place, text);
                    }
                },
                "fall" if value != "1" => script.options.push(("failures", value.to_owned())),
                "rise" if value != "1" => script.options.push(("successes", value.to_owned())),
                "user" => script.options.push(("user", value.to_owned())),
                "fall" | "rise" => {}
                key => plan.say(Kind::Left, &entry.place, format!("{key}: has no counterpart")),
            }
        }
        if script.command.is_empty() {
            plan.say(Kind::Unread, &block.place, format!("'{}' names no script", script.name));
        }
        script
    }
}

/// The checks of all groups: one serves them all.
#[derive(Debug)]
pub(super) struct Checks<'a> {
    scripts: &'a [Script],
    files: &'a [File],
    /// Attributes of the checks that exist.
    attributes: BTreeMap<String, String>,
    used: Vec<String>,
}

impl<'a> Checks<'a> {
    pub(super) fn new(scripts: &'a [Script], files: &'a [File]) -> Self {
        Self { scripts, files, attributes: BTreeMap::new(), used: Vec::new() }
    }

    /// Creates what a group depends on, with the rules.
    pub(super) fn create(&mut self, group: &str, instances: &[Instance], plan: &mut Plan) {
        let mut done = own_interfaces(instances, plan);
        for interface in &done {
            let attribute = self.interface(interface, plan);
            rule(group, &attribute, 0, plan);
        }
        for tracked in instances.iter().flat_map(|instance| &instance.tracked) {
            if done.contains(&tracked.name.as_str()) {
                continue;
            }
            done.push(&tracked.name);
            if tracked.is_interface {
                let attribute = self.interface(&tracked.name, plan);
                rule(group, &attribute, tracked.weight.unwrap_or(0), plan);
            } else if let Some(script) = self.find(tracked, plan) {
                self.used.push(script.name.clone());
                self.script(script, tracked, group, plan);
            }
        }
    }

    /// Names the scripts that no instance tracks.
    pub(super) fn finish(&self, plan: &mut Plan) {
        for script in self.scripts.iter().filter(|script| !self.used.contains(&script.name)) {
            let text = format!("'{}': no instance tracks it", script.name);
            plan.say(Kind::Left, &script.place, text);
        }
    }

    fn find(&self, tracked: &Tracked, plan: &mut Plan) -> Option<&'a Script> {
        let names = || self.scripts.iter().map(|script| script.name.as_str());
        if let Some(script) = self.scripts.iter().find(|script| script.name == tracked.name) {
            return Some(script);
        }
        let near = model::nearest(&tracked.name, names());
        match near {
            Some(near) => {
                let text = format!("script '{}' is read as '{near}'", tracked.name);
                plan.say(Kind::Corrected, &tracked.place, text);
            }
            None => {
                let text = format!("there is no vrrp_script '{}'", tracked.name);
                plan.say(Kind::Unread, &tracked.place, text);
            }
        }
        self.scripts.iter().find(|script| Some(script.name.as_str()) == near)
    }

    /// Watches whether an interface is up and has a link.
    fn interface(&mut self, interface: &str, plan: &mut Plan) -> String {
        let name = format!("link-{interface}");
        let script = Script {
            command: format!("ip link show dev {interface} up | grep -q LOWER_UP"),
            interval: "1s".to_owned(),
            name,
            ..Script::default()
        };
        self.attribute(&script, plan)
    }

    fn script(&mut self, script: &Script, tracked: &Tracked, group: &str, plan: &mut Plan) {
        match purpose(&script.command, self.files) {
            Purpose::Keeps(service) => {
                let agent = crate::service::agent(&service, &script.place, plan);
                let id = plan.id(&service);
                plan.run(
                    Command::new("resource create")
                        .words([id, agent])
                        .words(["op", "monitor"])
                        .option("interval", &script.interval)
                        .in_group(group),
                );
                let text = format!(
                    "'{}' kept {service} running: the cluster does that now, and moves the address when it cannot: systemctl disable --now {service}",
                    script.name
                );
                plan.say(Kind::Differs, &script.place, text);
            }
            Purpose::Ends => {
                let text = format!(
                    "'{}' ends keepalived, and names no service: write a script that only checks (exit 0 = good), and import that",
                    script.name
                );
                plan.say(Kind::Unread, &script.place, text);
            }
            other => {
                if other == Purpose::Unknown {
                    // the command may have a password in it
                    let program = script.command.split_whitespace().next().unwrap_or_default();
                    let program = if has_secret(program) { "the script" } else { program };
                    let text = format!(
                        "{program} is taken for a script that only checks (exit 0 = good). If it starts a service, or ends keepalived, import the script as well"
                    );
                    plan.say(Kind::Todo, &script.place, text);
                }
                let attribute = self.attribute(script, plan);
                rule(group, &attribute, tracked.weight.unwrap_or(script.weight), plan);
            }
        }
    }

    fn attribute(&mut self, script: &Script, plan: &mut Plan) -> String {
        if let Some(attribute) = self.attributes.get(&script.name) {
            return attribute.clone();
        }
        let id = plan.id(&script.name);
        let command = Command::new("resource create")
            .words([id.as_str(), "ocf:systole:check"])
            .option("command", &script.command)
            .options(script.options.iter().map(|(name, value)| (*name, value.clone())))
            .words(["op", "monitor"])
            .option("interval", &script.interval);
        plan.run(command.word("clone"));
        let attribute = format!("check-{id}");
        self.attributes.insert(script.name.clone(), attribute.clone());
        attribute
    }
}

/// Returns the interfaces without which the instances of a group have no address.
fn own_interfaces<'a>(instances: &'a [Instance], plan: &mut Plan) -> Vec<&'a str> {
    let mut own: Vec<&str> = Vec::new();
    for (at, instance) in instances.iter().enumerate().filter(|(_, i)| !i.interface.is_empty()) {
        let name = instance.interface.as_str();
        let differs = |other: &&Instance| other.is_same(instance) && other.interface != name;
        if let Some(other) = instances[at..].iter().find(differs) {
            let text = format!(
                "the interface is {name} here and {} at {}: each node takes the one in the network of the address. Its link is not watched",
                other.interface, other.place
            );
            plan.say(Kind::Differs, &instance.place, text);
        }
        let is_one = !instances.iter().any(|other| differs(&other));
        if is_one && instance.needs_interface && !own.contains(&name) {
            own.push(name);
        }
    }
    own
}

/// Lets a group depend on an attribute that is 1 while all is well.
fn rule(group: &str, attribute: &str, weight: i32, plan: &mut Plan) {
    let fails = format!("not_defined {attribute} or {attribute} ne 1");
    let (score, when) = match weight {
        0 => ("-INFINITY".to_owned(), fails),
        1.. => (weight.to_string(), format!("{attribute} eq 1")),
        _ => (weight.to_string(), fails),
    };
    plan.run(
        Command::new("constraint location")
            .words([group, "rule"])
            .option("score", score)
            .word(when),
    );
}
