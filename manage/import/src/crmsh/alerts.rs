//! Imports crmsh alerts and their recipients.

use action::{AlertCreate, RecipientAdd};

use super::objects::Object;
use super::words::pair;
use crate::plan::Plan;
use crate::step::{Step, options};

/// An alert, or one of its recipients.
#[derive(Debug, Default)]
struct Target<'a> {
    recipient: Option<&'a str>,
    options: Vec<(&'a str, &'a str)>,
    meta: Vec<(&'a str, &'a str)>,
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
                let text = "select: an alert is called for all events; its script can filter them \
                    by CRM_alert_kind";
                plan.differs(&object.place, text);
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
    for (number, target) in targets.into_iter().enumerate() {
        let (alert, options, meta) = (id.to_owned(), options(target.options), options(target.meta));
        match target.recipient.map(str::to_owned) {
            value @ Some(_) => {
                let recipient = RecipientAdd { alert, value, options, meta, ..Default::default() };
                plan.push(Step::recipient(number, recipient));
            }
            None if number == 0 => {
                let (alert, path) = (Some(alert), Some(path.to_owned()));
                plan.push(AlertCreate { alert, path, description: None, options, meta });
            }
            None => plan.not_understood(&object.place, "'to' must be followed by a recipient"),
        }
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
