//! Imports crmsh alerts and their recipients.

use super::objects::Object;
use super::pair;
use crate::plan::{Command, Plan, RemarkKind};

/// An alert, or one of its recipients.
#[derive(Debug, Default)]
struct Target<'a> {
    recipient: Option<&'a str>,
    options: Vec<(&'a str, &'a str)>,
    meta: Vec<(&'a str, &'a str)>,
}

impl Target<'_> {
    fn add_to(&self, mut command: Command) -> Command {
        for (keyword, pairs) in [("options", &self.options), ("meta", &self.meta)] {
            if !pairs.is_empty() {
                command = command.word(keyword).options(pairs.iter().copied());
            }
        }
        command
    }
}

/// Imports
/// `alert ID PATH [attributes a=b] [meta a=b] [select nodes …] [to RECIPIENT [attributes a=b] [meta a=b]] …`.
pub(super) fn create(object: &Object, plan: &mut Plan) {
    let (id, path) = (object.word(0), object.word(1));
    let mut words = object.words.iter().skip(2).map(String::as_str).peekable();
    let mut targets = vec![Target::default()];
    let mut is_meta = false;
    while let Some(word) = words.next() {
        let last = targets.last_mut();
        match (word, pair(word), last) {
            ("{" | "}", ..) => {}
            ("attributes", ..) => is_meta = false,
            ("meta", ..) => is_meta = true,
            ("select", ..) => {
                select(&mut words);
                is_meta = false;
                let text = "select: an alert is called for all events; CRM_alert_kind tells which one it is";
                plan.remark(RemarkKind::Differs, &object.place, text);
            }
            (_, Some(pair), Some(target)) if is_meta => target.meta.push(pair),
            (_, Some(pair), Some(target)) => target.options.push(pair),
            _ => {
                let name = if word == "to" { words.find(|word| *word != "{") } else { Some(word) };
                targets.push(Target { recipient: name, ..Target::default() });
                is_meta = false;
            }
        }
    }
    for target in targets {
        let command = match target.recipient {
            None => Command::new("alert create").option("path", path).option("id", id),
            Some(name) => Command::new("alert recipient add").word(id).option("value", name),
        };
        plan.push(target.add_to(command));
    }
}

/// Skips the event kinds after `select`, and any attribute names in braces.
fn select<'a>(words: &mut std::iter::Peekable<impl Iterator<Item = &'a str>>) {
    const KINDS: [&str; 4] = ["nodes", "fencing", "resources", "attributes"];
    while words.next_if(|word| KINDS.contains(word)).is_some() {
        if words.next_if_eq(&"{").is_some() {
            words.find(|word| *word == "}");
        }
    }
}
