//! `corosync-quorumtool`: shows votes, quorum and members.

use std::time::Duration;

use model::ExitCode;
use model::group::GroupStatus;
use status::corosync_text::{self, MemberStyle};

use client::live::{Live, LiveError};

use super::answer::ToolOutput;
use super::frame;
use super::options::{Options, Spec, Takes};

const TOOL: &str = "corosync-quorumtool";

const SPECS: [Spec; 14] = [
    ('s', "status", Takes::Nothing),
    ('m', "monitor", Takes::Nothing),
    ('l', "list", Takes::Nothing),
    ('a', "all", Takes::Nothing),
    ('p', "parsable", Takes::Nothing),
    ('v', "votes", Takes::Value),
    ('n', "nodeid", Takes::Value),
    ('e', "expected", Takes::Value),
    ('H', "hex", Takes::Nothing),
    ('i', "addresses", Takes::Nothing),
    ('o', "order", Takes::Value),
    ('f', "force-unregister", Takes::Nothing),
    ('h', "help", Takes::Nothing),
    ('V', "version", Takes::Nothing),
];

/// The interval at which `corosync-quorumtool -m` polls for changes.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The exit status without quorum. Scripts depend on its value.
const INQUORATE: ExitCode = ExitCode::InvalidParam;

/// Runs `corosync-quorumtool`.
pub(crate) fn run(arguments: &[String]) -> ExitCode {
    answer(arguments).unwrap_or_else(|answer| answer).print()
}

fn answer(arguments: &[String]) -> Result<ToolOutput, ToolOutput> {
    let options = frame::corosync_options(TOOL, arguments, &SPECS, USAGE)?;
    if options.has("version") {
        return Ok(ToolOutput::text(format!("{TOOL} version: {}\n", env!("CARGO_PKG_VERSION"))));
    }
    if let Some(votes) = options.value("expected") {
        return set_expected_votes(votes);
    }
    if options.has("votes") {
        return Err(ToolOutput::fail(
            ExitCode::Error,
            format!(
                "{TOOL}: votes can only be set in corosync.conf; change quorum_votes there and \
                 run `pcs cluster sync` and `pcs cluster reload corosync`"
            ),
        ));
    }
    if options.has("force-unregister") {
        return Err(ToolOutput::fail(
            ExitCode::Error,
            format!(
                "{TOOL}: a quorum device is registered as long as corosync.conf has one; remove it \
                 with `pcs quorum device remove`"
            ),
        ));
    }
    let order = order(&options)?;
    let mut live = Live::connect(TOOL).map_err(not_connected)?;
    if options.has("monitor") {
        return monitor(&mut live, &options, order);
    }
    let group = live.info().map_err(not_connected)?.membership;
    Ok(show(&options, &group, order))
}

#[allow(clippy::needless_pass_by_value, reason = "for map_err")]
fn not_connected(error: LiveError) -> ToolOutput {
    ToolOutput::fail(ExitCode::Error, format!("Cannot initialize QUORUM service: {error}"))
}

/// Sets the expected votes on all nodes until `corosync.conf` is reloaded.
fn set_expected_votes(votes: &str) -> Result<ToolOutput, ToolOutput> {
    let refuse = |why: String| ToolOutput::fail(ExitCode::Error, format!("{TOOL}: {why}"));
    let number = votes.parse().ok().filter(|number| *number > 0);
    let votes = number.ok_or_else(|| refuse(format!("invalid number of votes: '{votes}'")))?;
    let print = |step: admin::Progress| {
        ToolOutput { err: format!("{step}\n"), ..ToolOutput::default() }.print();
    };
    match frame::session(TOOL).with_observer(print).set_expected_votes(votes) {
        Ok(()) => Ok(ToolOutput::default()),
        Err(admin::Error::NotRunning { .. }) => Err(not_connected(LiveError::NotRunning)),
        Err(admin::Error::Daemon(error)) => Err(not_connected(error)),
        Err(error) => Err(refuse(error.to_string())),
    }
}

#[derive(Clone, Copy)]
enum Order {
    Address,
    Name,
    Id,
}

fn order(options: &Options) -> Result<Order, ToolOutput> {
    match options.value("order") {
        Some("a") => Ok(Order::Address),
        Some("n") => Ok(Order::Name),
        Some("i") | None => Ok(Order::Id),
        Some(other) => Err(ToolOutput::fail(
            ExitCode::Error,
            format!("{TOOL}: invalid sort order `{other}`; use a (address), n (name) or i (id)"),
        )),
    }
}

fn show(options: &Options, group: &GroupStatus, order: Order) -> ToolOutput {
    let mut group = group.clone();
    match order {
        Order::Id => group.nodes.sort_by_key(|node| node.id),
        Order::Name => group.nodes.sort_by(|a, b| a.name.cmp(&b.name)),
        Order::Address => group.nodes.sort_by_key(|node| {
            let address = node.links.first().map(|link| link.address.clone()).unwrap_or_default();
            let number = address.parse::<std::net::IpAddr>().ok();
            (number.is_none(), number, address)
        }),
    }
    let style = MemberStyle {
        addresses: options.has("addresses"),
        all: options.has("all"),
        hex: options.has("hex"),
        machine: options.has("parsable"),
    };
    if options.has("list") && !options.has("status") {
        return ToolOutput::text(corosync_text::members_table(&group, style));
    }
    let date = ::status::summary_text::now();
    let code = if group.quorum.quorate { ExitCode::Ok } else { INQUORATE };
    ToolOutput {
        out: corosync_text::quorum(&group, style, &date),
        err: String::new(),
        code: Some(code),
    }
}

/// Prints the status now and after each change of membership or votes, until the daemon exits or
/// printing fails.
#[allow(clippy::disallowed_methods, reason = "nothing else runs in this process")]
fn monitor(live: &mut Live, options: &Options, order: Order) -> Result<ToolOutput, ToolOutput> {
    let mut before = None;
    loop {
        let group = live.info().map_err(not_connected)?.membership;
        let state = (group.view, group.quorum.clone());
        if before.as_ref() != Some(&state) {
            before = Some(state);
            let shown = show(options, &group, order).print();
            if !matches!(shown, ExitCode::Ok | INQUORATE) {
                return Ok(ToolOutput { code: Some(shown), ..ToolOutput::default() });
            }
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

const USAGE: &str = "\
usage: corosync-quorumtool <options>

  options:

  -s             show quorum status (also without an option)
  -m             show quorum status whenever it changes
  -l             list nodes
  -a             show all addresses of each node
  -p             with -s or -l: output for programs
  -H             show node ids in hexadecimal
  -i             show addresses instead of names
  -o <a|n|i>     order members by address, name or id (default)
  -e <votes>     set the votes expected, until corosync.conf is read again;
                 without quorum, fence the missing nodes first
  -h             show this help text
  -V             show version and exit

The votes of a node are changed in corosync.conf: -v and -f are refused.
";

#[cfg(test)]
mod tests {
    use model::ExitCode;
    use model::group::GroupStatus;

    use super::super::options::Options;
    use super::{INQUORATE, Order, SPECS, answer, show};

    #[test]
    fn the_exit_status_tells_whether_there_is_a_quorum() {
        let options = Options::parse(&["-s".to_owned()], &SPECS).unwrap();
        let mut group = GroupStatus::default();
        assert_eq!(show(&options, &group, Order::Id).code, Some(INQUORATE));
        group.quorum.quorate = true;
        assert_eq!(show(&options, &group, Order::Id).code, Some(ExitCode::Ok));
        assert_eq!(INQUORATE.code(), 2);
    }

    #[test]
    fn changing_votes_at_runtime_is_refused() {
        let refused = answer(&["-v".to_owned(), "1".to_owned()]).unwrap_err();
        assert!(refused.err.contains("corosync.conf"));
    }

    #[test]
    fn votes_expected_are_a_number() {
        for votes in ["0", "-1", "many"] {
            let refused = answer(&["-e".to_owned(), votes.to_owned()]).unwrap_err();
            assert!(refused.err.contains("invalid number of votes"), "{}", refused.err);
        }
    }
}
