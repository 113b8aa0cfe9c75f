//! The definitions of tracked scripts, processes and files.

use std::collections::BTreeMap;

use super::blocks::{Entry, Origin};
use super::commands::{command_line, user};
use super::keys::valid_entries;
use super::tracking::Subject;
use super::values::{join, number, report_surplus};
use crate::plan::Plan;
use crate::remark::SourceLocation;
use crate::service::milliseconds;

/// keepalived's default check interval in milliseconds, which is also the shortest one that the
/// import supports.
pub(super) const INTERVAL_MS: u64 = 1_000;

/// A `vrrp_script`, a `vrrp_track_process` or a `track_file` in the file of one node.
#[derive(Clone, Debug)]
pub(super) struct Definition {
    pub(super) origin: Origin,
    pub(super) place: SourceLocation,
    pub(super) name: String,
    /// The command as written, or the path of a tracked file.
    pub(super) text: String,
    pub(super) interval_ms: u64,
    pub(super) weight: i32,
    pub(super) is_reversed: bool,
    /// The parameters of `ocf:systole:check`.
    pub(super) parameters: BTreeMap<&'static str, String>,
}

impl Definition {
    pub(super) fn read(block: &Entry, subject: Subject, origin: &Origin, plan: &mut Plan) -> Self {
        let mut definition = Self {
            origin: origin.clone(),
            place: block.place.clone(),
            name: block.value().to_owned(),
            text: String::new(),
            interval_ms: INTERVAL_MS,
            weight: i32::from(subject == Subject::File),
            is_reversed: false,
            parameters: BTreeMap::new(),
        };
        report_surplus(block.values.get(1..).unwrap_or_default(), &block.place, plan);
        if subject == Subject::Script {
            definition.parameters.insert("user", origin.script_user.clone());
        }
        for entry in valid_entries(block, plan) {
            if entry.key == "weight" {
                definition.take_weight(&entry, subject.weight_max(), plan);
            } else {
                definition.take(&entry, plan);
            }
        }
        if subject == Subject::Script {
            let seconds = definition.interval_ms.div_ceil(1_000);
            definition.parameters.entry("timeout").or_insert_with(|| seconds.to_string());
        }
        if definition.text.is_empty() {
            let text = format!("'{}' does not specify what to track", definition.name);
            plan.not_understood(&block.place, text);
        }
        definition
    }

    /// Returns `true` if `other` has the same command or path, interval, weight and parameters,
    /// wherever it was defined.
    pub(super) fn is_equivalent_to(&self, other: &Self) -> bool {
        let effect = |one: &Self| (one.interval_ms, one.weight, one.is_reversed);
        effect(self) == effect(other)
            && self.text == other.text
            && self.parameters == other.parameters
    }

    fn take_weight(&mut self, entry: &Entry, max: i32, plan: &mut Plan) {
        if let Some(weight) = number(entry, i32::MIN..=i32::MAX, plan) {
            self.weight = weight.clamp(-max, max);
            if self.weight != weight {
                let text = format!("weight {weight} is read as {}, the limit", self.weight);
                plan.corrected(&entry.place, text);
            }
        }
        self.is_reversed = entry.values.get(1).is_some_and(|word| word == "reverse");
        let surplus = entry.values.get(1 + usize::from(self.is_reversed)..);
        report_surplus(surplus.unwrap_or_default(), &entry.place, plan);
    }

    fn take(&mut self, entry: &Entry, plan: &mut Plan) {
        let (key, place, value) = (entry.key.as_str(), &entry.place, entry.value());
        let mut count = |min| number(entry, min..=i32::MAX, plan).filter(|count| *count != 1);
        let (name, value) = match key {
            "fall" => ("failures", count(1).map(|count| count.to_string())),
            "rise" => ("successes", count(1).map(|count| count.to_string())),
            "quorum" => ("processes_min", count(0).map(|count| count.to_string())),
            "quorum_max" => {
                let max = number(entry, 0..=i32::MAX, plan);
                if max == Some(0) {
                    self.parameters.entry("processes_min").or_insert_with(|| "0".to_owned());
                }
                ("processes_max", max.map(|max| max.to_string()))
            }
            "script" => {
                self.text = entry.text();
                ("command", Some(script_line(entry, plan)))
            }
            "process" => {
                self.text = entry.text();
                ("process", Some(join(&entry.values)))
            }
            "file" => return value.clone_into(&mut self.text),
            "user" => ("user", Some(user(&entry.values, place, plan))),
            // Ignore `init_fail`, because the check agent always behaves that way: a check counts
            // as failed until its first run, whose result takes effect at once, as in keepalived.
            "init_fail" => return,
            "full_command" if self.parameters.contains_key("match") => return,
            "full_command" => ("match", Some("command".to_owned())),
            "param_match" if value.is_empty() => ("match", Some("exact".to_owned())),
            "param_match" if ["initial", "partial"].contains(&value) => {
                ("match", Some(value.to_owned()))
            }
            "param_match" => {
                let text = format!("param_match '{value}' is neither initial nor partial");
                return plan.not_understood(place, text);
            }
            "interval" | "timeout" | "delay" | "fork_delay" | "terminate_delay" => {
                return self.take_time(entry, plan);
            }
            "init_file" if entry.values.iter().all(|word| word == "0") => return,
            _ => {
                let text = format!(
                    "{key}: the cluster does not write the file, and a missing one counts as 0; \
                     create it at boot"
                );
                return plan.manual_step(place, text);
            }
        };
        self.parameters.extend(value.map(|value| (name, value)));
    }

    fn take_time(&mut self, entry: &Entry, plan: &mut Plan) {
        let (key, value) = (entry.key.as_str(), entry.value());
        let Some(ms) = milliseconds(value, 1_000.0) else {
            return plan
                .not_understood(&entry.place, format!("{key} '{value}' is not a valid duration"));
        };
        let seconds = ms.div_ceil(1_000);
        let names: &[&str] = match key {
            "interval" => {
                if ms < INTERVAL_MS {
                    plan.differs(&entry.place, "the script runs once a second");
                }
                self.interval_ms = ms.max(INTERVAL_MS);
                return;
            }
            _ if ms == 0 => return,
            "timeout" => {
                self.parameters.insert("timeout", seconds.to_string());
                return;
            }
            "fork_delay" => &["successes"],
            "terminate_delay" => &["failures"],
            _ => &["successes", "failures"],
        };
        // Convert the delay to a number of consecutive check results. Processes are checked once
        // per second, and one is added because the delay starts with the first result.
        self.parameters.extend(names.iter().map(|name| (*name, (seconds + 1).to_string())));
    }
}

fn script_line(entry: &Entry, plan: &mut Plan) -> String {
    if entry.values.len() < 2 {
        return command_line(entry.value(), &entry.place, plan);
    }
    let text = "the command is not in quotes, so keepalived 2 ran it without its arguments; it now \
        runs with them";
    plan.corrected(&entry.place, text);
    let mut words = crate::text::shell_words(entry.value());
    words.extend(entry.values[1..].iter().cloned());
    join(words)
}
