//! `corosync-cfgtool`: shows the local node's links and reloads `corosync.conf`.

use model::ExitCode;
use model::group::GroupStatus;
use status::corosync_text;
use wire::tools::action::{Kind, Leave, Reload};

use client::live::{Live, LiveError};

use super::answer::ToolOutput;
use super::frame;
use super::options::{Options, Spec, Takes};

const TOOL: &str = "corosync-cfgtool";

const SPECS: [Spec; 12] = [
    ('i', "interface", Takes::Value),
    ('s', "status", Takes::Nothing),
    ('n', "nodes", Takes::Nothing),
    ('b', "brief", Takes::Nothing),
    ('R', "reload", Takes::Nothing),
    ('L', "reopen-logs", Takes::Nothing),
    ('k', "kill", Takes::Value),
    ('a', "address", Takes::Value),
    ('H', "shutdown", Takes::Nothing),
    ('h', "help", Takes::Nothing),
    (' ', "force", Takes::Nothing),
    ('r', "reset", Takes::Nothing),
];

/// Runs `corosync-cfgtool`.
pub(crate) fn run(arguments: &[String]) -> ExitCode {
    answer(arguments).unwrap_or_else(|answer| answer).print()
}

fn answer(arguments: &[String]) -> Result<ToolOutput, ToolOutput> {
    let options = frame::corosync_options(TOOL, arguments, &SPECS, USAGE)?;
    let command = options.last_of(&[
        "status",
        "nodes",
        "reload",
        "reopen-logs",
        "kill",
        "address",
        "shutdown",
    ]);
    match command {
        Some("status") => Ok(status(&options, &group()?)),
        Some("nodes") => Ok(ToolOutput::text(corosync_text::nodes(&group()?))),
        Some("address") => addresses(options.value("address").unwrap_or_default(), &group()?),
        Some("reload") => act("Reloading corosync.conf...\n", Kind::Reload(Reload { all: true })),
        Some("shutdown") => act("Shutting down corosync\n", Kind::Leave(Leave { all: false })),
        Some("reopen-logs") => {
            // There is no log file to reopen, so only check that the daemon is running.
            group()?;
            Ok(ToolOutput::text("Reopening logging files...\nDone\n"))
        }
        Some(_) => {
            let node = options.value("kill").unwrap_or_default();
            Err(ToolOutput::fail(
                ExitCode::Error,
                format!(
                    "{TOOL}: killing a node is not supported; stop node {node} with `pcs \
                     cluster stop`, or fence it with `pcs stonith fence`"
                ),
            ))
        }
        None => Err(ToolOutput::fail(ExitCode::Error, USAGE.trim_end())),
    }
}

#[allow(clippy::needless_pass_by_value, reason = "for map_err")]
fn not_connected(error: LiveError) -> ToolOutput {
    ToolOutput::fail(
        ExitCode::Error,
        format!("Could not initialize corosync configuration API error 2 ({error})"),
    )
}

fn group() -> Result<GroupStatus, ToolOutput> {
    let info = Live::connect(TOOL).and_then(|mut live| live.info()).map_err(not_connected)?;
    Ok(info.membership)
}

fn status(options: &Options, group: &GroupStatus) -> ToolOutput {
    let mut group = group.clone();
    if let Some(wanted) = options.value("interface") {
        let own = group.node(group.local).map(|node| node.links.clone()).unwrap_or_default();
        let is_wanted = |link: &model::group::LinkStatus| {
            own.iter().any(|known| {
                known.link == link.link
                    && (known.address == wanted || known.link.to_string() == wanted)
            })
        };
        for node in &mut group.nodes {
            node.links.retain(is_wanted);
        }
    }
    if !options.has("brief") {
        return ToolOutput::text(corosync_text::links(&group));
    }
    let code = if corosync_text::has_faulty_link(&group) { ExitCode::Error } else { ExitCode::Ok };
    ToolOutput { out: corosync_text::links_brief(&group), err: String::new(), code: Some(code) }
}

fn addresses(id: &str, group: &GroupStatus) -> Result<ToolOutput, ToolOutput> {
    let node = group.nodes.iter().find(|node| node.id.to_string() == id).ok_or_else(|| {
        ToolOutput::fail(ExitCode::Error, format!("{TOOL}: corosync.conf has no node with id {id}"))
    })?;
    let addresses: String = node.links.iter().map(|link| format!("{} ", link.address)).collect();
    Ok(ToolOutput::text(format!("{}\n", addresses.trim_end())))
}

fn act(first: &str, kind: Kind) -> Result<ToolOutput, ToolOutput> {
    let outcome = Live::connect(TOOL).and_then(|mut live| live.act(kind)).map_err(not_connected)?;
    if ExitCode::from_code(outcome.code) == ExitCode::Ok {
        return Ok(ToolOutput::text(format!("{first}Done\n")));
    }
    let mut answer = ToolOutput::fail(ExitCode::Error, format!("{TOOL}: {}", outcome.message));
    first.clone_into(&mut answer.out);
    Err(answer)
}

const USAGE: &str = "\
corosync-cfgtool [[-i <interface ip>] [-b] -s] [-R] [-L] [-a nodeid] [-h] [-H]

Shows the links of this node and tells the cluster's daemon a few things.
options:
	-i	With -s: only the link with this address or number
	-s	Displays the status of the links of this node
	-n	Displays the connected nodes and their links
	-b	With -s: a character for each node
	-R	Reads corosync.conf again on this node
	-L	Accepted; logs go to the journal
	-a	Displays the addresses of a node, given its id
	-h	This text
	-H	Stops the cluster on this node in order
";

#[cfg(test)]
mod tests {
    use model::ExitCode;

    use super::answer;

    #[test]
    fn without_a_command_cfgtool_shows_its_usage() {
        assert_eq!(answer(&[]).unwrap_err().code, Some(ExitCode::Error));
        let help = answer(&["-h".to_owned()]).unwrap_or_else(|answer| answer);
        assert!(help.out.contains("-s\tDisplays") && help.code.is_none());
    }
}
