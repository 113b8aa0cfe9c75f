//! `corosync-qdevice-tool`: shows this node's connection to the quorum device.

use client::live::Live;
use model::ExitCode;

use super::answer::ToolOutput;
use super::frame;
use super::options::{Spec, Takes};

const TOOL: &str = "corosync-qdevice-tool";

const SPECS: [Spec; 5] = [
    ('s', "status", Takes::Nothing),
    ('v', "verbose", Takes::Nothing),
    ('H', "shutdown", Takes::Nothing),
    ('p', "socket", Takes::Value),
    ('h', "help", Takes::Nothing),
];

/// The exit status if no client of a quorum device runs. Scripts depend on its value, 3.
const NOT_RUNNING: ExitCode = ExitCode::UnimplementFeature;

const USAGE: &str = "\
usage: corosync-qdevice-tool -s [-v]

  -s    show this node's connection to the quorum device
  -v    show more details
  -h    show this help
";

/// Runs `corosync-qdevice-tool`.
pub(crate) fn run(arguments: &[String]) -> ExitCode {
    answer(arguments).unwrap_or_else(|answer| answer).print()
}

fn answer(arguments: &[String]) -> Result<ToolOutput, ToolOutput> {
    let options = frame::corosync_options(TOOL, arguments, &SPECS, USAGE)?;
    if options.has("shutdown") {
        return Err(ToolOutput::fail(
            ExitCode::Error,
            format!(
                "{TOOL}: the client of the quorum device is a part of the node daemon; to stop \
                 using the device, run `pcs quorum device remove`"
            ),
        ));
    }
    if !options.has("status") {
        return Err(ToolOutput::fail(ExitCode::Error, USAGE.trim_end().to_owned()));
    }
    let not_running = |cause: String| {
        let text =
            format!("{TOOL}: Can't connect to QDevice socket (is QDevice running?): {cause}");
        ToolOutput::fail(NOT_RUNNING, text)
    };
    let info = Live::connect(TOOL).and_then(|mut live| live.info());
    let group = info.map_err(|error| not_running(error.to_string()))?.membership;
    let device = group.device.as_ref();
    let device =
        device.ok_or_else(|| not_running("the cluster has no quorum device".to_owned()))?;
    Ok(ToolOutput::text(status::device_text::tool_status(&group, device, options.has("verbose"))))
}
