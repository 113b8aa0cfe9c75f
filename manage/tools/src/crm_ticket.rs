//! `crm_ticket`: queries and changes the tickets of a multi-site cluster.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use cib::{Element, tickets};
use jiff::Timestamp;
use model::ticket::{
    EXPIRES, GRANTED, LAST_GRANTED, STANDBY, TicketAttributes, TicketEdit, VALID_UNTIL,
};
use model::{ExitCode, WallTime};

use client::cib_source::CibSource;

use super::answer::ToolOutput;
use super::booth_mode;
use super::frame::{self, Reply};
use super::options::{Options, Spec, Takes};

const TOOL: &str = "crm_ticket";

const SPECS: [Spec; 27] = [
    (' ', "output-as", Takes::Value),
    ('x', "xml-file", Takes::Value),
    ('h', "help", Takes::Nothing),
    ('?', "help-all", Takes::Nothing),
    ('$', "version", Takes::Nothing),
    ('V', "verbose", Takes::Nothing),
    ('l', "info", Takes::Nothing),
    ('L', "details", Takes::Nothing),
    ('w', "raw", Takes::Nothing),
    ('q', "query-xml", Takes::Nothing),
    ('c', "constraints", Takes::Nothing),
    ('g', "grant", Takes::Nothing),
    ('r', "revoke", Takes::Nothing),
    ('s', "standby", Takes::Nothing),
    ('a', "activate", Takes::Nothing),
    ('G', "get-attr", Takes::Value),
    ('S', "set-attr", Takes::Value),
    ('D', "delete-attr", Takes::Value),
    ('C', "cleanup", Takes::Nothing),
    ('v', "attr-value", Takes::Value),
    ('d', "default", Takes::Value),
    ('f', "force", Takes::Nothing),
    ('t', "ticket", Takes::Value),
    ('n', "set-name", Takes::Value),
    ('i', "nvpair", Takes::Value),
    ('Q', "quiet", Takes::Nothing),
    (' ', "get-attribute", Takes::Value),
];

const QUERIES: [&str; 7] =
    ["info", "details", "raw", "query-xml", "constraints", "get-attr", "get-attribute"];

const CHANGES: [&str; 7] =
    ["grant", "revoke", "standby", "activate", "set-attr", "delete-attr", "cleanup"];

/// Runs `crm_ticket`.
pub(crate) fn run(arguments: &[String]) -> ExitCode {
    answer(arguments).unwrap_or_else(|answer| answer).print()
}

fn fail(code: ExitCode, text: impl std::fmt::Display) -> ToolOutput {
    ToolOutput::fail(code, format!("{TOOL}: {text}"))
}

fn answer(arguments: &[String]) -> Result<ToolOutput, ToolOutput> {
    let options = frame::options(TOOL, arguments, &SPECS, USAGE)?;
    // Unlike most of Pacemaker's tools, this one has this status for an unknown format.
    let xml = frame::wants_xml(&options)
        .map_err(|output| ToolOutput { code: Some(ExitCode::NoSuch), ..output })?;
    Ok(execute(&options, xml).unwrap_or_else(Reply::from).render(TOOL, arguments, xml))
}

fn execute(options: &Options, xml: bool) -> Result<Reply, ToolOutput> {
    let changes = options.last_of(&CHANGES).is_some();
    let query = options.last_of(&QUERIES);
    match (query, changes) {
        (None, false) => return Err(fail(ExitCode::Usage, "Must supply a command")),
        (Some(query), true) => {
            return Err(fail(
                ExitCode::Usage,
                format!("--{query} cannot be combined with a change"),
            ));
        }
        _ => {}
    }
    let mut source =
        CibSource::open_named(options.value("xml-file")).map_err(|error| not_connected(&error))?;
    let document = source.query().map_err(|error| not_connected(&error))?;
    match query {
        None => change(options, xml, &mut source, &document).map(Reply::from),
        Some("query-xml") => query_xml(options, &document),
        Some("constraints") => constraints(options, &document),
        Some("get-attr" | "get-attribute") => get(options, &document),
        Some(command) => show(options, &document, command),
    }
}

fn not_connected(error: &client::cib_source::SourceError) -> ToolOutput {
    fail(error.code(), format!("Could not connect to the CIB: {}", error.chain()))
}

fn no_such_ticket(id: &str) -> ToolOutput {
    fail(ExitCode::NoSuch, format!("No such ticket '{id}'"))
}

fn ticket_constraints(document: &Element) -> impl Iterator<Item = &Element> {
    let all = document.at(&["configuration", "constraints"]).into_iter();
    all.flat_map(|all| all.children_named("rsc_ticket"))
}

/// Returns the tickets that have a state or that a constraint names.
fn ticket_ids(document: &Element) -> BTreeSet<&str> {
    let needed = ticket_constraints(document).filter_map(|constraint| constraint.get("ticket"));
    tickets::states(document).filter_map(Element::id).chain(needed).collect()
}

/// Returns the value of `--ticket`, or else an error with the exit status `code`.
fn required_ticket(options: &Options, code: ExitCode) -> Result<&str, ToolOutput> {
    options
        .value("ticket")
        .filter(|id| !id.is_empty())
        .ok_or_else(|| fail(code, "Must supply ticket ID with -t"))
}

/// Formats a ticket attribute's value, showing times as dates.
fn readable(key: &str, value: &str) -> String {
    match value.parse() {
        Ok(seconds) if [LAST_GRANTED, EXPIRES, VALID_UNTIL].contains(&key) => {
            format!("'{}'", status::clock::local_text(seconds))
        }
        _ => value.to_owned(),
    }
}

/// Wraps `ticket` elements in a `tickets` element, unless there are none.
fn listed(all: impl IntoIterator<Item = Element>) -> Vec<Element> {
    let list = all.into_iter().fold(Element::new("tickets"), Element::with_child);
    let is_empty = list.children().next().is_none();
    if is_empty { Vec::new() } else { vec![list] }
}

/// Builds the `ticket` element of `--info`, `--details` and `--raw`.
fn summary(id: &str, state: &TicketAttributes) -> Element {
    let mut ticket = Element::new("ticket")
        .with("id", id)
        .with("status", if state.is_granted() { "granted" } else { "revoked" })
        .with("standby", state.is_standby().to_string());
    if let Some(seconds) = state.get(LAST_GRANTED).and_then(|last| last.parse().ok()) {
        ticket.set(LAST_GRANTED, status::clock::local_text(seconds));
    }
    for (key, value) in state.iter() {
        if key != EXPIRES && ticket.get(key).is_none() {
            ticket.set(key, value);
        }
    }
    ticket
}

fn show(options: &Options, document: &Element, command: &str) -> Result<Reply, ToolOutput> {
    let mut ids = ticket_ids(document);
    if let Some(wanted) = options.value("ticket") {
        ids = BTreeSet::from([ids.take(wanted).ok_or_else(|| no_such_ticket(wanted))?]);
    }
    let mut text = String::new();
    let mut summaries = Vec::new();
    for id in ids {
        let state = tickets::find(document, id).unwrap_or_default();
        summaries.push(summary(id, &state));
        if command == "raw" {
            let _infallible = writeln!(text, "{id}");
            continue;
        }
        let granted = if state.is_granted() { "granted" } else { "revoked" };
        let standby = if state.is_standby() { "[standby]" } else { "         " };
        let mut line = format!("{id}\t{granted} {standby}");
        if command == "details" {
            let all: Vec<String> = state
                .iter()
                .map(|(key, value)| format!("{key}={}", readable(key, value)))
                .collect();
            if !all.is_empty() {
                let _infallible = write!(line, " ({})", all.join(", "));
            }
        } else if let Some(last) = state.get(LAST_GRANTED) {
            let _infallible = write!(line, " last-granted={}", readable(LAST_GRANTED, last));
        }
        let _infallible = writeln!(text, "{}", line.trim_end());
    }
    Ok(Reply::new(text, listed(summaries)))
}

fn query_xml(options: &Options, document: &Element) -> Result<Reply, ToolOutput> {
    let selected = options.value("ticket");
    let states: Vec<&Element> = tickets::states(document)
        .filter(|state| selected.is_none() || state.id() == selected)
        .collect();
    let found = match selected {
        Some(_) => states.first().copied(),
        None => document.at(&["status", "tickets"]),
    };
    let none = || fail(ExitCode::NoSuch, "Could not query ticket XML: No such device or address");
    let text = format!("State XML:\n\n{}", found.ok_or_else(none)?.to_xml());
    let renamed = states.into_iter().map(|state| {
        let mut ticket = state.clone();
        ticket.rename("ticket");
        ticket
    });
    Ok(Reply::new(text, listed(renamed)))
}

fn constraints(options: &Options, document: &Element) -> Result<Reply, ToolOutput> {
    let selected = options.value("ticket");
    let mut text = "Constraints XML:\n\n".to_owned();
    let mut all = Vec::new();
    let mut resources = Element::new("resources");
    for constraint in ticket_constraints(document) {
        let id = constraint.get("ticket").unwrap_or_default();
        if selected.is_some_and(|selected| selected != id) {
            continue;
        }
        text.push_str(&constraint.to_xml());
        let list = Element::new("constraints").with_child(constraint.clone());
        all.push(Element::new("ticket").with("id", id).with_child(list));
        if let Some(resource) = constraint.get("rsc") {
            resources.push(Element::new("resource").with("id", resource));
        }
    }
    if all.is_empty() {
        let why = "Could not show ticket constraints: No such device or address";
        return Err(fail(ExitCode::NoSuch, why));
    }
    let mut parts = listed(all);
    parts.push(resources);
    Ok(Reply::new(text, parts))
}

fn get(options: &Options, document: &Element) -> Result<Reply, ToolOutput> {
    let id = required_ticket(options, ExitCode::NoSuch)?;
    let key = options.value("get-attr").or(options.value("get-attribute")).unwrap_or_default();
    let state = tickets::states(document).find(|state| state.id() == Some(id));
    let Some(value) = state.and_then(|state| state.get(key)).or(options.value("default")) else {
        return Err(ToolOutput { code: Some(ExitCode::NoSuch), ..ToolOutput::default() });
    };
    let attribute = Element::new("attribute").with("name", key).with("value", value);
    let ticket = Element::new("ticket").with("id", id).with_child(attribute);
    Ok(Reply::new(format!("{value}\n"), listed([ticket])))
}

/// Returns the warning for a grant without `--force`. Only an operator can know whether another
/// site holds the ticket.
fn grant_warning(id: &str) -> String {
    format!(
        "This command cannot help you verify whether '{id}' has been already granted \
         elsewhere.\nIf you really want to grant '{id}' to this site now, and you know what you \
         are doing,\nplease specify --force.\n"
    )
}

fn revoke_warning(id: &str) -> String {
    format!(
        "Revoking '{id}' can trigger the specified 'loss-policy'(s) relating to '{id}'.\n\nYou can \
         check that with:\ncrm_ticket --ticket {id} --constraints\n\nOtherwise before revoking \
         '{id}', you may want to make '{id}' standby with:\ncrm_ticket --ticket {id} --standby\n\n\
         If you really want to revoke '{id}' from this site now, and you know what you are \
         doing,\nplease specify --force.\n"
    )
}

/// Collects all changes of the command line into one edit. The last value of an attribute counts.
fn edit_of(options: &Options) -> Result<TicketEdit, ToolOutput> {
    let mut edit = TicketEdit::setting(required_ticket(options, ExitCode::Usage)?, &[]);
    let no_value = |name| fail(ExitCode::Usage, format!("Must supply value with -v for -S {name}"));
    let no_name =
        |value| fail(ExitCode::Usage, format!("Must supply attribute name with -S for -v {value}"));
    // `-S` and `-v` form a pair in either order.
    let (mut name, mut value) = (None, None);
    for (option, argument) in options.all() {
        let argument = argument.unwrap_or_default();
        match option {
            "grant" => edit.set.set(GRANTED, "true"),
            "revoke" => edit.set.set(GRANTED, "false"),
            "standby" => edit.set.set(STANDBY, "true"),
            "activate" => edit.set.set(STANDBY, "false"),
            "delete-attr" => edit.delete.push(argument.to_owned()),
            "cleanup" => edit.cleanup = true,
            "set-attr" => name.replace(argument).map_or(Ok(()), |name| Err(no_value(name)))?,
            "attr-value" => value.replace(argument).map_or(Ok(()), |value| Err(no_name(value)))?,
            _ => {}
        }
        if let Some(pair) = name.zip(value) {
            edit.set.set(pair.0, pair.1);
            (name, value) = (None, None);
        }
    }
    match (name, value) {
        (Some(name), _) => Err(no_value(name)),
        (_, Some(value)) => Err(no_name(value)),
        _ if edit.cleanup && !(edit.set.is_empty() && edit.delete.is_empty()) => {
            Err(fail(ExitCode::Usage, "--cleanup cannot be combined with other changes"))
        }
        _ => Ok(edit),
    }
}

/// Refuses a grant or revocation without `--force`.
fn require_force(
    options: &Options,
    xml: bool,
    edit: &TicketEdit,
    state: Option<&TicketAttributes>,
) -> Result<(), ToolOutput> {
    let is_granted = state.is_some_and(TicketAttributes::is_granted);
    if options.has("force") || !edit.touches(GRANTED) || (edit.cleanup && !is_granted) {
        return Ok(());
    }
    let warning = if edit.grants() { grant_warning } else { revoke_warning };
    let (out, err) = match edit.cleanup || xml {
        true => (String::new(), warning(&edit.ticket)),
        false => (warning(&edit.ticket), format!("{TOOL}: Ticket modification not allowed\n")),
    };
    // booth 1.0 tries a plain `--grant` at its start, and relies on the status of Pacemaker 2.
    let code =
        match edit.cleanup || (options.last_of(&["grant", "revoke"]) == Some("grant") && !xml) {
            true => ExitCode::InsufficientPriv,
            false => ExitCode::Unsafe,
        };
    Err(ToolOutput { out, err, code: Some(code) })
}

fn change(
    options: &Options,
    xml: bool,
    source: &mut CibSource,
    document: &Element,
) -> Result<ToolOutput, ToolOutput> {
    let mut edit = edit_of(options)?;
    let id = edit.ticket.clone();
    let state = tickets::find(document, &id);
    if edit.cleanup && !ticket_ids(document).contains(id.as_str()) {
        return options.has("force").then(ToolOutput::default).ok_or_else(|| no_such_ticket(&id));
    }
    require_force(options, xml, &edit, state.as_ref())?;
    if state.is_none() && edit.set.is_empty() && !edit.delete.is_empty() {
        return Err(fail(ExitCode::NoSuch, format!("Ticket '{id}' has no attributes")));
    }
    let now = WallTime(Timestamp::now().as_millisecond());
    edit.manual = source.is_live() && booth_mode::is_manual(&edit, state.as_ref(), now);
    let warning = source.change_ticket(&edit, now).map_err(|error| {
        fail(error.code(), format!("Could not modify ticket: {}", error.chain()))
    })?;
    let remark = source.is_live().then(|| expiry_remark(&edit, state.as_ref(), now)).flatten();
    let remarks =
        [unknown_ticket_remark(&edit, document), warning.or(remark)].into_iter().flatten();
    Ok(ToolOutput {
        out: if edit.cleanup { format!("Cleaned up {id}\n") } else { String::new() },
        err: remarks.map(|text| format!("{TOOL}: {text}\n")).collect(),
        code: None,
    })
}

/// Returns a warning if a grant or revocation names a ticket that is new to the cluster.
fn unknown_ticket_remark(edit: &TicketEdit, document: &Element) -> Option<String> {
    let (id, known) = (&edit.ticket, ticket_ids(document));
    if !edit.touches(GRANTED) || known.contains(id.as_str()) {
        return None;
    }
    let hint = model::nearest(id, known).map(|near| format!("; did you mean '{near}'?"));
    Some(format!(
        "no constraint names the new ticket '{id}', so it affects no resource{}",
        hint.unwrap_or_default()
    ))
}

/// Returns a warning if a grant in a running cluster lasts longer or shorter than it may seem to.
fn expiry_remark(
    edit: &TicketEdit,
    before: Option<&TicketAttributes>,
    now: WallTime,
) -> Option<String> {
    if !edit.grants() || edit.manual {
        return None;
    }
    let id = &edit.ticket;
    if let Some(expires) = edit.set.get(EXPIRES) {
        let is_past = expires.parse::<i64>().is_ok_and(|end| end <= now.secs());
        return is_past
            .then(|| format!("ticket {id} has expired at once: 'expires' is in the past"));
    }
    before.filter(|before| !before.is_granted() && before.get(EXPIRES).is_some()).map(|_| {
        format!(
            "the former 'expires' of ticket {id} is deleted, so this grant lasts until it is revoked"
        )
    })
}

const USAGE: &str = "\
crm_ticket - tickets of this site
Usage: crm_ticket <command> [options]

Queries:
 -l, --info              Display tickets
 -L, --details           Display tickets with all their attributes
 -w, --raw               Display the names of tickets
 -q, --query-xml         Display tickets as XML
 -c, --constraints       Display the constraints that name a ticket

Commands:
 -g, --grant             Grant a ticket to this site (needs --force)
 -r, --revoke            Revoke a ticket from this site (needs --force)
 -s, --standby           Stop or demote what depends on a ticket, gracefully
 -a, --activate          Take that back
 -G, --get-attr=NAME     Display an attribute
 -S, --set-attr=NAME     Set an attribute (needs -v)
 -D, --delete-attr=NAME  Delete an attribute
 -C, --cleanup           Forget a ticket

All changes of one call are applied together. In a running cluster, a grant with the attribute
'expires' (seconds since 1970) ends at that time unless it is renewed. A revocation needs no quorum.
A stop of all nodes deletes the states of all tickets.

Options:
 -t, --ticket=ID         The ticket
 -v, --attr-value=VALUE  With -S
 -d, --default=VALUE     With -G: shown where there is none
 -f, --force             Confirm a grant, a revocation, or the cleanup of a granted ticket
 -x, --xml-file=FILE     Use this CIB instead of the running cluster
     --output-as=FORMAT  text or xml
 -h, --help              This text
 -$, --version           Version information
";

#[cfg(test)]
mod tests {
    use super::super::options::Options;
    use super::{SPECS, get, show};

    #[test]
    fn tickets_read_as_the_established_tool_writes_them() {
        let document = cib::parse(
            "<cib><status><tickets><ticket_state id='T2' granted='false' standby='true'/>\
             <ticket_state id='T1' granted='true' owner='x'/></tickets></status></cib>",
        )
        .unwrap();
        let options = |words: &[&str]| {
            let words: Vec<String> = words.iter().map(|w| (*w).to_owned()).collect();
            Options::parse(&words, &SPECS).unwrap()
        };
        let out =
            |words: &[&str], command| show(&options(words), &document, command).unwrap().output.out;
        assert_eq!(out(&["-l"], "info"), "T1\tgranted\nT2\trevoked [standby]\n");
        assert_eq!(
            out(&["-L"], "details"),
            "T1\tgranted           (granted=true, owner=x)\n\
             T2\trevoked [standby] (granted=false, standby=true)\n"
        );
        assert_eq!(out(&["-w", "-t", "T2"], "raw"), "T2\n");
        assert_eq!(
            get(&options(&["-G", "owner", "-t", "T1"]), &document).unwrap().output.out,
            "x\n"
        );
        assert!(get(&options(&["-G", "none", "-t", "T1"]), &document).is_err());
    }
}
