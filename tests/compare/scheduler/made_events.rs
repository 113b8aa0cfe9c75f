//! Generates `crm_simulate` options that inject node, operation, ticket and quorum events.

use cib::Element;

use crate::dice::Dice;
use crate::draft::NOW;

/// Returns the options for one to three random events.
pub(crate) fn events(document: &Element, dice: &mut Dice) -> Vec<String> {
    let targets = EventTargets::of(document);
    (0..dice.between(1, 3)).flat_map(|_| one(&targets, dice)).collect()
}

/// Removes the `crm_simulate` options that inject start or stop results. Pacemaker 2.1.5's
/// `crm_simulate` adds one to the fail count if these fail, whereas a running cluster sets it to
/// `INFINITY`.
pub(crate) fn drop_fatal(events: &mut Vec<String>) {
    let is_fatal =
        |operation: &str| ["_start_0@", "_stop_0@"].iter().any(|it| operation.contains(it));
    let unwanted = |pair: &[String]| pair[0] == "--op-inject" && is_fatal(&pair[1]);
    while let Some(at) = events.windows(2).position(unwanted) {
        events.drain(at..at + 2);
    }
}

/// The nodes, resources and tickets in a CIB to which the events injected by `crm_simulate` can
/// refer.
struct EventTargets {
    nodes: Vec<String>,
    /// Remote nodes and guests.
    remotes: Vec<String>,
    primitives: Vec<String>,
    tickets: bool,
    /// `true` if there are remote nodes, guest nodes or bundles.
    remote: bool,
}

impl EventTargets {
    fn of(document: &Element) -> Self {
        let ids = |name: &'static str, key: &'static str| {
            document
                .descendants()
                .filter(move |element| element.name() == name)
                .filter_map(move |element| element.get(key))
                .map(str::to_owned)
        };
        let guests = document
            .descendants()
            .filter(|pair| pair.get("name") == Some("remote-node"))
            .filter_map(|pair| pair.get("value"))
            .map(str::to_owned);
        let remotes = document
            .descendants()
            .filter(|element| {
                element.name() == "primitive" && element.get("type") == Some("remote")
            })
            .filter_map(Element::id)
            .map(str::to_owned);
        let remotes: Vec<String> = guests.chain(remotes).collect();
        Self {
            nodes: ids("node", "uname").collect(),
            remote: !remotes.is_empty() || ids("bundle", "id").next().is_some(),
            remotes,
            // Include the implicit container resources of bundles.
            primitives: ids("primitive", "id")
                .chain(ids("bundle", "id").map(|id| format!("{id}-docker-0")))
                .collect(),
            tickets: ids("rsc_ticket", "id").next().is_some(),
        }
    }

    fn node<'a>(&'a self, dice: &mut Dice) -> &'a str {
        if !self.remotes.is_empty() && dice.percent(20) {
            return dice.pick(&self.remotes).as_str();
        }
        dice.pick(&self.nodes).as_str()
    }
}

fn one(targets: &EventTargets, dice: &mut Dice) -> Vec<String> {
    let option = |name: &str, value: &str| vec![name.to_owned(), value.to_owned()];
    match dice.below(100) {
        0..15 => option("--node-fail", dice.pick(&targets.nodes).as_str()),
        15..25 => option("--node-down", dice.pick(&targets.nodes).as_str()),
        // Skip `--node-up` if there are remote nodes. With that option, Pacemaker 2.1.5 turns every
        // remote node that has an action into a cluster member.
        25..35 if targets.remote => Vec::new(),
        25..35 => option("--node-up", dice.pick(&targets.nodes).as_str()),
        35..60 => option("--op-inject", &operation(targets, dice)),
        60..85 => option("--op-fail", &operation(targets, dice)),
        // Pacemaker 2.1.5 ignores `--quorum` if it is the only event, so add a second event.
        85..89 => [
            option("--quorum", dice.word(&["true", "false", "1", "0"])),
            option("--ticket-grant", "spare"),
        ]
        .concat(),
        89..91 => option("--watchdog", dice.word(&["true", "false"])),
        91..94 => option("--set-datetime", &moment(dice)),
        _ => {
            let ticket = if targets.tickets && dice.percent(80) { "site" } else { "new" };
            let change =
                ["--ticket-grant", "--ticket-revoke", "--ticket-standby", "--ticket-activate"];
            option(dice.word(&change), ticket)
        }
    }
}

/// Returns a random operation in the form `RESOURCE_TASK_INTERVAL@NODE=RC`.
fn operation(targets: &EventTargets, dice: &mut Dice) -> String {
    let resource = dice.pick(&targets.primitives);
    let task = dice.word(&["start", "start", "stop", "monitor", "monitor", "promote", "demote"]);
    let interval = if task == "monitor" { *dice.pick(&[0, 10_000, 10_000, 20_000]) } else { 0 };
    let rc = match *dice.pick(&[0, 1, 1, 5, 7, 7, 8, 9]) {
        // Avoid probes that return "not installed", because Pacemaker 2.1.5 reports them only if
        // the history entry names its node.
        5 if task == "monitor" && interval == 0 => 1,
        rc => rc,
    };
    format!("{resource}_{task}_{interval}@{}={rc}", targets.node(dice))
}

/// Returns a random time within a day of `NOW`.
fn moment(dice: &mut Dice) -> String {
    let hours = i64::try_from(dice.below(48)).unwrap_or(0);
    let seconds = NOW + (hours - 24) * 3600;
    let of_day = seconds.rem_euclid(86_400);
    let day = if seconds < NOW { "2025-12-31" } else { "2026-01-01" };
    format!("{day} {:02}:{:02}:00Z", of_day / 3600, of_day / 60 % 60)
}
